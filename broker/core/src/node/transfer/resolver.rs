//! The follower's side of replication through the bucket. A fetch response may refer to a
//! downloaded object instead of carrying batches. This module holds those objects, and replaces
//! each reference with its batches.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_log::planted::{self, Bug};
use headwater_record::{RecordError, batches};

use super::messages::{Download, Notices, ObjectRange, Offer, checksum};
use crate::node::FetchResponse;
use crate::replica::Input;

/// Holds the transfer objects that the leader has offered on one replication stream.
#[derive(Default)]
pub struct Resolver {
    /// The offered objects, by sequence number.
    objects: BTreeMap<u64, OfferedObject>,
}

#[derive(Debug)]
struct OfferedObject {
    offer: Offer,
    /// The downloaded bytes, once they are verified.
    held: Option<Bytes>,
}

#[derive(Debug, thiserror::Error)]
pub enum ResolveError {
    #[error(transparent)]
    Corrupt(#[from] RecordError),
    #[error("bytes {:?} of transfer object {} were not downloaded", .0.bytes, .0.sequence)]
    NotHeld(ObjectRange),
}

impl Resolver {
    /// Drops the released objects and registers the offered ones. The host must then read the range
    /// of each offer, and call [`Resolver::on_read`].
    pub fn on_notices(&mut self, notices: &Notices) {
        for sequence in &notices.released {
            self.objects.remove(sequence);
        }
        for offer in &notices.offers {
            let object = OfferedObject {
                offer: offer.clone(),
                held: None,
            };
            self.objects.insert(offer.object.sequence, object);
        }
    }

    /// Verifies a download. Returns the report for the leader, or `None` if the leader has already
    /// released the object.
    pub fn on_read(&mut self, sequence: u64, read: Result<Bytes, String>) -> Option<Download> {
        let OfferedObject { offer, held } = self.objects.get_mut(&sequence)?;
        let is_intact = |bytes: &Bytes| {
            let matches = checksum(bytes) == offer.checksum;
            bytes.len() == offer.bytes.len()
                && planted::substitute(Bug::TransferChecksumIgnored, matches, true)
        };
        let error = match read {
            Ok(bytes) if is_intact(&bytes) => {
                *held = Some(bytes);
                None
            }
            Ok(_) => Some("the object does not match its checksum".to_owned()),
            Err(error) => Some(error),
        };
        Some(Download { sequence, error })
    }

    /// Replaces a response's references with their batches, verifies all batches, and returns the
    /// input for the replica.
    pub fn resolve(&self, mut response: FetchResponse) -> Result<Input, ResolveError> {
        let references = std::mem::take(&mut response.references);
        let mut input = response.into_input()?;
        if let Input::Replicate(records) = &mut input {
            for reference in references {
                let bytes = self
                    .slice(&reference)
                    .ok_or(ResolveError::NotHeld(reference))?;
                for batch in batches(bytes) {
                    records.batches.push_back(batch?);
                }
            }
        }
        Ok(input)
    }

    fn slice(&self, reference: &ObjectRange) -> Option<Bytes> {
        let OfferedObject { offer, held } = self.objects.get(&reference.sequence)?;
        let held = held.as_ref()?;
        let start = reference.bytes.start.checked_sub(offer.bytes.start)?;
        Some(held.slice_ref(held.get(start..)?.get(..reference.bytes.len())?))
    }
}
