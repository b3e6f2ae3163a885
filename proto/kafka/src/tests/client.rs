//! Tests of the client's side of the protocol: writing requests and reading responses.

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;

use super::frame;
use super::malformed::every_version;
use super::oracle::{generate_request, generate_response};
use crate::messages::fetch::{FetchResponse, FetchableTopicResponse, PartitionData};
use crate::{ApiKey, Request, RequestHeader, Response};

const LIST_BYTES_MAX: usize = 1 << 20;

fn header(api: ApiKey, version: i16) -> RequestHeader {
    RequestHeader {
        api,
        version,
        correlation_id: 7,
        client_id: None,
    }
}

fn without_length(parts: Vec<Bytes>) -> Bytes {
    Bytes::from(parts.concat()).slice(4..)
}

#[test]
fn records_are_not_copied_and_lists_are_bounded() {
    let partition = PartitionData {
        records: Some("records".into()),
        ..Default::default()
    };
    let response = FetchResponse {
        responses: vec![FetchableTopicResponse {
            partitions: vec![partition; 100],
            ..Default::default()
        }],
        ..Default::default()
    };
    let header = header(ApiKey::Fetch, 15);
    let frame = without_length(Response::Fetch(response).write(&header).unwrap());
    let Ok(Response::Fetch(read)) = Response::read(&header, frame.clone(), LIST_BYTES_MAX) else {
        panic!("the response is valid");
    };
    let records = read.responses[0].partitions[0].records.as_ref().unwrap();
    assert!(frame.as_ptr_range().contains(&records.as_ptr()));
    let error = Response::read(&header, frame, 1_000).unwrap_err();
    assert!(
        error.to_string().contains("1000 bytes of memory"),
        "{error}"
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_request_has_the_bytes_of_the_reference(entropy in vec(any::<u8>(), 0..300)) {
        for (api, version) in every_version() {
            let frame = frame(api, version, &generate_request(api, version, &entropy));
            let (header, request) = Request::read(frame.clone()).unwrap();
            prop_assert_eq!(without_length(request.write(&header).unwrap()), frame);
        }
    }

    #[test]
    fn a_response_round_trips_and_damage_never_panics(
        entropy in vec(any::<u8>(), 0..300),
        position in any::<prop::sample::Index>(),
        noise in vec(any::<u8>(), 1..9),
        removed in 0..9usize,
    ) {
        for (api, version) in every_version() {
            let header = header(api, version);
            let write = |response: Response| without_length(response.write(&header).unwrap());
            let read = |frame| Response::read(&header, frame, LIST_BYTES_MAX);
            let frame = write(generate_response(api, version, &entropy));
            prop_assert_eq!(&write(read(frame.clone()).unwrap()), &frame);

            let start = position.index(frame.len());
            prop_assert!(read(frame.slice(..start)).is_err());
            let mut damaged = frame.to_vec();
            damaged.splice(start..frame.len().min(start + removed), noise.iter().copied());
            let _ = read(damaged.into());
        }
    }
}
