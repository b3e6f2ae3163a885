//! Error classification, and the store contract on the in-memory backend.

use std::sync::Arc;

use opendal::services::Memory;

use super::*;
use crate::store::suite;

const OPTIONS: WriteOptions = WriteOptions {
    chunk_bytes: 1 << 20,
    concurrent: 2,
};

#[tokio::test]
async fn memory_keeps_the_contract() {
    suite::run(async || {
        let operator = Operator::new(Memory::default()).unwrap();
        Arc::new(ObjectStore::new(operator, OPTIONS).unwrap()) as Arc<dyn Store>
    })
    .await;
}

#[test]
fn a_store_that_cannot_take_a_key_only_once_is_refused() {
    use opendal::layers::CapabilityOverrideLayer;
    let operator = Operator::new(Memory::default()).unwrap();
    let operator = operator.layer(CapabilityOverrideLayer::new(|mut can| {
        can.write_with_if_not_exists = false;
        can
    }));
    let error = ObjectStore::new(operator, OPTIONS).err().unwrap();
    assert_eq!(error.kind, StoreErrorKind::Unsupported);
    assert!(
        error.to_string().contains("only if its key is free"),
        "{error}"
    );
}

#[test]
fn each_answer_of_a_store_has_its_kind() {
    let check = |error: opendal::Error, kind| {
        assert_eq!(told("read", "k", &error).kind, kind, "{error}");
    };
    let error = |kind| opendal::Error::new(kind, "said");
    check(error(ErrorKind::NotFound), StoreErrorKind::NotFound);
    check(error(ErrorKind::ConditionNotMatch), StoreErrorKind::Exists);
    check(error(ErrorKind::AlreadyExists), StoreErrorKind::Exists);
    check(
        error(ErrorKind::RateLimited).set_persistent(),
        StoreErrorKind::Throttled,
    );
    check(error(ErrorKind::PermissionDenied), StoreErrorKind::Denied);
    check(error(ErrorKind::Unsupported), StoreErrorKind::Unsupported);
    check(error(ErrorKind::Conflict), StoreErrorKind::Unavailable);
    check(error(ErrorKind::Unexpected), StoreErrorKind::Unavailable);
    check(error(ErrorKind::ConfigInvalid), StoreErrorKind::NoStore);
    check(error(ErrorKind::IsSameFile), StoreErrorKind::Other);
}

#[test]
fn what_a_store_says_of_itself_counts_before_what_opendal_makes_of_it() {
    let verdict = Verdict {
        kind: StoreErrorKind::Full,
        said: "QuotaExceeded".to_owned(),
    };
    // The error as the retry layer returns it.
    let error = opendal::Error::new(ErrorKind::PermissionDenied, "403").set_source(verdict);
    let error = told("put", "k", &error.set_persistent());
    assert_eq!(error.kind, StoreErrorKind::Full);
    assert_eq!(error.to_string(), "put k: QuotaExceeded");
}

#[test]
fn an_error_says_why_but_not_what_was_asked_nor_a_whole_page() {
    let error = opendal::Error::new(ErrorKind::Unexpected, "é".repeat(1000))
        .with_context("url", "https://host/?sig=secret");
    let text = told("read", "k", &error).to_string();
    assert!(text.len() < 600 && !text.contains("secret"), "{text}");
    let error = opendal::Error::new(ErrorKind::Unexpected, "send http request")
        .set_source(std::io::Error::other("connection refused"));
    assert_eq!(
        told("read", "k", &error).to_string(),
        "read k: send http request: connection refused"
    );
}
