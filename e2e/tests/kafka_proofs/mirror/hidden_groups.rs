//! Kafka omits the groups that a login may not see, and reports no error.

use headwater_e2e::{Broker, BrokerOptions, free_port, headwater, headwater_with_home};
use headwater_wait::observe;

use super::{Sources, WAIT, start_kafka};
use crate::job::{create_topics, kcat, lines, properties, start_kafka_tool};

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn hidden_groups_block_a_promotion_until_they_are_named_or_all_are_listed() {
    let address = format!("127.0.0.1:{}", free_port());
    let kafka = start_kafka("apache", 1, |listeners| {
        format!(
            "listeners={listeners},SASL_PLAINTEXT://{address}
             listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
             sasl.enabled.mechanisms=PLAIN
             listener.name.sasl_plaintext.plain.sasl.jaas.config=\
             org.apache.kafka.common.security.plain.PlainLoginModule required user_mirror=\"secret\";
             authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
             super.users=User:ANONYMOUS"
        )
    });
    let old = &kafka.bootstrap();
    let allow = |rule: &str| {
        let command = format!("AclCommand --add --allow-principal User:mirror {rule}");
        start_kafka_tool(old, &command).finish();
    };
    allow("--operation Read --operation DescribeConfigs --topic *");
    create_topics(old, "orders");
    kcat(old, "-P -t orders", &lines(0..100));
    let consume = "-m 60 -X auto.offset.reset=earliest -c 40 -G ledger orders";
    kcat(old, consume, "");

    let sources = Sources::new(old);
    let login = format!(
        "bootstrap.servers={address}\nsecurity.protocol=SASL_PLAINTEXT\n\
         sasl.mechanism=PLAIN\nsasl.username=mirror\nsasl.password=secret\n"
    );
    sources.write(&login);
    let directory = tempfile::tempdir().unwrap();
    let file = properties(directory.path(), &login);
    let passes_check = |groups: &str| {
        let file = file.to_str().unwrap();
        let arguments = ["migrate", "check", "--source-config", file, groups];
        let output = headwater_with_home(directory.path(), &arguments);
        output.status.success()
    };
    let new = Broker::start_with(BrokerOptions {
        settings: vec![sources.setting()],
        ..BrokerOptions::default()
    });
    new.run("mirror create old");
    WAIT.until_blocking("the topic is copied", || {
        observe(new.run("mirror describe old"), |it| {
            it.contains("mirroring")
        })
    });
    let assert_blocked = |part: &str| {
        let output = headwater(&new.endpoint(), &["mirror", "promote", "old", "--dry-run"]);
        let text = format!("{output:?}");
        assert!(!output.status.success() && text.contains(part), "{text}");
    };
    assert_blocked("Describe on the cluster");

    // Kafka now lists the group, but still denies its offsets.
    allow("--operation Describe --cluster");
    assert_blocked("group ledger cannot be read");
    assert!(!passes_check("--groups=*"));
    allow("--operation Describe --group ledger");
    new.run("mirror promote old --dry-run");
    assert!(passes_check("--groups=*"));

    let deny = |action: &str, operation: &str| {
        let rule = format!("--deny-principal User:mirror --operation {operation} --topic orders");
        start_kafka_tool(old, &format!("AclCommand {action} {rule}")).finish();
    };
    deny("--add", "DescribeConfigs");
    assert_blocked("denied DescribeConfigs");
    deny("--remove --force", "DescribeConfigs");
    deny("--add", "Describe");
    let wait = ["mirror", "describe", "old", "--wait", "--timeout", "5s"];
    assert_eq!(headwater(&new.endpoint(), &wait).status.code(), Some(1));
    deny("--remove --force", "Describe");

    let revoke = "--remove --force --allow-principal User:mirror --operation Describe --cluster";
    start_kafka_tool(old, &format!("AclCommand {revoke}")).finish();
    assert!(!passes_check("--groups=ledger,other"));
    assert!(passes_check("--groups=ledger"));
    new.run("mirror edit old --groups ledger,other");
    assert_blocked("group other cannot be read");
    new.run("mirror edit old --groups ledger");
    new.run("mirror promote old --yes");
    let lag = new.run("group lag ledger -o json");
    assert!(lag.contains("\"committed_offset\": 40"), "{lag}");
}
