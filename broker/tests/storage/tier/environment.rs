//! The effect of the broker's environment on its store: credential providers and proxies.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use headwater_proto::v1::tier_service_client::TierServiceClient;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use tokio::net::TcpListener;

use super::restart::serve;
use super::*;

/// Starts an HTTP server that runs until the test ends. It calls `response` with each request's
/// index, counting from zero, and sends the result. Returns the server's address and request
/// counter.
async fn mock_http(
    response: impl Fn(usize) -> String + Send + 'static,
) -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let requests = Arc::new(AtomicUsize::new(0));
    let count = requests.clone();
    tokio::spawn(async move {
        loop {
            let (mut stream, _) = listener.accept().await.unwrap();
            // The request is small and arrives in one read.
            drop(stream.read(&mut [0; 16 << 10]).await);
            let response = response(count.fetch_add(1, Ordering::Relaxed));
            drop(stream.write_all(response.as_bytes()).await);
        }
    });
    (address, requests)
}

fn http(status: &str, body: &str) -> String {
    let length = body.len();
    format!("HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}")
}

async fn tier_info(address: &str) -> v1::TierInfo {
    let mut client = TierServiceClient::connect(address.to_owned())
        .await
        .unwrap();
    let request = v1::GetTierStatusRequest::default();
    let status = client.get_tier_status(request).await.unwrap();
    status.into_inner().tier.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_credential_provider_may_fail_briefly() {
    let bucket = Bucket::start().await;
    let role = serde_json::json!({
        "AccessKeyId": bucket.server.access_key(), "SecretAccessKey": bucket.server.secret_key(),
        "Token": "", "Expiration": "2999-01-01T00:00:00Z",
    });
    let (address, requests) = mock_http(move |number| match number {
        0..3 => http("500 Internal Server Error", "unwell"),
        _ => http("200 OK", &role.to_string()),
    })
    .await;
    let mut settings = bucket.settings();
    settings.retain(|(name, _)| name != "tier.credentials_dir");
    let variables = [("AWS_CONTAINER_CREDENTIALS_FULL_URI", address.as_str())];
    let dir = tempfile::tempdir().unwrap();
    let (mut broker, address) = serve(dir.path(), &settings, &variables);
    WAIT.until("it owns the tier", async || {
        bucket
            .server
            .keys()
            .iter()
            .any(|key| key.contains("/owner/"))
    })
    .await;
    let tier = tier_info(&address).await;
    assert_eq!(tier.last_error, "", "no call has failed");
    assert_eq!(requests.load(Ordering::Relaxed), 4);
    broker.kill();
}

#[tokio::test(flavor = "multi_thread")]
async fn profile_keys_are_reloaded_once_they_are_rejected() {
    let bucket = Bucket::start().await;
    let dir = tempfile::tempdir().unwrap();
    let profile = dir.path().join("credentials");
    let write = |id: &str, secret: &str| {
        let text = format!("[default]\naws_access_key_id={id}\naws_secret_access_key={secret}\n");
        std::fs::write(&profile, text).unwrap();
    };
    write(bucket.server.access_key(), bucket.server.secret_key());
    let mut settings = bucket.settings();
    settings.retain(|(name, _)| name != "tier.credentials_dir");
    let variables = [
        ("AWS_SHARED_CREDENTIALS_FILE", profile.to_str().unwrap()),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ];
    let (mut broker, address) = serve(&dir.path().join("data"), &settings, &variables);
    let has = |part| bucket.server.keys().iter().any(|key| key.contains(part));
    WAIT.until("it owns the tier", async || has("/owner/"))
        .await;

    bucket.server.rotate_keys("second-key", "second-secret");
    write("second-key", "second-secret");
    let mut topics = TopicServiceClient::connect(address).await.unwrap();
    let topic = v1::Topic {
        name: "t".to_owned(),
        partitions: 1,
        ..v1::Topic::default()
    };
    let request = v1::CreateTopicRequest {
        topic: Some(topic),
        validate_only: false,
        extended_config: None,
    };
    topics.create_topic(request).await.unwrap();
    WAIT.until("the bucket knows the topic", async || has("/topic-"))
        .await;
    broker.kill();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unresponsive_proxy_to_the_store_is_named_in_the_error() {
    let bucket = Bucket::start().await;
    let (proxy, _) = mock_http(|_| String::new()).await;
    let variables = [("HTTP_PROXY", proxy.as_str())];
    let dir = tempfile::tempdir().unwrap();
    let (mut broker, address) = serve(dir.path(), &bucket.settings(), &variables);
    let named = format!("through the proxy {proxy}");
    WAIT.until("the proxy is named", async || {
        tier_info(&address).await.last_error.contains(&named)
    })
    .await;
    broker.kill();
}

#[tokio::test(flavor = "multi_thread")]
async fn virtual_addressing_puts_the_bucket_into_the_host_name() {
    let bucket = Bucket::start().await;
    let mut settings = bucket.settings();
    let url = "s3://tier/p?addressing=virtual&endpoint=http://s3.invalid".to_owned();
    let direct = std::mem::replace(&mut settings[0].1, url);
    // Use the S3 server as the HTTP proxy too, so that the host name `s3.invalid` need not be
    // resolved.
    let variables = [("HTTP_PROXY", direct.split_once("endpoint=").unwrap().1)];
    let dir = tempfile::tempdir().unwrap();
    let (mut broker, _) = serve(dir.path(), &settings, &variables);
    let is_owner = |key: &String| key.starts_with("p/") && key.contains("/owner/");
    WAIT.until("the broker owns the tier", async || {
        bucket.server.keys().iter().any(is_owner)
    })
    .await;
    broker.kill();
    assert_eq!(
        bucket.server.last_header("PutObject", "host").unwrap(),
        "tier.s3.invalid"
    );
}
