//! Malformed or truncated requests are rejected with a position and never cause a panic.

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;

use super::frame;
use super::oracle::generate_request;
use crate::{ApiKey, Request, RequestError};

pub(super) fn every_version() -> impl Iterator<Item = (ApiKey, i16)> {
    ApiKey::ALL
        .into_iter()
        .flat_map(|api| api.versions().map(move |version| (api, version)))
}

#[test]
fn truncated_request_is_rejected_with_a_position() {
    // These bytes make the generator produce lists, strings and optional values of all sizes.
    let entropy: Vec<u8> = (0..200).map(|at| 61 + (at * 13 % 150) as u8).collect();
    for (api, version) in every_version() {
        let body = generate_request(api, version, &entropy);
        let full_frame = frame(api, version, &body);
        Request::read(full_frame.clone()).expect("the complete request is valid");
        for length in 0..full_frame.len() {
            let error =
                Request::read(full_frame.slice(..length)).expect_err("something is missing");
            let (RequestError::Header(error) | RequestError::Malformed { error, .. }) = error
            else {
                panic!("{api:?} {version} truncated to {length} bytes: {error}");
            };
            assert!(error.position <= length, "{api:?} {version}: {error}");
        }
    }
}

#[test]
fn an_error_names_message_field_and_position() {
    let body = [
        &[0xff, 0xff][..],         // no transactional id
        &[0, 1, 0, 0, 0, 1],       // acks and timeout
        &[0, 0, 0, 1, 0, 1, b'a'], // one topic, named a
        &[0, 0, 0, 1, 0, 0, 0, 0], // one partition, the first
        &[0, 0, 3, 0, 1, 2, 3],    // 768 bytes of records, of which 3 are there
    ]
    .concat();
    let error = Request::read(frame(ApiKey::Produce, 3, &body)).expect_err("records are missing");
    assert_eq!(
        error.to_string(),
        "Produce request, version 3: topic_data.partition_data.records at byte 44: \
         768 bytes are needed and 3 left"
    );
}

proptest! {
    #[test]
    fn damaged_requests_never_panic(
        entropy in vec(any::<u8>(), 0..300),
        position in any::<prop::sample::Index>(),
        noise in vec(any::<u8>(), 1..9),
        removed in 0..9usize,
    ) {
        for (api, version) in every_version() {
            let mut body = generate_request(api, version, &entropy).to_vec();
            let start = position.index(body.len() + 1);
            let end = (start + removed).min(body.len());
            body.splice(start..end, noise.iter().copied());
            let _ = Request::read(frame(api, version, &body));
        }
    }

    #[test]
    fn noise_never_panics(noise in vec(any::<u8>(), 0..300)) {
        for (api, version) in every_version() {
            let _ = Request::read(frame(api, version, &noise));
        }
        let _ = Request::read(Bytes::from(noise));
    }
}
