//! Unary calls as JSON over HTTP/1.

use std::io::Write as _;

use flate2::write::GzEncoder;
use headwater_api_tests::connect::{PRODUCE, call, exchange, post};
use prost::Message as _;
use serde_json::json;

use super::*;

direct_and_forwarded!(
    json_values_are_stored_and_returned_as_written,
    records_of_any_format_can_be_sent_back_unchanged,
    a_cursor_and_a_large_request_pass_through_json,
    protobuf_bodies_need_no_framing,
    a_gzipped_body_is_accepted_up_to_the_limit_of_a_request,
    bad_bodies_name_the_cause_and_store_nothing,
);

const LIST_TOPICS: &str = "TopicService/ListTopics";

async fn json_values_are_stored_and_returned_as_written(mut harness: Harness) {
    harness.create("orders", 1).await;
    let value = r#"{"z": 12345678901234567890123, "a": [1.10, "é\n"]}"#;
    let body = format!(
        "\u{feff}{{\"topic\": \"orders\",\r\n\"records\": [{{\"key\": \"alice\", \"value\": {value}}}]}}"
    );
    let (status, text) = post(&harness, &format!("{PRODUCE}?format=json"), &[], &body).await;
    assert_eq!(status, 200, "{text}");
    assert!(
        text.contains(r#""records":[{"partition":0,"offset":"0"}]"#),
        "{text}"
    );
    assert_eq!(harness.values("orders", 0).await, [value]);
    let poll = r#"{"group": "billing", "topics": ["orders"]}"#;
    let (_, text) = post(&harness, "ConsumerService/Poll?format=json", &[], poll).await;
    assert!(
        text.contains(&format!(r#""key":"alice","value":{value}"#)),
        "{text}"
    );
}

async fn records_of_any_format_can_be_sent_back_unchanged(mut harness: Harness) {
    harness.create("orders", 1).await;
    let values = [
        None,
        Some(&b""[..]),
        Some(b"null"),
        Some(b"tea \"x\""),
        Some(b"\xff"),
        Some(b"[1]"),
        Some(br#""\ud83d""#),
        Some(b" 1\n"),
    ];
    let records = values.map(|value| {
        let value = value.map(Bytes::from_static);
        let headers = vec![v1::Header {
            name: "h".to_owned(),
            value: value.clone(),
        }];
        v1::Record {
            key: value.clone(),
            value,
            headers,
            timestamp_ms: Some(7),
            ..v1::Record::default()
        }
    });
    let request = message!(ProduceRecordsRequest {
        topic: "orders",
        records: records.clone()
    });
    harness.producer.produce_records(request).await.unwrap();
    for (number, query) in ["", "?format=text", "?format=json"].into_iter().enumerate() {
        let fetch =
            json!({"partitions": [{"topic": "orders", "position": {"bound": "BOUND_EARLIEST"}}]});
        let fetched = call(&harness, &format!("ConsumerService/Fetch{query}"), fetch).await;
        let topic = format!("copy-{number}");
        call(
            &harness,
            "TopicService/CreateTopic",
            json!({"topic": {"name": topic, "partitions": 1}}),
        )
        .await;
        let copy = json!({"topic": topic, "records": fetched["partitions"][0]["records"]});
        call(&harness, &format!("{PRODUCE}{query}"), copy).await;
        let mut copied = harness.fetch(&topic, 0, earliest()).await.unwrap().records;
        copied.iter_mut().for_each(|it| it.offset = 0);
        assert_eq!(copied, records, "{query}");
    }
}

async fn a_cursor_and_a_large_request_pass_through_json(mut harness: Harness) {
    harness.create("orders", 1).await;
    let cursor = &call(&harness, PRODUCE, json!({"topic": "orders"})).await["cursor"];
    let request = json!({"topic": "orders", "cursor": cursor, "records": vec![json!({"value": "x".repeat(100)}); 3_000]});
    let method = format!("{PRODUCE}?format=text");
    let first = call(&harness, &method, request.clone()).await;
    assert_eq!(call(&harness, &method, request).await, first);
    assert_eq!(harness.values("orders", 0).await.len(), 3_000);
}

async fn protobuf_bodies_need_no_framing(mut harness: Harness) {
    let topic = harness.create("orders", 1).await;
    let address = harness.broker.client_address();
    let headers = [("content-type", "application/proto")];
    let (status, body) = exchange(address, LIST_TOPICS, &headers, &[]).await;
    assert_eq!(status, 200);
    assert_eq!(
        v1::ListTopicsResponse::decode(&*body).unwrap().topics,
        [topic]
    );
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

async fn a_gzipped_body_is_accepted_up_to_the_limit_of_a_request(mut harness: Harness) {
    harness.create("orders", 1).await;
    let request = gzip(br#"{"topic": "orders", "records": [{"valueText": "tea"}]}"#);
    let trailer = request.len() - 8;
    let mut damaged = request.clone();
    damaged[trailer] ^= 1;
    let mut understated = request.clone();
    understated[trailer + 4] -= 9;
    let mut overstated = request.clone();
    overstated[trailer + 7] = 0x7f;
    for (body, status, expected) in [
        (damaged, 400, "damaged gzip"),
        (understated, 400, "larger than its gzip trailer"),
        (overstated, 429, "more than the limit"),
        (request[..trailer].to_vec(), 400, "unexpected end of file"),
        (request, 200, "offset"),
    ] {
        let headers = [("content-encoding", "gzip")];
        let response = exchange(harness.broker.client_address(), PRODUCE, &headers, &body).await;
        let text = String::from_utf8(response.1).unwrap();
        assert_eq!(response.0, status, "{text}");
        assert!(text.contains(expected), "{text}");
    }
    assert_eq!(harness.values("orders", 0).await, ["tea"]);
}

async fn bad_bodies_name_the_cause_and_store_nothing(mut harness: Harness) {
    harness.create("orders", 1).await;
    let records = |list: &str| format!(r#"{{"topic": "orders", "records": [{{}}, {list}]}}"#);
    for (query, body, status, expected) in [
        ("", "{".to_owned(), 400, "body: EOF"),
        ("", "{} {}".to_owned(), 400, "trailing characters"),
        (
            "",
            r#"{"topic": "orders", "partition": "x"}"#.to_owned(),
            400,
            r#"in \"partition\""#,
        ),
        (
            "",
            format!(r#""{}""#, "é".repeat(100_000)),
            400,
            "expected a JSON object",
        ),
        (
            "",
            records(&format!(r#"{{"{}": 1}}"#, "é".repeat(100_000))),
            400,
            "expected one of",
        ),
        (
            "",
            r#"{"topik": "orders"}"#.to_owned(),
            400,
            "unrecognized field name 'topik'",
        ),
        (
            "",
            r#"{"topic": "oders"}"#.to_owned(),
            404,
            r#""reason":"TOPIC_NOT_FOUND""#,
        ),
        (
            "",
            format!(r#"{{"topic": "{}"}}"#, "x".repeat(300_000)),
            400,
            "262144 bytes",
        ),
        (
            "",
            records(r#"{"value": "green tea"}"#),
            400,
            "records[1]: value is not base64; for text, add ?format=text",
        ),
        (
            "?format=text",
            records(r#"{"value": {}}"#),
            400,
            "only ?format=json",
        ),
        (
            "?format=text",
            records(r#"{"valeu": ""}"#),
            400,
            "unknown field `valeu`",
        ),
        (
            "?format=text",
            records(r#""tea""#),
            400,
            "expected an object",
        ),
        (
            "?format=text",
            records(r#"{"value": "", "valueBase64": ""}"#),
            400,
            "two formats",
        ),
        (
            "?format=text",
            records(&vec!["{}"; 100_000].join(",")),
            400,
            "more than 100000 records",
        ),
        (
            "?format=yaml",
            "{}".to_owned(),
            400,
            "format=text or format=json",
        ),
    ] {
        let response = post(&harness, &format!("{PRODUCE}{query}"), &[], &body).await;
        assert!(
            response.0 == status && response.1.contains(expected) && response.1.len() < 4_000,
            "{expected}: {response:?}"
        );
    }
    assert_eq!(
        harness
            .fetch("orders", 0, earliest())
            .await
            .unwrap()
            .records,
        []
    );
}

#[tokio::test]
async fn pages_of_other_sites_and_unsupported_requests_are_rejected() {
    let harness = Harness::start_with(&[("web.hosts", "events.example.com")]).await;
    for (method, header, expected) in [
        (LIST_TOPICS, ("host", "127.0.0.1:7650"), 200),
        (LIST_TOPICS, ("host", "events.example.com"), 200),
        (LIST_TOPICS, ("host", "demo.shop.svc:7650"), 200),
        (LIST_TOPICS, ("host", "rebound.example.com"), 421),
        (LIST_TOPICS, ("origin", "http://other.example.com"), 403),
        (LIST_TOPICS, ("origin", "null"), 403),
        (LIST_TOPICS, ("sec-fetch-site", "same-site"), 403),
        (LIST_TOPICS, ("content-type", "text/plain"), 415),
        (
            LIST_TOPICS,
            ("content-type", "application/x-www-form-urlencoded"),
            415,
        ),
        (
            LIST_TOPICS,
            ("content-type", "Application/JSON; charset=UTF-8"),
            200,
        ),
        (LIST_TOPICS, ("content-encoding", "br"), 501),
        (LIST_TOPICS, ("content-encoding", "gzip"), 400),
        (LIST_TOPICS, ("connect-timeout-ms", "soon"), 400),
        ("ConsumerService/Subscribe", ("accept", "*/*"), 415),
        ("TopicService/Missing", ("accept", "*/*"), 404),
    ] {
        let (status, text) = post(&harness, method, &[header], "{}").await;
        assert_eq!(status, expected, "{header:?}: {text}");
    }
}
