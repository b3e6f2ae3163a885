//! `kafka-acls` and `kafka-configs` manage the same rules, passwords and quotas as `headwater user`.

use std::collections::BTreeSet;

use headwater_e2e::AuthenticatedCluster;
use serde_json::{Value, json};

use crate::job::{Job, QUICK_JVM, java};

const ACLS: &str = "org.apache.kafka.tools.AclCommand";
const CONFIGS: &str = "org.apache.kafka.tools.ConfigCommand";

/// The same rules as arguments of `kafka-acls`, as a `headwater user` command, and as `kafka-acls`
/// lists them.
#[rustfmt::skip]
const RULES: [(&str, &str, &str); 6] = [
    ("--allow-principal User:NAME --operation Write --topic orders",
     "allow NAME --action write --topic orders", "TOPIC orders LITERAL WRITE ALLOW"),
    ("--allow-principal User:NAME --operation Read --group billing --resource-pattern-type prefixed",
     "allow NAME --action read --group billing*", "GROUP billing PREFIXED READ ALLOW"),
    ("--deny-principal User:NAME --operation All --topic shop.payroll",
     "deny NAME --action all --topic shop.payroll", "TOPIC shop.payroll LITERAL ALL DENY"),
    ("--allow-principal User:NAME --operation DescribeConfigs --topic *",
     "allow NAME --action describe-configs --topic *", "TOPIC * LITERAL DESCRIBE_CONFIGS ALLOW"),
    ("--allow-principal User:NAME --operation Describe --cluster",
     "allow NAME --action describe --cluster", "CLUSTER kafka-cluster LITERAL DESCRIBE ALLOW"),
    ("--allow-principal User:NAME --operation Write --transactional-id till",
     "allow NAME --action write --producer till", "TRANSACTIONAL_ID till LITERAL WRITE ALLOW"),
];

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn rules_read_back_unchanged_in_both_directions() {
    let cluster = start();
    for (acl, rule, _) in RULES {
        run(
            &cluster,
            ACLS,
            &format!("--add {}", acl.replace("NAME", "alice")),
        );
        cluster.administer(&format!("user {}", rule.replace("NAME", "bob")));
    }
    let rules = |name| describe(&cluster, name)["rules"].take();
    assert_eq!(rules("alice"), rules("bob"));
    let expected = BTreeSet::from(RULES.map(|(.., listed)| listed.to_owned()));
    assert_eq!(list_acls(&cluster, "alice"), expected);
    assert_eq!(list_acls(&cluster, "bob"), expected);

    // Each tool removes a rule of the other.
    let (acl, rule, listed) = RULES[0];
    run(
        &cluster,
        ACLS,
        &format!("--remove --force {}", acl.replace("NAME", "bob")),
    );
    cluster.administer(&format!(
        "user {}",
        rule.replace("allow NAME", "revoke alice")
    ));
    assert_eq!(rules("alice"), rules("bob"));
    let remaining = list_acls(&cluster, "alice");
    assert_eq!(Vec::from_iter(expected.difference(&remaining)), [listed]);

    cluster.administer("user allow carol --action read --topic shop/orders");
    let spelled = ["TOPIC shop.orders LITERAL READ ALLOW".to_owned()];
    assert_eq!(list_acls(&cluster, "carol"), spelled.into());
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn passwords_and_quotas_read_back_unchanged_in_both_directions() {
    let cluster = start();
    let alter = |change: &str| run(&cluster, CONFIGS, &format!("--alter --user alice {change}"));
    alter("--add-config SCRAM-SHA-512=[iterations=8192,password=honey]");
    alter("--add-config producer_byte_rate=1048576,consumer_byte_rate=2048");
    let quotas = json!({"produce-bytes": 1_048_576, "consume-bytes": 2_048});
    assert_eq!(describe(&cluster, "alice")["quotas"], quotas);
    let (ca, password) = (cluster.path("tls/ca.crt"), cluster.write("alice", "honey"));
    let line = format!("user whoami --ca-file {ca} --user alice --password-file {password}");
    let logs_in = || {
        let arguments: Vec<&str> = line.split(' ').collect();
        let output = headwater_e2e::headwater(&cluster.brokers[0].endpoint(), &arguments);
        output.status.success()
    };
    assert!(logs_in());

    cluster.create_user("bob", "milk", "");
    cluster.administer("user quota bob --produce-bytes 4096");
    cluster.administer("user quota * --consume-bytes 8192");
    let users = run(&cluster, CONFIGS, "--describe --entity-type users");
    for expected in [
        "'alice' are SCRAM-SHA-512=iterations=8192",
        "'bob' are SCRAM-SHA-256=iterations=4096, SCRAM-SHA-512=iterations=4096",
        "'bob' are producer_byte_rate=4096.0",
        "the default user-principal are consumer_byte_rate=8192.0",
    ] {
        assert!(users.contains(expected), "{expected}: {users}");
    }

    alter("--delete-config SCRAM-SHA-512");
    alter("--delete-config consumer_byte_rate");
    assert!(!logs_in());
    let quotas = json!({"produce-bytes": 1_048_576});
    assert_eq!(describe(&cluster, "alice")["quotas"], quotas);
}

fn start() -> AuthenticatedCluster {
    crate::require_installed();
    let cluster = AuthenticatedCluster::start([Vec::new()]);
    cluster.create_user("admin", "tea", "--role admin --cluster");
    let module = "org.apache.kafka.common.security.scram.ScramLoginModule";
    let properties = format!(
        "security.protocol=SASL_SSL
         ssl.truststore.type=PEM
         ssl.truststore.location={}
         sasl.mechanism=SCRAM-SHA-512
         sasl.jaas.config={module} required username=\"admin\" password=\"tea\";",
        cluster.path("tls/ca.crt")
    );
    cluster.write("admin.properties", &properties);
    cluster
}

fn run(cluster: &AuthenticatedCluster, class: &str, arguments: &str) -> String {
    let (bootstrap, properties) = (&cluster.bootstrap, cluster.path("admin.properties"));
    let line =
        format!("{class} --bootstrap-server {bootstrap} --command-config {properties} {arguments}");
    Job::start(&mut java(QUICK_JVM, &line), "").finish()
}

fn describe(cluster: &AuthenticatedCluster, name: &str) -> Value {
    let output = cluster.administer(&format!("user describe {name} --output json"));
    serde_json::from_str(&output).unwrap()
}

/// Returns the resource type, name, pattern type, operation and permission of a user's ACLs.
fn list_acls(cluster: &AuthenticatedCluster, name: &str) -> BTreeSet<String> {
    let output = run(cluster, ACLS, &format!("--list --principal User:{name}"));
    let (mut acls, mut resource) = (BTreeSet::new(), String::new());
    for line in output.lines() {
        let fields = line.split(['(', ',', ')']);
        let values: Vec<&str> = fields
            .filter_map(|it| Some(it.split_once('=')?.1))
            .collect();
        match values[..] {
            [_, _, _] => resource = values.join(" "),
            [_, "*", operation, permission] => {
                acls.insert(format!("{resource} {operation} {permission}"));
            }
            _ => assert!(values.is_empty(), "{line}"),
        }
    }
    acls
}
