//! The consumer protocol: messages that group members exchange through the broker, which treats
//! them as opaque.
//!
//! Describing a group needs its subscriptions and assignments, so both can be decoded here. They
//! can also be encoded, to present a consumer of another protocol to Kafka's tools.

use bytes::Bytes;

use crate::error::CodecError;
use crate::messages::consumer_protocol_assignment::ConsumerProtocolAssignment;
use crate::messages::consumer_protocol_subscription::ConsumerProtocolSubscription;
use crate::reader::Reader;
use crate::wire::{Field, Wire, read};
use crate::writer::Writer;

/// The newest known version. Later versions only append fields.
const VERSION_MAX: i16 = 3;

impl ConsumerProtocolSubscription {
    /// Reads the metadata with which a member of a `consumer` group joins.
    pub fn read(metadata: Bytes) -> Result<ConsumerProtocolSubscription, CodecError> {
        read_versioned(metadata)
    }

    /// Encodes the subscription in version 0, which every consumer can read.
    pub fn write(mut self) -> Result<Bytes, CodecError> {
        write_version_0(&mut self)
    }
}

impl ConsumerProtocolAssignment {
    /// Decodes a member's assignment from the leader of a `consumer` group.
    pub fn read(assignment: Bytes) -> Result<ConsumerProtocolAssignment, CodecError> {
        read_versioned(assignment)
    }

    /// Encodes the assignment in version 0, which every consumer can read.
    pub fn write(mut self) -> Result<Bytes, CodecError> {
        write_version_0(&mut self)
    }
}

/// Encodes a message, prefixed with its version.
fn write_version_0(message: &mut dyn Field) -> Result<Bytes, CodecError> {
    let mut version: i16 = 0;
    let mut writer = Writer::new(version, false);
    let wire: &mut dyn Wire = &mut writer;
    wire.field("version", &mut version)?;
    message.visit(wire)?;
    Ok(writer.parts().concat().into())
}

/// Decodes a message that is prefixed with its version.
fn read_versioned<T: Field + Default>(bytes: Bytes) -> Result<T, CodecError> {
    let mut reader = Reader::new(bytes);
    let version: i16 = read(&mut reader)?;
    reader.set_version(version.min(VERSION_MAX), false);
    read(&mut reader)
}

#[cfg(test)]
mod tests {
    use bytes::{BufMut as _, BytesMut};
    use kafka_protocol::messages as reference;
    use kafka_protocol::protocol::{Decodable as _, Encodable as _, StrBytes};

    use super::*;
    use crate::messages::consumer_protocol_assignment::TopicPartition;

    #[test]
    fn all_subscription_versions_decode_and_newer_ones_as_the_last_known() {
        let subscription = reference::ConsumerProtocolSubscription::default()
            .with_topics(vec![StrBytes::from_static_str("orders")]);
        for version in [0, 1, 2, 3, 9] {
            let mut bytes = BytesMut::new();
            bytes.put_i16(version);
            let known = version.min(VERSION_MAX);
            subscription.encode(&mut bytes, known).expect("it encodes");
            bytes.put_slice(b"what is new");
            let read = ConsumerProtocolSubscription::read(bytes.freeze()).expect("it decodes");
            assert_eq!(read.topics, ["orders"], "version {version}");
        }
    }

    #[test]
    fn an_assignment_round_trips_through_the_reference_codec() {
        let assignment = ConsumerProtocolAssignment {
            assigned_partitions: vec![TopicPartition {
                topic: "orders".into(),
                partitions: vec![1, 4],
            }],
            user_data: None,
        };
        let mut bytes = assignment.clone().write().expect("it fits");
        assert_eq!(
            ConsumerProtocolAssignment::read(bytes.clone()),
            Ok(assignment)
        );
        assert_eq!(bytes.split_to(2)[..], [0, 0]);
        let read =
            reference::ConsumerProtocolAssignment::decode(&mut bytes, 0).expect("it decodes");
        assert_eq!(read.assigned_partitions[0].partitions, [1, 4]);
    }
}
