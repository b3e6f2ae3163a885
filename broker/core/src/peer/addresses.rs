//! The internal addresses of the other brokers.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};

use crate::ids::{BrokerEpoch, BrokerId};
use crate::limits::QUORUM_SESSION_MS;
use crate::metadata::Image;
use crate::quorum::Status;

/// Name of the listener for brokers and the operator.
pub const INTERNAL_LISTENER: &str = "internal";

/// The addresses that brokers have reported themselves. They take precedence over the metadata,
/// which may be stale or, on a new broker, still empty.
#[derive(Default)]
pub struct AddressBook {
    reported: BTreeMap<BrokerId, ReportedAddress>,
}

/// An address that overrides the metadata until the broker's registration changes.
struct ReportedAddress {
    address: String,
    /// The broker's epoch and address in the image when it reported this address.
    registration: Option<(BrokerEpoch, String)>,
    /// Time of the first [`AddressBook::expire`] after the report.
    idle_since_ms: Option<u64>,
}

impl ReportedAddress {
    fn is_current(&self, registration: Option<(BrokerEpoch, &str)>) -> bool {
        let known = self.registration.as_ref();
        let known = known.map(|(epoch, address)| (*epoch, address.as_str()));
        planted::substitute(Bug::ReportedAddressKept, known == registration, true)
    }
}

impl AddressBook {
    /// Returns the address of a broker's internal listener, as `host:port`.
    pub fn address<'a>(&'a self, image: &'a Image, broker: BrokerId) -> Option<&'a str> {
        let registration = registration(image, broker);
        match self.reported.get(&broker) {
            Some(reported) if reported.is_current(registration) => Some(&reported.address),
            _ => registration.map(|(_, address)| address),
        }
    }

    /// Records the address that a broker has reported, as it does in each quorum message.
    pub fn record(&mut self, image: &Image, broker: BrokerId, address: &str) {
        let reported = ReportedAddress {
            address: address.to_owned(),
            registration: registration(image, broker).map(|(epoch, it)| (epoch, it.to_owned())),
            idle_since_ms: None,
        };
        self.reported.insert(broker, reported);
    }

    /// Drops the reports that were not repeated for a session while the quorum worked. Call this
    /// periodically.
    ///
    /// A message of a broker's previous process can be read after its new registration. Two
    /// followers of the quorum exchange no messages, so no later report would correct that address.
    pub fn expire(&mut self, quorum: &Status, now_ms: u64) {
        self.reported.retain(|_, reported| {
            let expiry_ms = *reported.idle_since_ms.get_or_insert(now_ms) + QUORUM_SESSION_MS;
            let is_expired = quorum.fresh_as_of_ms.is_some_and(|ms| ms >= expiry_ms);
            !planted::substitute(Bug::ReportedAddressKept, is_expired, false)
        });
    }
}

/// Whether broker `own_id` accepts a call for `recipient`, which older brokers do not name.
///
/// An address can pass from one broker to another. A stream to the wrong broker would stay open
/// after the caller has learnt the right address.
pub fn is_recipient(own_id: BrokerId, recipient: Option<BrokerId>) -> bool {
    let is_recipient = recipient.is_none_or(|recipient| recipient == own_id);
    planted::substitute(Bug::RecipientUnchecked, is_recipient, true)
}

fn registration(image: &Image, broker: BrokerId) -> Option<(BrokerEpoch, &str)> {
    let broker = image.broker(broker)?;
    Some((broker.epoch, broker.addresses.get(INTERNAL_LISTENER)?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::testing::{cluster, registration};

    const PEER: BrokerId = BrokerId(2);

    fn register_at(image: &mut Image, incarnations: &[u128], address: &str) {
        let mut register = registration(2, incarnations);
        register.addresses = [(INTERNAL_LISTENER.to_owned(), address.to_owned())].into();
        image.apply(&register.into()).unwrap();
    }

    #[test]
    fn a_reported_address_applies_until_the_broker_registers_again() {
        let (mut image, mut book) = (cluster(2), AddressBook::default());
        register_at(&mut image, &[2, 3], "a:1");
        assert_eq!(book.address(&image, PEER), Some("a:1"));
        book.record(&image, PEER, "b:1");
        assert_eq!(book.address(&image, PEER), Some("b:1"));
        register_at(&mut image, &[3, 4], "c:1");
        assert_eq!(book.address(&image, PEER), Some("c:1"));
    }

    #[test]
    fn a_late_report_of_an_old_address_expires_only_while_the_quorum_works() {
        let (mut image, mut book) = (cluster(2), AddressBook::default());
        register_at(&mut image, &[2, 3], "new:1");
        book.record(&image, PEER, "old:1");
        let fresh_as_of = |ms| Status {
            fresh_as_of_ms: Some(ms),
            ..Status::default()
        };
        book.expire(&fresh_as_of(1_000), 1_000);
        book.expire(&fresh_as_of(1_000), 60_000);
        assert_eq!(book.address(&image, PEER), Some("old:1"));
        book.expire(&fresh_as_of(60_000), 60_000);
        assert_eq!(book.address(&image, PEER), Some("new:1"));
    }

    #[test]
    fn a_broker_without_metadata_knows_only_reported_addresses() {
        let (image, mut book) = (Image::default(), AddressBook::default());
        assert_eq!(book.address(&image, PEER), None);
        book.record(&image, PEER, "b:1");
        assert_eq!(book.address(&image, PEER), Some("b:1"));
    }
}
