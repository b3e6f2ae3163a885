//! Groups that commit on both sides of a mirror, and groups that its login cannot see.

use headwater_e2e::{AuthenticatedCluster, Broker, BrokerOptions, free_port, headwater};
use headwater_wait::observe;
use tempfile::TempDir;

use crate::fixture::{WAIT, json, remedies, restart};

/// Two brokers with the topic `t`. Each knows the other as a source: `old` or `new`.
struct Pair {
    old: Broker,
    new: Broker,
    _sources: TempDir,
}

fn start_pair() -> Pair {
    let sources = tempfile::tempdir().unwrap();
    let [old, new] = ["old", "new"].map(|name| {
        let kafka = format!("127.0.0.1:{}", free_port());
        let file = sources.path().join(format!("{name}.properties"));
        std::fs::write(file, format!("bootstrap.servers={kafka}\n")).unwrap();
        start(&sources, &kafka)
    });
    let records = sources.path().join("records");
    std::fs::write(&records, "record\n".repeat(100)).unwrap();
    old.run("topic create t --partitions 1");
    old.run(&format!("produce t --file {}", records.display()));
    Pair {
        old,
        new,
        _sources: sources,
    }
}

fn start(sources: &TempDir, kafka: &str) -> Broker {
    Broker::start_with(BrokerOptions {
        settings: vec![
            format!("listen.kafka={kafka}"),
            format!("mirror.sources_dir={}", sources.path().display()),
        ],
        ..BrokerOptions::default()
    })
}

fn commit(broker: &Broker, group: &str, offset: u64) {
    broker.run(&format!("group reset {group} -t t --to {offset} --yes"));
}

/// Runs a command that may fail, and returns its success and both of its outputs.
fn attempt(broker: &Broker, line: &str) -> (bool, String) {
    let output = headwater(&broker.endpoint(), &Vec::from_iter(line.split(' ')));
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    // A long message is wrapped.
    let words = Vec::from_iter(text.split_whitespace());
    (output.status.success(), words.join(" "))
}

#[track_caller]
fn blockers(broker: &Broker, mirror: &str) -> String {
    let (is_promoted, text) = attempt(broker, &format!("mirror promote {mirror} --yes"));
    assert!(!is_promoted, "{text}");
    text
}

/// Runs the command of a message that starts with `headwater {start}`.
#[track_caller]
fn run_printed(broker: &Broker, message: &str, start: &str) {
    let commands = message.split('`');
    let mut commands = commands.filter_map(|it| it.strip_prefix("headwater "));
    let command = commands.find(|it| it.starts_with(start));
    broker.run(command.unwrap_or_else(|| panic!("no `{start}` in: {message}")));
}

fn offset(broker: &Broker, group: &str) -> Option<u64> {
    let line = ["group", "lag", group, "-o", "json"];
    let output = headwater(&broker.endpoint(), &line).stdout;
    let lag: serde_json::Value = serde_json::from_slice(&output).ok()?;
    lag["partitions"][0]["committed_offset"].as_u64()
}

#[track_caller]
fn await_offset(broker: &Broker, group: &str, expected: u64) {
    WAIT.until_blocking(&format!("group {group} is at {expected}"), || {
        observe(offset(broker, group), |it| *it == Some(expected))
    });
}

#[test]
#[ignore = "needs two broker processes, and is slow"]
fn a_conflict_blocks_with_both_offsets_until_either_side_is_chosen() {
    let Pair { old, new, .. } = &mut start_pair();
    let groups = ["returned", "stays", "moved"];
    for group in groups {
        commit(old, group, 5);
    }
    new.run("mirror create old");
    for group in groups {
        await_offset(new, group, 5);
        commit(new, group, 10);
    }
    commit(old, "returned", 90);
    commit(old, "stays", 7);
    restart(new);

    let text = blockers(new, "old");
    let conflict = "group returned has committed on both sides (t/0: 10 here, 90 at the source)";
    assert!(text.contains(conflict), "{text}");
    assert!(!text.contains("group moved"), "{text}");
    let remedies = remedies(new);
    let finding = remedies.printed("MIRROR_GROUP_CONFLICT", "mirror describe");
    assert!(finding.run(0).contains("90 at the source"));
    let problems = json(new, "mirror list")["mirrors"][0]["problems"].to_string();
    assert!(problems.contains(conflict), "{problems}");

    run_printed(new, &text, "group reset default/returned");
    run_printed(new, &text, "mirror edit old --exclude-groups=stays");
    finding.wait_until_cleared();
    let (is_promoted, text) = attempt(new, "mirror promote old --yes");
    assert!(is_promoted && !text.contains("group moved"), "{text}");
    assert_eq!(groups.map(|it| offset(new, it)), [90, 10, 10].map(Some));
}

#[test]
#[ignore = "needs two broker processes, and is slow"]
fn a_group_that_is_rewound_on_the_standby_skips_nothing_after_the_switch_back() {
    let Pair { old, new, .. } = &start_pair();
    commit(old, "billing", 100);
    new.run("mirror create old");
    await_offset(new, "billing", 100);
    old.run("topic edit t --read-only");
    new.run("mirror promote old --yes");
    commit(new, "billing", 20);
    new.run("mirror delete old --yes");

    old.run("mirror create new");
    old.run("mirror describe new --wait");
    new.run("topic edit t --read-only");
    old.run("mirror promote new --yes");
    assert_eq!(offset(old, "billing"), Some(20));

    // The standby once shared offset 100 with the primary. That must not count any more.
    commit(old, "billing", 100);
    old.run("mirror delete new --yes");
    new.run("mirror create old");
    await_offset(new, "billing", 100);
}

#[test]
#[ignore = "needs two broker processes, and is slow"]
fn a_deletion_at_the_source_blocks_and_a_forced_promotion_names_the_groups() {
    let Pair { old, new, .. } = &mut start_pair();
    commit(old, "billing", 40);
    commit(old, "replay", 100);
    new.run("mirror create old");
    await_offset(new, "billing", 40);
    await_offset(new, "replay", 100);
    old.run("group delete replay --yes");
    let text = blockers(new, "old");
    assert!(text.contains("t/0: 100 here, none at the source"), "{text}");
    run_printed(new, &text, "group delete");
    new.run("mirror promote old --dry-run");

    assert!(old.stop().success());
    restart(new);
    let (is_promoted, text) = attempt(new, "mirror promote old --accept-loss --yes");
    assert!(is_promoted && text.contains("t/0 at 40 (copied)"), "{text}");
    assert!(text.contains("list of groups"), "{text}");
}

#[test]
#[ignore = "needs two broker processes, and is slow"]
fn groups_that_the_login_may_not_see_block_a_planned_promotion() {
    const PASSWORD: &str = "correct-horse-battery";
    let old = AuthenticatedCluster::start([Vec::new()]);
    let sources = tempfile::tempdir().unwrap();
    old.administer("topic create t --partitions 1");
    old.administer("group reset ledger -t t --to 0 --yes");
    old.create_user("mirror", PASSWORD, "--role consume --topic *");
    let properties = format!(
        "bootstrap.servers={}\nsecurity.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n\
         sasl.username=mirror\nsasl.password={PASSWORD}\nssl.ca.location={}\n",
        old.bootstrap,
        old.path("tls/ca.crt")
    );
    std::fs::write(sources.path().join("old.properties"), properties).unwrap();
    let new = &start(&sources, "127.0.0.1:0");
    new.run("mirror create old");
    let await_status = |part: &str| {
        WAIT.until_blocking(part, || {
            observe(attempt(new, "mirror describe old").1, |it| {
                it.contains(part)
            })
        })
    };
    await_status("mirroring");
    let text = blockers(new, "old");
    assert!(text.contains("list of groups may be incomplete"), "{text}");
    new.run("mirror edit old --groups=");
    new.run("mirror promote old --dry-run");

    // Unlike Kafka, Headwater lists no group for a permission on the cluster.
    new.run("mirror edit old --groups *");
    old.administer("user allow mirror --action describe --cluster");
    await_status("Describe on all groups.");
    old.administer("user allow mirror --action describe --group *");
    old.administer("user deny mirror --action describe --group led*");
    await_status("Describe on all groups, including led");

    new.run("mirror edit old --groups ledger");
    let text = blockers(new, "old");
    assert!(text.contains("group ledger cannot be read"), "{text}");
    old.administer("user revoke mirror --deny --action describe --group led*");
    old.administer("user revoke mirror --action describe --cluster");
    await_offset(new, "ledger", 0);
    new.run("mirror promote old --dry-run");

    old.administer("user allow mirror --action describe --cluster");
    new.run("mirror edit old --groups *");
    new.run("mirror promote old --yes");
}
