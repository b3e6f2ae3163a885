//! Credential sources, wrong credentials, and rotation while a broker runs.

use headwater_e2e::{Account, Versitygw};
use headwater_test_support::emulators::{Azurite, FakeGcs, serve};
use headwater_test_support::s3_server::S3Server;
use headwater_wait::{Wait, observe};

use crate::harness::{Credentials, SEGMENT_BYTES_MIN, TieredBroker, lock_shared};

/// Records that fill several segments.
fn lines(from: usize) -> String {
    (from..from + 3_000)
        .map(|n| format!("{n:05} {}\n", "x".repeat(94)))
        .collect()
}

fn produce(harness: &TieredBroker, lines: &str) {
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("lines");
    std::fs::write(&file, lines).unwrap();
    harness.run(&["produce", "t", "--file", file.to_str().unwrap()]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw"]
async fn credentials_are_replaced_while_the_broker_runs() {
    let server = Versitygw::start();
    let _guard = lock_shared().await;
    let (first, second) = (Account::new("first"), Account::new("second"));
    server.add_account(&first);
    server.add_account(&second);
    let credentials = Credentials::new(&first);
    let harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, SEGMENT_BYTES_MIN);
    harness.run(&["topic", "create", "t", "--partitions", "1"]);
    produce(&harness, &lines(0));
    let before = harness.await_only_active_segments_local("t").await;

    // Like a Secret rotation: the new key appears, and the old one is revoked shortly after.
    credentials.replace(&second);
    server.remove_account(&first);
    produce(&harness, &lines(3_000));
    let after = harness.await_only_active_segments_local("t").await;
    assert!(before[0].tier_end_offset < after[0].tier_end_offset);
    harness.verify();
    assert!(harness.run(&["consume", "t"]) == lines(0) + &lines(3_000));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw"]
async fn broker_with_wrong_credentials_serves_reports_them_and_catches_up_once_fixed() {
    let server = Versitygw::start();
    let _guard = lock_shared().await;
    let mut wrong = server.root_account().clone();
    wrong.secret_access_key = Account::new("wrong").secret_access_key;
    let credentials = Credentials::new(&wrong);
    let harness = TieredBroker::in_bucket(&server.url("e2e"), &credentials, SEGMENT_BYTES_MIN);
    harness.run(&["topic", "create", "t", "--partitions", "1"]);
    produce(&harness, &lines(0));
    assert!(harness.run(&["consume", "t"]) == lines(0));
    let finding = harness
        .await_finding("TIER_UNAVAILABLE", true)
        .await
        .unwrap();
    let status_text = harness.run(&["tier", "status", "t"]);
    eprintln!(
        "{}: {}; {}",
        finding.reason, finding.message, finding.remedy
    );
    eprintln!("$ headwater tier status t\n{status_text}");
    assert!(finding.remedy.contains("credentials"), "{finding:?}");
    for output in [&finding.message, &status_text, &harness.broker.log()] {
        assert!(
            !output.contains(&wrong.secret_access_key),
            "a secret was leaked: {output}"
        );
    }

    credentials.replace(server.root_account());
    harness.await_only_active_segments_local("t").await;
    harness.await_finding("TIER_UNAVAILABLE", false).await;
    assert!(harness.run(&["consume", "t"]) == lines(0));
    harness.verify();
}

/// Asserts that a broker finds its credentials in the environment and does not leak them.
async fn assert_tiers_with_environment(url: &str, variables: &[(&str, &str)], secret: &str) {
    let _guard = lock_shared().await;
    let harness = TieredBroker::in_environment(url, variables);
    harness.run(&["topic", "create", "t", "--partitions", "1"]);
    produce(&harness, &lines(0));
    let status = harness.await_only_active_segments_local("t").await;
    assert!(status[0].tier_end_offset.is_some());
    assert!(harness.run(&["consume", "t"]) == lines(0));
    let output = harness.diagnostics().await;
    assert!(output.contains("headwater_tier_uploaded_bytes_total"));
    assert!(!output.contains(secret), "a secret was leaked: {output}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw"]
async fn credentials_for_s3_come_from_the_environment() {
    let server = Versitygw::start();
    let Account {
        access_key_id: access,
        secret_access_key: secret,
    } = server.root_account();
    let variables = [
        ("AWS_ACCESS_KEY_ID", access.as_str()),
        ("AWS_SECRET_ACCESS_KEY", secret),
        ("AWS_REGION", "us-east-1"),
    ];
    let url = server.url("e2e").replace("region=us-east-1&", "");
    assert!(!url.contains("region"));
    assert_tiers_with_environment(&url, &variables, secret).await;
}

/// As with a pod's role (EKS Pod Identity, ECS): temporary credentials from a URL named in the
/// environment.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs versitygw"]
async fn credentials_for_s3_come_from_the_role_of_a_pod() {
    let server = Versitygw::start();
    let Account {
        access_key_id: access,
        secret_access_key: secret,
    } = server.root_account();
    let response = serde_json::json!({
        "AccessKeyId": access, "SecretAccessKey": secret, "Token": "", "Expiration": "2999-01-01T00:00:00Z",
    });
    let address = format!("http://127.0.0.1:{}/role", serve(response.to_string()));
    let variables = [("AWS_CONTAINER_CREDENTIALS_FULL_URI", address.as_str())];
    assert_tiers_with_environment(&server.url("e2e"), &variables, secret).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs azurite"]
async fn credentials_for_azure_come_from_the_environment() {
    let server = Azurite::start();
    let secret = server.account_key();
    let variables = [
        ("AZURE_STORAGE_ACCOUNT_NAME", server.account()),
        ("AZURE_STORAGE_ACCOUNT_KEY", secret),
    ];
    assert_tiers_with_environment(&server.url("e2e"), &variables, secret).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs fake-gcs-server"]
async fn credentials_for_google_come_from_the_environment() {
    let server = FakeGcs::start();
    let credentials = Credentials::from_files(&[("credential.json", server.credential())]);
    let file = credentials.path().join("credential.json");
    let variables = [("GOOGLE_APPLICATION_CREDENTIALS", file.to_str().unwrap())];
    assert_tiers_with_environment(&server.url("e2e"), &variables, FakeGcs::SUBJECT).await;
}

/// Asserts that a broker serves without valid credentials and logs where it looked for them.
/// Returns its diagnostics.
async fn denied_with(url: &str, variables: &[(&str, &str)], secret: &str) -> String {
    let harness = TieredBroker::in_environment(url, variables);
    let log = Wait::seconds(30)
        .every_ms(20)
        .until("the broker logs the denial", async || {
            observe(harness.broker.log(), |log| {
                log.contains("the tier's object store is unavailable")
            })
        })
        .await;
    for part in [
        "check the credentials",
        "credentials are looked up in",
        "environment (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
        "role",
        "tier.credentials_dir is not set",
    ] {
        assert!(log.contains(part), "{part}: {log}");
    }
    let output = harness.diagnostics().await;
    assert!(!output.contains(secret), "a secret was leaked: {output}");
    output
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_environment_credentials_are_reported_by_source_and_not_shown() {
    let server = S3Server::start().await;
    let secret = Account::new("wrong").secret_access_key;
    let variables = [
        ("AWS_ACCESS_KEY_ID", server.access_key()),
        ("AWS_SECRET_ACCESS_KEY", &secret),
    ];
    let output = denied_with(&server.url("e2e"), &variables, &secret).await;
    assert!(output.contains("SignatureDoesNotMatch"), "{output}");
    assert!(server.keys().is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn broker_without_credentials_serves_and_lists_the_sources_it_tried() {
    let server = S3Server::start().await;
    // Only half of a key pair, and no instance metadata service.
    let secret = Account::new("half").secret_access_key;
    let variables = [
        ("AWS_SECRET_ACCESS_KEY", secret.as_str()),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ];
    let output = denied_with(&server.url("e2e"), &variables, &secret).await;
    assert!(
        output.contains("failed to load signing credential"),
        "{output}"
    );
    assert!(server.keys().is_empty());
}
