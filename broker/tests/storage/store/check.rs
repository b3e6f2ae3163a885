//! Tests the check of a bucket that `headwater tier check` runs.

use std::sync::atomic::AtomicBool;

use headwater_broker::tier::store::check::{CheckReport, check};
use http::Method;
use serde_json::json;

use super::azure_server::AzureServer;
use super::google_server::GoogleServer;
use super::*;

async fn check_denying(operations: &[&'static str]) -> (CheckReport, S3Server) {
    let Harness {
        server,
        credentials,
    } = Harness::start().await;
    for operation in operations {
        server.inject(Fault::every_operation(FaultKind::Denied, operation));
    }
    let report = check(
        &server.url("p"),
        Some(credentials.path()),
        &AtomicBool::new(false),
    )
    .await;
    (report.unwrap(), server)
}

#[tokio::test]
async fn a_healthy_bucket_passes_every_operation_and_is_left_empty() {
    let (report, server) = check_denying(&[]).await;
    assert!(
        report.operations.iter().all(|it| it.time_ms.is_some()),
        "{report:?}"
    );
    assert_eq!(
        report
            .operations
            .iter()
            .flat_map(|it| it.bytes_per_second)
            .count(),
        3
    );
    assert_eq!(report.has_checksums, Some(true));
    assert_eq!(report.warnings, [""; 0]);
    assert_eq!(server.request_count("AbortMultipartUpload"), 1);
    assert_eq!((server.keys().len(), server.pending_upload_count()), (0, 0));
}

#[tokio::test]
async fn one_check_names_each_missing_permission_and_what_it_has_left() {
    let (report, server) =
        check_denying(&["ListObjectsV2", "DeleteObject", "AbortMultipartUpload"]).await;
    let permissions: Vec<_> = report
        .operations
        .iter()
        .flat_map(|it| &it.permission)
        .collect();
    assert_eq!(
        permissions,
        [
            "s3:ListBucket",
            "s3:DeleteObject",
            "s3:AbortMultipartUpload"
        ]
    );
    assert_eq!((server.keys().len(), server.pending_upload_count()), (2, 1));
    assert_eq!(report.left_behind.len(), 3, "{report:?}");
}

#[tokio::test]
async fn a_wrong_secret_is_no_missing_permission() {
    let Harness {
        server,
        credentials,
    } = Harness::start().await;
    std::fs::write(credentials.path().join("secret_access_key"), "wrong").unwrap();
    let stop = AtomicBool::new(false);
    let report = check(&server.url("p"), Some(credentials.path()), &stop).await;
    let operations = report.unwrap().operations;
    assert!(
        operations[0]
            .error
            .as_ref()
            .unwrap()
            .contains("SignatureDoesNotMatch")
    );
    assert!(operations.iter().all(|it| it.permission.is_none()));
}

/// Asserts that the check has one warning for each of `expected`, which contains it.
async fn assert_warnings(url: &str, credentials: &TempDir, expected: &[&str]) {
    let report = check(url, Some(credentials.path()), &AtomicBool::new(false)).await;
    let warnings = report.unwrap().warnings;
    assert_eq!(warnings.len(), expected.len(), "{warnings:#?}");
    for (warning, part) in warnings.iter().zip(expected) {
        assert!(warning.contains(part), "{part}: {warning}");
    }
}

#[tokio::test]
async fn googles_costly_settings_are_named_or_reported_as_unknown() {
    let server = GoogleServer::start().await;
    let credentials = tempfile::tempdir().unwrap();
    server.write_credentials(credentials.path());
    assert_warnings(&server.url(), &credentials, &["storage.buckets.get"]).await;

    server.state.lock().unwrap().bucket = Some(json!({
        "storageClass": "COLDLINE",
        "versioning": {"enabled": true},
        "softDeletePolicy": {"retentionDurationSeconds": "604800"},
    }));
    let expected = ["has versioning", "has soft deletion", "at least 90 days"];
    assert_warnings(&server.url(), &credentials, &expected).await;

    server.state.lock().unwrap().bucket = Some(json!({
        "storageClass": "STANDARD",
        "versioning": {"enabled": false},
        "softDeletePolicy": {"retentionDurationSeconds": "0"},
    }));
    assert_warnings(&server.url(), &credentials, &[]).await;
}

#[tokio::test]
async fn azures_costly_settings_are_read_from_its_responses() {
    let server = AzureServer::start(100).await;
    let credentials = tempfile::tempdir().unwrap();
    server.write_credentials(credentials.path());
    server.add_response_header(Method::DELETE, "x-ms-delete-type-permanent", "true");
    server.add_response_header(Method::HEAD, "x-ms-access-tier", "Hot");
    assert_warnings(&server.url(), &credentials, &[]).await;

    server.add_response_header(Method::PUT, "x-ms-version-id", "2026-01-01T00:00:00Z");
    server.add_response_header(Method::DELETE, "x-ms-delete-type-permanent", "false");
    server.add_response_header(Method::HEAD, "x-ms-access-tier", "Cool");
    let expected = ["has versioning", "has soft deletion", "at least 30 days"];
    assert_warnings(&server.url(), &credentials, &expected).await;
    assert_eq!(server.blob_count(), 0);
}
