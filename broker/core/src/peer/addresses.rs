//! The internal addresses of the other brokers.

use std::collections::BTreeMap;

use crate::ids::{BrokerEpoch, BrokerId};
use crate::metadata::Image;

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
}

impl ReportedAddress {
    fn is_current(&self, registration: Option<(BrokerEpoch, &str)>) -> bool {
        let known = self.registration.as_ref();
        known.map(|(epoch, address)| (*epoch, address.as_str())) == registration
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
        };
        self.reported.insert(broker, reported);
    }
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
    fn a_broker_without_metadata_knows_only_reported_addresses() {
        let (image, mut book) = (Image::default(), AddressBook::default());
        assert_eq!(book.address(&image, PEER), None);
        book.record(&image, PEER, "b:1");
        assert_eq!(book.address(&image, PEER), Some("b:1"));
    }
}
