//! Requests, caching and failures.

use std::net::TcpListener;

use headwater_test_support::schema_registry::{MockRegistry, schema_response};
use headwater_wait::Wait;

use crate::{assert_fails, client, fetch, parse, root, subject};

#[tokio::test]
async fn schemas_are_cached_and_failures_expire() {
    let route = ("/api/schemas/ids/1", r#"{"schema":"\"int\""}"#);
    let mock = MockRegistry::start(vec![(route.0.into(), route.1.into())]);
    let registry = client(&format!("http://{}/api/", mock.address)).unwrap();
    for _ in 0..3 {
        let (first, second) = tokio::join!(registry.schema(1), registry.schema(1));
        assert_eq!(first.and(second).unwrap().format(), "Avro");
        assert_fails(registry.schema(2).await, "has no schema 2");
    }
    assert_eq!(mock.requests().len(), 2);
    Wait::seconds(60)
        .until("the failure expires", async || {
            assert_fails(registry.schema(2).await, "has no schema 2");
            mock.requests().len() > 2
        })
        .await;
    // Spawned, because callers need the future to be `Send`.
    let again = tokio::spawn(async move { registry.schema(1).await.and(registry.schema(2).await) });
    assert_fails(again.await.unwrap(), "has no schema 2");
    assert_eq!(mock.requests().len(), 3);
}

#[tokio::test]
async fn credentials_are_sent_and_never_shown() {
    let mock = MockRegistry::start(vec![root("HTTP/1.0 401 Unauthorized\r\n\r\n".into())]);
    let registry = client(&format!("http://ann:secret%2F@{}", mock.address)).unwrap();
    let error = registry.schema(1).await.unwrap_err();
    assert!(mock.requests()[0].contains("authorization: Basic YW5uOnNlY3JldC8="));
    let mut shown = format!("{registry:?} {error} {error:?}");
    assert!(shown.contains("denied access with HTTP 401"), "{shown}");
    for url in [
        "ann:secret@host",
        "http://ann:1/secret@host",
        "http://ann:secret@",
    ] {
        let error = client(url).unwrap_err();
        shown += &format!("{error} {error:?}");
    }
    assert!(!shown.contains("secret"), "{shown}");
}

#[tokio::test]
async fn a_registry_that_hangs_costs_one_timeout_for_all_ids() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let registry = client(&format!("http://{}", silent.local_addr().unwrap())).unwrap();
    assert_fails(registry.schema(1).await, "no response within 5s");
    assert_fails(registry.schema(2).await, "no response within 5s");
    silent.set_nonblocking(true).unwrap();
    assert_eq!(silent.incoming().map_while(Result::ok).count(), 1);
}

#[test]
fn a_redirect_is_an_error() {
    let other = MockRegistry::start(Vec::new());
    let response = format!(
        "HTTP/1.0 302 Found\r\nlocation: http://{}\r\n\r\n",
        other.address
    );
    assert_fails(fetch(vec![root(response)]), "redirects");
    assert!(other.requests().is_empty());
}

#[test]
fn unusable_responses_are_errors() {
    assert_fails(fetch(vec![root("<html>".into())]), "not a schema");
    assert_fails(
        fetch(vec![root("HTTP/1.0 500 E\r\n\r\n".into())]),
        "HTTP 500",
    );
    assert_fails(fetch(vec![root(" ".repeat(3 << 20))]), "larger than");
    assert_fails(parse("XML", ""), "XML is not supported");
}

#[test]
fn references_are_bounded() {
    let schema = |references: &[&str]| schema_response("AVRO", "\"int\"", references);
    let names: Vec<_> = (0..200).map(|number| number.to_string()).collect();
    let names: Vec<_> = names.iter().map(String::as_str).collect();

    let chain = names.windows(2).map(|it| subject(it[0], schema(&it[1..])));
    assert_fails(
        fetch(chain.chain([root(schema(&["0"]))]).collect()),
        "levels",
    );
    let leaves = names.iter().map(|name| subject(name, schema(&[])));
    assert_fails(
        fetch(leaves.chain([root(schema(&names))]).collect()),
        "100 references",
    );
    fetch(vec![root(schema(&["a"])), subject("a", schema(&["a"]))]).unwrap();
    assert_fails(fetch(vec![root(schema(&["a"]))]), "version 1 of subject a");
}
