//! Properties of all messages, and one full round trip from request frame to response.

mod client;
mod generate;
mod malformed;
mod oracle;

use bytes::{Bytes, BytesMut};
use kafka_protocol::messages as reference;
use kafka_protocol::protocol::{Decodable as _, Encodable as _, StrBytes};

use crate::messages::produce::{PartitionProduceResponse, ProduceResponse, TopicProduceResponse};
use crate::{ApiKey, ErrorCode, Request, RequestError, RequestHeader, Response};

/// Builds a request frame with the header encoder of the kafka-protocol crate.
fn frame(api: ApiKey, version: i16, body: &[u8]) -> Bytes {
    let header = reference::RequestHeader::default()
        .with_request_api_key(api as i16)
        .with_request_api_version(version)
        .with_correlation_id(7)
        .with_client_id(Some(StrBytes::from_static_str("console")));
    let mut frame = BytesMut::new();
    let header_version = if api.is_flexible(version) { 2 } else { 1 };
    header
        .encode(&mut frame, header_version)
        .expect("it encodes");
    frame.extend_from_slice(body);
    frame.freeze()
}

#[test]
fn produce_round_trip_does_not_copy_the_batch() {
    let batch = Bytes::from(vec![7; 100_000]);
    let partition = reference::produce_request::PartitionProduceData::default()
        .with_index(3)
        .with_records(Some(batch));
    let topic = reference::produce_request::TopicProduceData::default()
        .with_name(StrBytes::from_static_str("orders").into())
        .with_partition_data(vec![partition]);
    let mut body = BytesMut::new();
    reference::ProduceRequest::default()
        .with_acks(-1)
        .with_timeout_ms(30_000)
        .with_topic_data(vec![topic])
        .encode(&mut body, 12)
        .expect("it encodes");
    let frame = frame(ApiKey::Produce, 12, &body);

    let (header, request) = Request::read(frame.clone()).expect("the request is valid");
    assert_eq!((header.version, header.correlation_id), (12, 7));
    assert_eq!(header.client_id.as_deref(), Some("console"));
    let Request::Produce(request) = request else {
        panic!("{request:?} is not a produce request");
    };
    let topic = &request.topic_data[0];
    let partition = &topic.partition_data[0];
    assert_eq!(
        (&*topic.name, partition.index, request.acks),
        ("orders", 3, -1)
    );
    let records = partition.records.as_ref().expect("there are records");
    assert!(
        frame.as_ptr_range().contains(&records.as_ptr()),
        "the records were copied"
    );

    let response = ProduceResponse {
        responses: vec![TopicProduceResponse {
            topic_id: Default::default(),
            name: topic.name.clone(),
            partition_responses: vec![PartitionProduceResponse {
                index: partition.index,
                base_offset: 42,
                ..Default::default()
            }],
        }],
        ..Default::default()
    };
    let parts = Response::Produce(response).write(&header).expect("it fits");
    let mut sent = Bytes::from(parts.concat());
    let length = sent.split_to(4);
    assert_eq!(length[..], (sent.len() as i32).to_be_bytes());
    let response_header = reference::ResponseHeader::decode(&mut sent, 1).expect("it decodes");
    assert_eq!(response_header.correlation_id, 7);
    let response = reference::ProduceResponse::decode(&mut sent, 12).expect("it decodes");
    assert_eq!(response.responses[0].partition_responses[0].base_offset, 42);
}

#[test]
fn fetch_response_does_not_copy_batches() {
    use crate::messages::fetch::{FetchResponse, FetchableTopicResponse, PartitionData};
    let batches = [Bytes::from(vec![1; 50_000]), Bytes::from(vec![2; 70_000])];
    let partitions = batches.iter().map(|batch| PartitionData {
        records: Some(batch.clone()),
        ..Default::default()
    });
    let response = FetchResponse {
        responses: vec![FetchableTopicResponse {
            topic_id: Default::default(),
            topic: "orders".into(),
            partitions: partitions.collect(),
        }],
        ..Default::default()
    };
    for version in ApiKey::Fetch.versions() {
        let header = RequestHeader {
            api: ApiKey::Fetch,
            version,
            correlation_id: 7,
            client_id: None,
        };
        let parts = Response::Fetch(response.clone())
            .write(&header)
            .expect("it fits");
        for batch in &batches {
            let is_shared = |part: &Bytes| part.as_ptr() == batch.as_ptr();
            assert!(parts.iter().any(is_shared), "version {version} copies");
        }
        let length = parts.iter().map(Bytes::len).sum::<usize>() as i32 - 4;
        assert_eq!(parts[0][..4], length.to_be_bytes());
    }
}

#[test]
fn unsupported_api_versions_request_gets_the_supported_range() {
    let (header, request) = Request::read(frame(ApiKey::ApiVersions, 9, b"whatever is new"))
        .expect("the request is accepted");
    assert_eq!(request, Request::ApiVersions(Default::default()));
    let response = crate::messages::ApiVersionsResponse::for_version(header.version);
    let parts = Response::ApiVersions(response)
        .write(&header)
        .expect("it fits");
    let mut sent = Bytes::from(parts.concat()).slice(4..);
    reference::ResponseHeader::decode(&mut sent, 0).expect("its header has no tagged fields");
    let response = reference::ApiVersionsResponse::decode(&mut sent, 0).expect("its version is 0");
    assert_eq!(response.error_code, ErrorCode::UnsupportedVersion.into());
    let served: Vec<_> = response
        .api_keys
        .iter()
        .map(|api| (api.api_key, api.max_version))
        .collect();
    assert_eq!(served, [(18, 4)]);
}

#[test]
fn all_apis_are_advertised_and_produce_from_version_0() {
    let response = crate::messages::ApiVersionsResponse::for_version(4);
    assert_eq!(response.api_keys.len(), ApiKey::ALL.len());
    for (advertised, api) in response.api_keys.iter().zip(ApiKey::ALL) {
        let versions = api.versions();
        let first = if api == ApiKey::Produce {
            0
        } else {
            *versions.start()
        };
        assert_eq!(
            (
                advertised.api_key,
                advertised.min_version,
                advertised.max_version
            ),
            (api as i16, first, *versions.end())
        );
    }
}

#[test]
fn unsupported_apis_and_versions_are_rejected_by_name() {
    let error = Request::read(frame(ApiKey::Produce, 2, &[])).expect_err("it is too old");
    assert_eq!(
        error.to_string(),
        "Produce is supported in versions 3 to 13, not in 2"
    );
    let unknown = Bytes::from_static(&[0, 27, 0, 3, 0, 0, 0, 1, 0xff, 0xff]);
    let error = Request::read(unknown).expect_err("clients may not write markers");
    assert_eq!(
        error,
        RequestError::UnknownApi {
            key: 27,
            version: 3
        }
    );
}

#[test]
fn error_codes_match_the_kafka_protocol_crate() {
    use kafka_protocol::ResponseError;
    let mut matched_count = 0;
    for code in ErrorCode::ALL {
        match ResponseError::try_from_code(i16::from(*code)) {
            None => assert_eq!(*code, ErrorCode::None),
            // The kafka-protocol crate does not know the newest error codes.
            Some(ResponseError::Unknown(_)) => {}
            Some(reference_code) => {
                assert_eq!(format!("{reference_code:?}"), format!("{code:?}"));
                matched_count += 1;
            }
        }
    }
    assert!(matched_count > 120, "only {matched_count} are known");
}

#[test]
fn error_code_has_a_name_and_a_retriable_flag() {
    let not_leader = ErrorCode::NotLeaderOrFollower;
    assert_eq!(
        (not_leader.name(), not_leader.is_retriable()),
        ("NOT_LEADER_OR_FOLLOWER", true)
    );
    let too_large = ErrorCode::MessageTooLarge;
    assert_eq!(
        (too_large.name(), too_large.is_retriable()),
        ("MESSAGE_TOO_LARGE", false)
    );
}
