//! The addresses, rack and other fields of a broker's registration.

use super::*;
use crate::limits::{INCARNATIONS_MAX, LISTENERS_MAX, NODE_NAME_BYTES_MAX, VERSION_BYTES_MAX};
use crate::metadata::RegisterBroker;

fn add_listeners(register: &mut RegisterBroker, count: usize) {
    let address = |number| (format!("l{number}"), "localhost:1".to_owned());
    register.addresses = (0..count).map(address).collect();
}

#[test]
fn repeating_a_registration_updates_only_the_addresses() {
    let mut image = cluster(1);
    create_topic(&mut image, "orders", 1, 1);
    let addresses_with_port =
        |port: u16| [("client".to_owned(), format!("broker-1.example.com:{port}"))].into();
    let mut register = registration(1, &[1, 2]);
    register.addresses = addresses_with_port(7650);
    image.apply(&register.clone().into()).unwrap();
    assert_eq!(
        image.broker(BrokerId(1)).unwrap().addresses,
        addresses_with_port(7650)
    );

    let mut expected = image.clone();
    register.addresses = addresses_with_port(7750);
    let applied = image.apply(&register.into()).unwrap();
    let Applied::BrokerRegistered(registered) = applied else {
        panic!("expected a broker registration");
    };
    assert_eq!(registered.led_partitions, []);
    expected.revision = image.revision;
    expected.brokers.get_mut(&BrokerId(1)).unwrap().addresses = addresses_with_port(7750);
    expected.rebuild_derived();
    assert_eq!(image, expected);
}

#[test]
fn addresses_out_of_bounds_are_rejected_with_the_reason() {
    let image = cluster(1);
    let check = |listener: &str, address: &str, message: Option<&str>| {
        let mut register = registration(1, &[1, 2]);
        let (listener, address) = (listener.to_owned(), address.to_owned());
        register.addresses = [(listener, address)].into();
        let rejected = image.clone().apply(&register.into()).err();
        let rejected = rejected.map(|rejected| rejected.to_string());
        assert_eq!(rejected.as_deref(), message);
    };
    for good in ["localhost:1", "10.0.0.1:65535", "[::1]:7650"] {
        check("client", good, None);
    }
    let longest = format!("{}:12345", "n".repeat(253));
    check("client", &longest, None);
    let message = "addresses is \"Client\"; name each listener by a DNS label, such as client";
    check("Client", "localhost:1", Some(message));
    let longer = format!("n{longest}");
    for bad in [
        "",
        "localhost",
        ":1",
        "::1:1",
        "[::1:1",
        "::1]:1",
        "a b:1",
        "a:0",
        "a:65536",
        &longer,
    ] {
        let message = format!(
            "addresses is {bad:?}; give host:port of at most 259 bytes, such as \
             broker-0.example.com:7650"
        );
        check("client", bad, Some(&message));
    }
}

#[test]
fn a_registration_out_of_bounds_is_rejected() {
    let image = cluster(1);
    let check = |change: fn(&mut RegisterBroker), reason: &str| {
        let mut register = registration(1, &[1, 2]);
        change(&mut register);
        let error = image
            .clone()
            .apply(&Command::RegisterBroker(register))
            .unwrap_err();
        assert_eq!(error.reason().name(), reason, "{error}");
    };
    check(|register| register.incarnations.clear(), "INVALID_FIELD");
    check(
        |register| register.incarnations = vec![incarnation(3); 1_025],
        "INVALID_FIELD",
    );
    check(|register| register.node_name.clear(), "INVALID_FIELD");
    check(
        |register| register.node_name = "n".repeat(254),
        "INVALID_FIELD",
    );
    check(
        |register| register.version = "v".repeat(65),
        "INVALID_FIELD",
    );
    check(|register| register.feature_level_max = 0, "BROKER_TOO_OLD");
    check(|register| add_listeners(register, 17), "INVALID_FIELD");
    check(|register| register.rack = "r".repeat(254), "INVALID_FIELD");
}

#[test]
fn a_registration_at_every_limit_is_accepted() {
    let mut register = RegisterBroker {
        incarnations: vec![incarnation(1); INCARNATIONS_MAX],
        node_name: "n".repeat(NODE_NAME_BYTES_MAX),
        version: "v".repeat(VERSION_BYTES_MAX),
        rack: "r".repeat(NODE_NAME_BYTES_MAX),
        ..registration(2, &[])
    };
    add_listeners(&mut register, LISTENERS_MAX);
    cluster(1).apply(&register.into()).unwrap();
}

#[test]
fn a_registration_replaces_the_rack_only_if_it_has_one() {
    let mut image = cluster(1);
    for (incarnations, given, expected) in [
        (&[1][..], "zone-a", "zone-a"),
        (&[1], "", "zone-a"),
        (&[1, 2], "zone-b", "zone-b"),
        (&[2, 3], "", "zone-b"),
    ] {
        let mut register = registration(1, incarnations);
        register.rack = given.to_owned();
        image.apply(&register.into()).unwrap();
        assert_eq!(image.broker(BrokerId(1)).unwrap().rack, expected);
    }
}
