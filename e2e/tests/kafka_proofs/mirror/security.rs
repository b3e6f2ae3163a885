//! A source with TLS, SCRAM and ACLs, whose user has only the documented permissions.

use headwater_e2e::{ApacheKafka, AuthenticatedCluster, free_port, headwater_with_home};
use headwater_wait::observe;

use super::{Sources, WAIT, start_kafka};
use crate::job::{create_topics, kcat, lines, start_kafka_tool, try_kcat};

const PASSWORD: &str = "correct-horse-battery";
const TOPICS: [&str; 3] = ["shop-orders", "shop-payroll", "audit"];
const DENY_PAYROLL: &str = "--deny-principal User:alice --operation Read --topic shop-payroll";
const ACLS: [&str; 6] = [
    "--allow-principal User:mirror --operation Read --operation DescribeConfigs --topic *",
    "--allow-principal User:mirror --operation Describe --group * --cluster",
    "--allow-principal User:alice --operation Read --topic shop- --group shop- --resource-pattern-type prefixed",
    "--allow-principal User:alice --operation Read --topic audit --allow-host 192.0.2.1",
    "--allow-principal User:alice --operation Alter --cluster",
    DENY_PAYROLL,
];

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn a_user_with_the_least_permissions_copies_records_offsets_and_acls() {
    let old = &format!("127.0.0.1:{}", free_port());
    let sources = Sources::new(old);
    let cluster = AuthenticatedCluster::start([vec![sources.setting()]]);
    let kafka = start_source(&cluster, old);
    let new = &cluster.bootstrap;
    let login = |mechanism: &str, user: &str, password: &str| {
        format!(
            "security.protocol=SASL_SSL\nsasl.mechanism={mechanism}\nsasl.username={user}\n\
             sasl.password={password}\nssl.ca.location={}\n",
            cluster.path("tls/ca.crt")
        )
    };
    // Use PLAIN, because Kafka 4 rejects the SCRAM login of a kcat with an older librdkafka.
    let [alice, bob] =
        ["alice", "bob"].map(|user| cluster.write(user, &login("PLAIN", user, PASSWORD)));
    let readable = |bootstrap: &str, file: &str| {
        TOPICS.map(|topic| {
            try_kcat(bootstrap, &format!("-F {file} -m 60 -C -e -t {topic}")) == Some(lines(0..100))
        })
    };
    let consume = |bootstrap: &str, file: &str| {
        kcat(
            bootstrap,
            &format!(
                "-F {file} -m 60 -X auto.offset.reset=earliest -c 50 -G shop-billing shop-orders"
            ),
            "",
        )
    };
    assert_eq!(readable(old, &alice), [true, false, false]);
    assert_eq!(consume(old, &alice), lines(0..50));

    let set_password = |password| {
        sources.write(&format!(
            "bootstrap.servers={old}\n{}",
            login("SCRAM-SHA-512", "mirror", password)
        ))
    };
    let wait_for_status = |text: &str| {
        WAIT.until_blocking(text, || {
            observe(cluster.administer("mirror describe old"), |it| {
                it.contains(text)
            })
        })
    };
    set_password("outdated-password");
    cluster.create_user("bob", PASSWORD, "");
    let create = "mirror create old --copy-acls --principal User:alice=bob";
    let created = cluster.run_on(&cluster.brokers[0], create);
    let error = String::from_utf8_lossy(&created.stderr);
    assert!(error.contains("the login failed"), "{created:?}");
    assert!(!error.contains("outdated-password"));

    set_password(PASSWORD);
    let check = headwater_with_home(
        sources.0.path(),
        &["migrate", "check", "--source-config", &sources.file()],
    );
    assert!(check.status.success(), "{check:?}");
    wait_for_status("User:alice (allow read on topic audit)");
    cluster.administer("mirror describe old --wait");
    cluster.administer("mirror verify old");
    assert_eq!(readable(new, &bob), [true, false, false]);
    assert!(!cluster.administer("user describe bob").contains("alter"));

    start_kafka_tool(
        &kafka.bootstrap(),
        &format!("AclCommand --remove --force {DENY_PAYROLL}"),
    )
    .finish();
    WAIT.until_blocking("the deny rule is removed", || {
        observe(cluster.administer("user describe bob"), |it| {
            !it.contains("shop-payroll")
        })
    });
    cluster.administer("mirror promote old --yes");
    wait_for_status("changes of ACLs, because a topic is promoted");
    cluster.administer("mirror delete old --yes");
    assert_eq!(readable(new, &bob), [true, true, false]);
    assert_eq!(consume(new, &bob), lines(50..100));
    assert!(!cluster.brokers[0].log().contains(PASSWORD));
}

/// Starts a Kafka with two listeners. Users log in at `address`, and the test administers Kafka
/// through a plaintext listener.
fn start_source(cluster: &AuthenticatedCluster, address: &str) -> ApacheKafka {
    let pem =
        ["tls/tls.key", "tls/tls.crt"].map(|it| std::fs::read_to_string(cluster.path(it)).unwrap());
    let key_store = cluster.write("kafka.pem", &pem.concat());
    let kafka = start_kafka("apache", 1, |listeners| {
        format!(
            "listeners={listeners},SASL_SSL://{address}
             listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL
             ssl.keystore.type=PEM
             ssl.keystore.location={key_store}
             sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
             listener.name.sasl_ssl.plain.sasl.jaas.config=\
             org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"{PASSWORD}\";
             listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=\
             org.apache.kafka.common.security.scram.ScramLoginModule required;
             # The mirror outlasts several sessions.
             connections.max.reauth.ms=20000
             authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
             super.users=User:ANONYMOUS"
        )
    });
    let plain = &kafka.bootstrap();
    let user = format!("--user mirror --add-config SCRAM-SHA-512=[password={PASSWORD}]");
    start_kafka_tool(plain, &format!("ConfigCommand --alter {user}")).finish();
    for acl in ACLS {
        start_kafka_tool(plain, &format!("AclCommand --add {acl}")).finish();
    }
    create_topics(plain, &TOPICS.join("\n"));
    for topic in TOPICS {
        kcat(plain, &format!("-P -t {topic}"), &lines(0..100));
    }
    kafka
}
