//! Checksums, encryption and storage classes in S3.

use super::*;

#[tokio::test]
async fn a_checksum_is_reported_only_if_the_store_has_the_parts_that_were_sent() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    let large = large_payload();
    harness.server.inject(Fault::once(
        FaultKind::ErrorInBody,
        "CompleteMultipartUpload",
    ));
    for bytes in [large.slice(..100), large.clone()] {
        assert_eq!(
            checksum_of(&*store, "k", &bytes).await,
            Some(crc32c::crc32c(&bytes))
        );
    }
    harness.server.inject(Fault::once(
        FaultKind::SwappedParts,
        "CompleteMultipartUpload",
    ));
    assert_eq!(checksum_of(&*store, "k", &large).await, None);
}

#[tokio::test]
async fn every_object_gets_the_key_but_only_segments_the_storage_class() {
    const KEY: &str = "arn:aws:kms:eu-west-1:1:key/a-b";
    let Harness {
        server,
        credentials,
    } = Harness::start().await;
    let url = format!(
        "{}&kms_key={KEY}&storage_class=STANDARD_IA",
        server.url("p")
    );
    let options = StoreOptions::default();
    let metrics = StoreMetrics::default();
    let store = store::open(
        &url,
        Some(credentials.path()),
        Path::new("."),
        &options,
        &metrics,
    )
    .unwrap();
    let headers = |operation| {
        [
            "server-side-encryption",
            "server-side-encryption-aws-kms-key-id",
            "storage-class",
        ]
        .map(|name| {
            server
                .last_header(operation, &format!("x-amz-{name}"))
                .unwrap_or_default()
        })
    };
    store.put_if_absent("manifest", Bytes::new()).await.unwrap();
    assert_eq!(headers("PutObject"), ["aws:kms", KEY, ""]);
    for (operation, bytes) in [
        ("PutObject", Bytes::from("x")),
        ("CreateMultipartUpload", large_payload()),
    ] {
        assert_eq!(upload(&*store, operation, bytes).await, None);
        assert_eq!(headers(operation), ["aws:kms", KEY, "STANDARD_IA"]);
        assert!(
            server
                .last_header(operation, "authorization")
                .unwrap()
                .contains("kms-key-id")
        );
    }
    assert_eq!(
        ["UploadPart", "CompleteMultipartUpload"].map(headers),
        [[""; 3]; 2]
    );
}

#[tokio::test]
async fn an_object_of_unknown_size_is_read_with_one_request() {
    let harness = Harness::start().await;
    let store = harness.open("p");
    store.put_if_absent("k", Bytes::from("abc")).await.unwrap();
    assert_eq!(store.read("k", 1..1 << 30).await.unwrap(), "bc");
    assert_eq!(
        ["GetObject", "HeadObject"].map(|it| harness.server.request_count(it)),
        [1, 0]
    );
}
