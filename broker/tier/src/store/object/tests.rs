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
async fn memory_store_satisfies_the_contract() {
    suite::run(async || {
        let operator = Operator::new(Memory::default()).unwrap();
        Arc::new(ObjectStore::new(operator, OPTIONS).unwrap()) as Arc<dyn Store>
    })
    .await;
}

#[test]
fn store_without_conditional_writes_is_rejected() {
    use opendal::layers::CapabilityOverrideLayer;
    let operator = Operator::new(Memory::default()).unwrap();
    let operator = operator.layer(CapabilityOverrideLayer::new(|mut capability| {
        capability.write_with_if_not_exists = false;
        capability
    }));
    let error = ObjectStore::new(operator, OPTIONS).err().unwrap();
    assert_eq!(error.kind, StoreErrorKind::Unsupported);
    assert!(
        error.to_string().contains("only if its key is free"),
        "{error}"
    );
}

#[test]
fn store_errors_map_to_error_kinds() {
    let check = |error: opendal::Error, kind| {
        assert_eq!(to_store_error("read", "k", &error).kind, kind, "{error}");
    };
    let error = |kind| opendal::Error::new(kind, "message");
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
fn store_error_code_overrides_the_opendal_kind() {
    let fault = StoreFault {
        kind: StoreErrorKind::Full,
        message: "QuotaExceeded".to_owned(),
    };
    // The error as the retry layer returns it.
    let error = opendal::Error::new(ErrorKind::PermissionDenied, "403").set_source(fault);
    let error = to_store_error("put", "k", &error.set_persistent());
    assert_eq!(error.kind, StoreErrorKind::Full);
    assert_eq!(error.to_string(), "put k: QuotaExceeded");
}

#[test]
fn error_text_has_the_cause_but_no_url_and_is_truncated() {
    let error = opendal::Error::new(ErrorKind::Unexpected, "é".repeat(1000))
        .with_context("url", "https://host/?sig=secret");
    let text = to_store_error("read", "k", &error).to_string();
    assert!(text.len() < 600 && !text.contains("secret"), "{text}");
    let error = opendal::Error::new(ErrorKind::Unexpected, "send http request")
        .set_source(std::io::Error::other("connection refused"));
    assert_eq!(
        to_store_error("read", "k", &error).to_string(),
        "read k: send http request: connection refused"
    );
}
