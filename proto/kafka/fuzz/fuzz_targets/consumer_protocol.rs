//! Fuzzes the decoding of the subscriptions and assignments that group members embed in their
//! requests.
#![no_main]

use bytes::Bytes;
use headwater_kafka::messages::consumer_protocol_assignment::ConsumerProtocolAssignment;
use headwater_kafka::messages::consumer_protocol_subscription::ConsumerProtocolSubscription;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    let bytes = Bytes::copy_from_slice(bytes);
    let _ = ConsumerProtocolSubscription::read(bytes.clone());
    if let Ok(assignment) = ConsumerProtocolAssignment::read(bytes) {
        let written = assignment.clone().write().expect("it can be encoded");
        let again = ConsumerProtocolAssignment::read(written).expect("it can be decoded");
        assert_eq!(again, assignment);
    }
});
