//! A receipt identifies one delivery of a record, and the worker acknowledges the delivery with it.
//! Receipts are self-contained, so any broker can decode one and none has to store them.

use bytes::{Buf as _, BufMut as _, Bytes};
use headwater_broker_service::runtime::auth::Principal;
use headwater_core::group::MemberId;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use uuid::Uuid;

const VERSION: u8 = 1;
/// The version, topic id, partition, offset and token, in big-endian order.
const RECEIPT_BYTES: usize = 1 + 16 + 4 + 8 + 16;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Receipt {
    pub(super) partition: PartitionKey,
    pub(super) offset: Offset,
    /// A random value that identifies the fetch. If the record is delivered again, the new delivery
    /// has another token, so a late acknowledgement with the old receipt does not affect it.
    pub(super) token: Uuid,
}

impl Receipt {
    pub(super) fn encode(self) -> Bytes {
        let mut bytes = Vec::with_capacity(RECEIPT_BYTES);
        bytes.put_u8(VERSION);
        bytes.put_u128(self.partition.topic.as_u128());
        bytes.put_u32(self.partition.index);
        bytes.put_u64(self.offset.get());
        bytes.put_u128(self.token.as_u128());
        bytes.into()
    }

    pub(super) fn decode(mut bytes: &[u8]) -> Option<Receipt> {
        if bytes.len() != RECEIPT_BYTES || bytes.get_u8() != VERSION {
            return None;
        }
        let receipt = Receipt {
            partition: PartitionKey {
                topic: Uuid::from_u128(bytes.get_u128()),
                index: bytes.get_u32(),
            },
            offset: Offset::new(bytes.get_u64()),
            token: Uuid::from_u128(bytes.get_u128()),
        };
        (receipt.offset < Offset::MAX).then_some(receipt)
    }
}

/// Returns the member id that owns the record locks of one fetch. The id starts with a NUL
/// character, so it cannot equal the member id of a Kafka client.
pub(super) fn lock_owner(token: Uuid, principal: &Principal) -> MemberId {
    MemberId::new(&format!("\0{}{principal}", token.simple()))
        .expect("a member id fits a token and a principal's name")
}

const _: () = assert!(
    uuid::fmt::Simple::LENGTH + headwater_core::limits::PRINCIPAL_BYTES_MAX
        < headwater_core::group::limits::MEMBER_ID_BYTES_MAX
);
