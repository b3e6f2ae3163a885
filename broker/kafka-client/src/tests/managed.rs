//! Temporary credentials, and the request versions of other products.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use headwater_kafka::{ApiKey, ErrorCode, Request, Response};
use headwater_mirror::source::{Position, Source as _};
use parking_lot::Mutex;

use super::assert_fails;
use super::cluster::{Cluster, Exchange, PASSWORD, fetch_request, partition};
use crate::{
    AwsCredentials, CredentialProvider, Credentials, KafkaSource, Login, SourceConfig,
    TokenRequest, TokenResponse,
};

const OAUTH: &str = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n\
                     sasl.oauthbearer.token.endpoint.url=https://issuer.test/token\n\
                     sasl.oauthbearer.client.id=mirror\nsasl.oauthbearer.client.secret=hunter2\n";
const IAM: &str = "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\n";

/// Responds with `status` and `body`, in which `#` becomes the number of the request.
struct Issuer {
    status: u16,
    body: &'static str,
    requests: Mutex<Vec<String>>,
}

#[async_trait]
impl CredentialProvider for Issuer {
    async fn request_token(&self, request: TokenRequest<'_>) -> Result<TokenResponse, String> {
        let mut requests = self.requests.lock();
        requests.push(format!("{} {}", request.authorization, request.form));
        Ok(TokenResponse {
            status: self.status,
            body: self.body.replace('#', &requests.len().to_string()).into(),
        })
    }

    async fn aws_credentials(&self, _: Option<&str>) -> Result<AwsCredentials, String> {
        panic!("no test has an AWS identity");
    }
}

fn with_issuer(source: KafkaSource, status: u16, body: &'static str) -> (KafkaSource, Arc<Issuer>) {
    let issuer = Arc::new(Issuer {
        status,
        body,
        requests: Mutex::default(),
    });
    let credentials = Credentials::with_provider(issuer.clone());
    (source.with_credentials(Arc::new(credentials)), issuer)
}

/// A script that ends each session at once, and challenges every message but the `accepted` one.
fn accepting(accepted: impl Fn(&str) -> bool + Send) -> impl FnMut(&mut Exchange) + Send {
    move |it| {
        if let (Request::SaslAuthenticate(request), Response::SaslAuthenticate(response)) =
            (&it.request, &mut it.response)
        {
            response.error_code = 0;
            response.session_lifetime_ms = 1;
            if !accepted(str::from_utf8(&request.auth_bytes).unwrap()) {
                response.auth_bytes = PASSWORD.into();
            }
        }
    }
}

fn parse(lines: &str) -> Result<Login, String> {
    let text = format!("bootstrap.servers=a:1\n{lines}");
    SourceConfig::parse(text.as_bytes(), Path::new("")).map(|it| it.login.unwrap())
}

#[tokio::test]
async fn connections_share_a_token_until_it_ages_or_the_file_changes() {
    for (body, is_shared) in [
        (r#"{"access_token": "t", "expires_in": 3600}"#, true),
        (r#"{"access_token": "t", "expires_in": "0"}"#, false),
        (
            r#"{"access_token": "t", "expires_in": 18446744073709551615}"#,
            true,
        ),
    ] {
        let (cluster, source) = Cluster::start().await;
        let (source, issuer) = with_issuer(source, 200, body);
        cluster.configure(&format!("{OAUTH}sasl.oauthbearer.extensions=b=2, a=1"));
        cluster.script(accepting(|it| {
            it == "n,,\x01auth=Bearer t\x01a=1\x01b=2\x01\x01"
        }));
        source.fetch(0, fetch_request(&[0])).await.unwrap();
        assert_eq!(issuer.requests.lock().len() == 1, is_shared);

        cluster.configure(&format!("{OAUTH}sasl.oauthbearer.scope=a b&c"));
        assert_fails(source.metadata().await, "sasl.oauthbearer.extensions");
        let expected = "Basic bWlycm9yOmh1bnRlcjI= grant_type=client_credentials&scope=a+b%26c";
        assert_eq!(issuer.requests.lock().last().unwrap(), expected);
    }
}

#[tokio::test]
async fn a_rejected_token_is_replaced_long_before_it_expires() {
    let (cluster, source) = Cluster::start().await;
    let body = r#"{"access_token": "t#", "expires_in": 3600}"#;
    let (source, issuer) = with_issuer(source, 200, body);
    cluster.configure(OAUTH);
    cluster.script(accepting(|it| !it.contains("Bearer t1\x01")));
    assert_fails(source.metadata().await, "the login failed");
    let retries = async {
        while source.metadata().await.is_err() {
            tokio::task::yield_now().await;
        }
    };
    let limit = Duration::from_secs(60);
    tokio::time::timeout(limit, retries).await.unwrap();
    assert_eq!(issuer.requests.lock().len(), 2);
}

#[tokio::test]
async fn an_issuers_errors_have_a_remedy_and_no_secret() {
    for (status, body, remedy) in [
        (
            401,
            r#"{"error": "invalid_client", "error_description": "hunter2"}"#,
            "invalid_client",
        ),
        (
            400,
            r#"{"error": "hunter2"}"#,
            "status 400; check the client's",
        ),
        (302, "hunter2", "token.endpoint.url"),
        (
            200,
            r#"{"access_token": "hunter2\u0001a=b"}"#,
            "no valid access_token",
        ),
    ] {
        let (cluster, source) = Cluster::start().await;
        cluster.configure(OAUTH);
        assert_fails(source.metadata().await, "lacks the feature `clouds`");
        let (source, _) = with_issuer(source, status, body);
        assert_fails(source.metadata().await, remedy);
    }
}

#[test]
fn the_keys_of_java_and_strimzi_work_too() {
    let head = "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n";
    for lines in [
        "sasl.oauthbearer.token.endpoint.url=https://a/t\nsasl.jaas.config=M required clientId='i' \
         clientSecret='s' scope='k' extension_logicalCluster='lkc-1';",
        "sasl.jaas.config=M required oauth.token.endpoint.uri=\"https://a/t\" oauth.client.id=i \
         oauth.client.secret=s oauth.scope=k extension_logicalCluster=lkc-1;",
    ] {
        let Ok(Login::OAuth(login)) = parse(&format!("{head}{lines}")) else {
            panic!("{lines}");
        };
        assert_eq!([login.client_id, login.client_secret], ["i", "s"]);
        assert_eq!(login.scope.as_deref(), Some("k"));
        assert_eq!(login.extensions["logicalCluster"], "lkc-1");
    }
    let handler = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";
    let login = parse(&format!(
        "{head}sasl.login.callback.handler.class={handler}"
    ));
    assert_eq!(login.unwrap().mechanism(), "AWS_MSK_IAM");
}

#[test]
fn unsafe_and_incomplete_logins_are_rejected() {
    for (head, line, remedy) in [
        (
            OAUTH,
            "sasl.oauthbearer.token.endpoint.url=http://issuer.test",
            "https://",
        ),
        (
            OAUTH,
            "sasl.oauthbearer.token.endpoint.url=file:///token",
            "https://",
        ),
        (
            OAUTH,
            "sasl.oauthbearer.token.endpoint.url=https://a:hunter2@b",
            "user name",
        ),
        (
            OAUTH,
            "sasl.oauthbearer.client.secret=",
            "set sasl.oauthbearer.client.secret",
        ),
        (
            OAUTH,
            "sasl.oauthbearer.extensions=auth=hunter2",
            "NAME=VALUE",
        ),
        (
            OAUTH,
            r"sasl.oauthbearer.extensions=a=b\u0001c=hunter2",
            "NAME=VALUE",
        ),
        (IAM, "sasl.aws.secret.access.key=hunter2", "set both"),
        (
            IAM,
            "sasl.aws.access.key.id=\nsasl.aws.secret.access.key=",
            "set both",
        ),
        (IAM, "sasl.aws.region=hunter2", "such as eu-west-1"),
        (
            IAM,
            "sasl.jaas.config=M required awsRoleArn=\"arn\";",
            "with that role",
        ),
    ] {
        assert_fails(parse(&format!("{head}{line}")), remedy);
    }
}

#[test]
fn the_identity_of_the_process_goes_only_to_msk_and_listed_hosts() {
    let region_at = |lines: &str, host| match parse(&format!("{IAM}{lines}")) {
        Ok(Login::MskIam(login)) => login.region_at(host),
        _ => panic!("{lines}"),
    };
    for (host, region) in [
        (
            "b-1.shop.a1b2c3.c2.kafka.eu-west-1.amazonaws.com",
            "eu-west-1",
        ),
        (
            "boot-a1.c1.kafka-serverless.us-gov-west-1.amazonaws.com",
            "us-gov-west-1",
        ),
        (
            "B-1.shop.a1.c2.kafka.cn-north-1.amazonaws.com.cn",
            "cn-north-1",
        ),
    ] {
        assert_eq!(region_at("", host).unwrap(), region);
    }
    let listed = "sasl.aws.region=eu-west-1\nsasl.aws.trusted.hosts=a.test, Kafka.test";
    assert_eq!(region_at(listed, "kafka.test").unwrap(), "eu-west-1");
    for host in [
        "other.kafka.test",
        "b-1.kafka.eu-west-1.amazonaws.com.test",
        "bucket.kafka.s3-eu-west-1.amazonaws.com",
        "shop.elb.eu-west-1.amazonaws.com",
    ] {
        assert_fails(region_at(listed, host), "is not a host of Amazon MSK");
    }
    let keys = "sasl.aws.access.key.id=a\nsasl.aws.secret.access.key=hunter2";
    assert_fails(region_at(keys, "kafka.test"), "set sasl.aws.region");
}

fn offer(exchange: &mut Exchange, api: ApiKey, min: i16, max: i16) {
    if let Response::ApiVersions(response) = &mut exchange.response {
        let mut offers = response.api_keys.iter_mut();
        let offer = offers.find(|it| it.api_key == api as i16).unwrap();
        offer.min_version = min;
        offer.max_version = max;
    }
}

#[tokio::test]
async fn an_end_from_version_4_is_raised_to_that_of_a_fetch() {
    let (cluster, source) = Cluster::start().await;
    cluster.script(|it| {
        offer(it, ApiKey::ListOffsets, 0, 4);
        if let Response::ListOffsets(response) = &mut it.response {
            for entry in &mut response.topics[0].partitions {
                entry.offset = 10;
                if entry.partition_index == 1 {
                    entry.error_code = ErrorCode::NotLeaderOrFollower.into();
                }
            }
        }
    });
    // A fetch omits partition 7, and fails for partition 8.
    let partitions = [1, 7, 0, 8].map(partition);
    for (position, expected) in [
        (Position::HighWatermark, [None, None, Some(30), None]),
        (Position::LastStableOffset, [None, None, Some(20), None]),
        (Position::LogStart, [None, Some(10), Some(10), Some(10)]),
    ] {
        let ends = source.list_offsets(0, &partitions, position).await.unwrap();
        let ends = ends.into_iter().map(|it| it.ok().map(|it| it.to_i64()));
        assert_eq!(Vec::from_iter(ends), expected);
    }
}

#[tokio::test]
async fn only_an_old_kafka_is_told_to_upgrade() {
    for (min, max, remedy) in [
        (0, 6, "upgrade it"),
        (4, 6, "Event Hubs"),
        (4, 10, "not Apache Kafka"),
    ] {
        let (cluster, source) = Cluster::start().await;
        cluster.script(move |it| offer(it, ApiKey::Fetch, min, max));
        assert_fails(source.metadata().await, remedy);
    }
}
