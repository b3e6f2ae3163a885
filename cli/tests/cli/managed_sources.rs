//! Migrations from imitations of managed services. No real service is used.

mod logins;
mod proxy;

use std::fs;
use std::sync::Arc;

use headwater_kafka::ApiKey::{self, *};
use headwater_test_support::cli::{Pair, Run, program, run_to_completion};
use headwater_test_support::schema_registry::MockRegistry;
use headwater_wait::{Wait, observe};
use serde_json::json;

use self::logins::{Iam, OAuth, SECRET, SESSION_TOKEN};
use self::proxy::{Product, STAND_IN, Servers};

const NO_LIMIT: &str = "9223372036854775807";
const IAM: &str = "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\n\
                   ssl.ca.location=ca.crt\nsasl.aws.region=eu-west-1\n";
/// Requests that a serverless or shared cluster may lack.
const OPERATORS_REQUESTS: &[ApiKey] = &[
    DescribeLogDirs,
    DescribeProducers,
    DescribeClientQuotas,
    DescribeUserScramCredentials,
];

/// A standby whose source `kafka` is its primary behind a proxy.
struct Migration {
    pair: Pair,
    servers: Servers,
    address: String,
}

impl Migration {
    fn start(product: Product) -> Migration {
        let pair = Pair::start();
        let servers = Servers::new();
        let address = servers.proxy(product, pair.primary.kafka_endpoint());
        fs::write(pair.standby.dir().join("sources/ca.crt"), &servers.ca).unwrap();
        let migration = Migration {
            pair,
            servers,
            address,
        };
        migration.configure("");
        migration
    }

    fn file(&self) -> std::path::PathBuf {
        self.pair.standby.dir().join("sources/kafka.properties")
    }

    /// Replaces the file in one step, because the standby may be reading it.
    fn configure(&self, lines: &str) {
        let draft = self.file().with_extension("new");
        fs::write(
            &draft,
            format!("bootstrap.servers={}\n{lines}", self.address),
        )
        .unwrap();
        fs::rename(draft, self.file()).unwrap();
    }

    /// Runs `migrate check`. It sees no AWS credentials but those in `environment`.
    fn check(&self, environment: &[(&str, &str)]) -> Run {
        let mut command = program();
        command.env_clear().env("HOME", self.pair.standby.dir());
        command.env("AWS_EC2_METADATA_DISABLED", "true");
        command.envs(environment.iter().copied());
        command.args(["migrate", "check", "--source-config"]);
        let run = run_to_completion(command.arg(self.file()));
        assert!(!(run.stdout.clone() + &run.stderr).contains(SECRET));
        run
    }

    fn copy(&self) {
        let sh = &self.pair.sh;
        sh.out("headwater mirror create kafka && headwater mirror describe kafka --wait");
    }

    /// Promotes after one more record, and checks the records and the group's offset.
    fn promote(&self) {
        let sh = &self.pair.sh;
        sh.out("echo last | headwater produce orders -p 1 --context primary");
        Wait::seconds(60)
            .every_ms(200)
            .until_blocking("the last record is copied", || {
                let printed = sh.out("headwater consume orders -p 1 --from 99");
                observe(printed, |it| it == "99\nlast\n")
            });
        sh.out("headwater mirror promote kafka --yes");
        assert_eq!(
            sh.out("headwater consume orders -g billing --max 1"),
            "40\n"
        );
        sh.out("echo new | headwater produce orders");
    }
}

#[track_caller]
fn assert_reports(run: Run, code: i32, part: &str) {
    let text = run.exits(code).stdout;
    let words = Vec::from_iter(text.split_whitespace()).join(" ");
    assert!(words.contains(part), "no `{part}` in: {text}");
}

/// The versions follow Redpanda's of June 2025 (platformatic/kafka#51). The settings are among those
/// of its `config_response_utils.cc`.
#[test]
fn redpandas_defaults_and_versions_allow_a_migration() {
    let migration = Migration::start(Product {
        versions: &[
            (Fetch, 4, 11),
            (ListOffsets, 0, 4),
            (Metadata, 0, 7),
            (OffsetFetch, 1, 7),
            (FindCoordinator, 0, 3),
            (DescribeGroups, 0, 5),
            (ListGroups, 0, 4),
            (DescribeAcls, 0, 1),
        ],
        missing: &[
            ConsumerGroupDescribe,
            ShareGroupDescribe,
            DescribeShareGroupOffsets,
        ],
        settings: &[
            ("cleanup.policy", "delete"),
            ("compression.type", "producer"),
            ("delete.retention.ms", "-1"),
            ("max.compaction.lag.ms", "9223372036854"),
            ("max.message.bytes", "1048576"),
            ("message.timestamp.type", "CreateTime"),
            ("min.cleanable.dirty.ratio", "0.2"),
            ("min.compaction.lag.ms", "0"),
            ("redpanda.remote.write", "false"),
            ("retention.bytes", "-1"),
            ("retention.local.target.ms", "86400000"),
            ("retention.ms", "604800000"),
        ],
        ..Product::default()
    });
    assert_reports(migration.check(&[]), 0, "0 blockers");
    migration.copy();
    migration.promote();
}

/// The settings are those that the MSK developer guide lists for serverless clusters.
#[test]
fn msk_is_migrated_with_rotating_keys_and_without_its_canary() {
    let iam = Arc::new(Iam::default());
    let migration = Migration::start(Product {
        missing: OPERATORS_REQUESTS,
        settings: &[
            ("cleanup.policy", "delete"),
            ("compression.type", "producer"),
            ("max.message.bytes", "1048588"),
            ("message.timestamp.difference.max.ms", NO_LIMIT),
            ("message.timestamp.type", "CreateTime"),
            ("retention.bytes", "268435456000"),
            ("retention.ms", "604800000"),
        ],
        login: Some(iam.clone()),
        ..Product::default()
    });
    let sh = &migration.pair.sh;
    sh.out(&format!(
        "headwater topic create {STAND_IN} --context primary"
    ));
    let use_key = |id: &str, secret: &str| {
        let keys = format!("sasl.aws.access.key.id={id}\nsasl.aws.secret.access.key={secret}");
        migration.configure(&format!("{IAM}{keys}"));
    };
    use_key("FIRST", "hunter22");
    assert_reports(migration.check(&[]), 1, "kafka-cluster:Connect");
    use_key("FIRST", SECRET);
    assert_reports(
        migration.check(&[]),
        0,
        "mskIam: region: \"eu-west-1\" credentialsSecret",
    );
    migration.copy();
    assert!(!sh.out("headwater topic list").contains("canary"));

    use_key("SECOND", SECRET);
    Wait::seconds(60).until_blocking("the new key is used", || {
        observe(iam.used_keys.lock().unwrap().clone(), |it| {
            it.contains("SECOND")
        })
    });
    *iam.revoked_key.lock().unwrap() = "FIRST";
    let advice = sh.run("headwater mirror promote kafka --dry-run").stderr;
    assert!(advice.contains("kafka-cluster:WriteData"), "{advice}");
    assert!(
        advice.contains("/orders\"]") && !advice.contains("canary"),
        "{advice}"
    );
    migration.promote();
}

#[test]
fn the_identity_of_the_process_signs_only_for_trusted_hosts() {
    let iam = Arc::new(Iam::default());
    let migration = Migration::start(Product {
        login: Some(iam.clone()),
        ..Product::default()
    });
    let credentials = json!({
        "AccessKeyId": "ASIAPOD", "SecretAccessKey": SECRET, "Token": SESSION_TOKEN,
        "Expiration": "2100-01-01T00:00:00Z",
    });
    let agent = MockRegistry::start(vec![("/role".into(), credentials.to_string())]);
    let url = format!("http://{}/role", agent.address);
    let pod = [("AWS_CONTAINER_CREDENTIALS_FULL_URI", url.as_str())];
    migration.configure(IAM);
    assert_reports(migration.check(&pod), 1, "is not a host of Amazon MSK");
    assert_eq!(agent.requests().len(), 0);

    let trusting = format!("{IAM}sasl.aws.trusted.hosts=127.0.0.1\n");
    migration.configure(&trusting);
    assert_reports(migration.check(&pod), 0, "useBrokerIdentity: true");
    assert_eq!(agent.requests().len(), 1);

    let profiles = migration.file().with_extension("ini");
    let profile = format!("[shop]\naws_access_key_id=SHOP\naws_secret_access_key={SECRET}\n");
    fs::write(&profiles, profile).unwrap();
    migration.configure(&format!(
        "{trusting}sasl.jaas.config=M required awsProfileName=shop;"
    ));
    let file = ("AWS_SHARED_CREDENTIALS_FILE", profiles.to_str().unwrap());
    migration.check(&[pod[0], file]).exits(0);
    let used_keys = iam.used_keys.lock().unwrap();
    assert_eq!(Vec::from_iter(used_keys.iter()), ["ASIAPOD", "SHOP"]);
}

#[test]
fn confluent_cloud_is_migrated_with_expiring_tokens() {
    let oauth = Arc::new(OAuth::default());
    let migration = Migration::start(Product {
        missing: OPERATORS_REQUESTS,
        login: Some(oauth.clone()),
        ..Product::default()
    });
    let issuer = oauth.clone();
    let issuer = migration
        .servers
        .listen(true, move |client, _| issuer.clone().issue(client));
    let log_in = |secret: &str, pool: &str| {
        migration.configure(&format!(
            "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nssl.ca.location=ca.crt\n\
             https.ca.location=ca.crt\nsasl.oauthbearer.token.endpoint.url=https://{issuer}/token\n\
             sasl.jaas.config=M required clientId='mirror' clientSecret='{secret}' scope='kafka' \
             extension_logicalCluster='lkc-1' extension_identityPoolId='{pool}';"
        ));
        migration.check(&[])
    };
    assert_reports(log_in("hunter22", "pool-1"), 1, "401 and invalid_client");
    assert_reports(log_in(SECRET, "pool-2"), 1, "the login failed");
    assert_reports(log_in(SECRET, "pool-1"), 0, "oauth: tokenUrl");
    migration.copy();
    oauth.used_tokens.lock().unwrap().clear();
    migration.promote();
    assert!(oauth.used_tokens.lock().unwrap().len() > 1);
}

#[test]
fn event_hubs_is_named_as_unsupported() {
    let migration = Migration::start(Product {
        versions: &[(Fetch, 4, 6)],
        ..Product::default()
    });
    assert_reports(
        migration.check(&[]),
        1,
        "Event Hubs, which is not supported",
    );
    let create = "headwater mirror create kafka";
    migration.pair.sh.says(create, 5, "Event Hubs");
}

/// No public CA signs for loopback, so this shows only that the certificate is compared with some.
#[test]
fn a_machine_without_roots_still_verifies_certificates() {
    let migration = Migration::start(Product {
        login: Some(Arc::new(Iam::default())),
        ..Product::default()
    });
    migration.configure("security.protocol=SSL");
    let empty = tempfile::tempdir().unwrap();
    let no_roots = [("SSL_CERT_DIR", empty.path().to_str().unwrap())];
    assert_reports(migration.check(&no_roots), 1, "not signed by a trusted CA");
}
