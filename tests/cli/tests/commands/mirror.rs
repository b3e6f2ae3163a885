//! Mirrors between two brokers, read-only topics, and `quickstart --mirror`.

use headwater_test_support::cli::{
    Broker, Pair, Shell, add_source, program_path, quickstart, run_to_completion,
};
use headwater_test_support::free_port;
use headwater_wait::{Wait, observe};
use serde_json::{Value, json};

#[track_caller]
fn document(sh: &Shell, command: &str) -> Value {
    serde_json::from_str(&sh.out(&format!("headwater {command} -o json"))).unwrap()
}

#[test]
fn a_planned_promotion_is_blocked_until_everything_is_copied() {
    let pair = Pair::start();
    let sh = &pair.sh;
    sh.says(
        "headwater mirror create old --source kafka --rate 1MiB",
        0,
        "created",
    );
    let mirror = document(sh, "mirror describe old --wait");
    assert_eq!(mirror["lag"], 0);
    assert_eq!(
        mirror["topics"][0]["partitions"][1],
        json!({"partition": 1, "end_offset": 100, "source_end_offset": 100})
    );
    sh.prints("headwater mirror list", "old kafka 1 mirroring 0");
    sh.prints(
        "headwater mirror verify old --topics 'ord*'",
        "orders 2 100 equal",
    );
    sh.says(
        "headwater mirror verify old --topics orders,ord",
        3,
        "matches \"ord\"",
    );
    sh.prints(
        "headwater topic describe orders",
        "read-only yes mirror old",
    );
    sh.says("echo x | headwater produce orders", 1, "TOPIC_READ_ONLY");
    sh.says(
        "headwater topic edit orders --read-only=false --dry-run",
        1,
        "mirror old writes it",
    );
    let edited = document(sh, "mirror edit old --exclude-topics 'tmp-*'");
    assert_eq!(edited["config"]["exclude_topics"], json!(["tmp-*"]));
    assert_eq!(edited["config"]["bytes_per_second_max"], 1 << 20);

    sh.out("headwater mirror pause old --topics orders");
    sh.says(
        "headwater mirror describe old --wait",
        1,
        "default/orders is paused",
    );
    sh.out("echo late | headwater produce orders -p 1 --context primary");
    let printed = sh
        .says("headwater mirror promote old", 2, "needs confirmation")
        .stderr;
    assert!(
        printed.contains("--operation Write --topic=orders\n"),
        "{printed}"
    );
    let deny = printed
        .lines()
        .find(|it| it.contains("--read-only"))
        .unwrap();
    sh.out(&deny.replace("SOURCE:7650", &pair.primary.endpoint));
    sh.says(
        "echo x | headwater produce orders --context primary",
        1,
        "TOPIC_READ_ONLY",
    );
    let blocked = sh.says(
        "headwater mirror promote old --yes -o json",
        1,
        "cannot promote mirror old",
    );
    let blocked: Value = serde_json::from_str(&blocked.stdout).unwrap();
    assert!(
        blocked["blockers"][0].as_str().unwrap().contains("orders"),
        "{blocked}"
    );

    sh.out("headwater mirror resume old && headwater mirror describe old --wait");
    sh.prints(
        "headwater mirror promote old --yes",
        "default/orders promoted 0",
    );
    sh.says("headwater mirror promote old", 0, "1 topic promoted");
    sh.out("echo new | headwater produce orders -p 1");
    assert_eq!(
        sh.out("headwater consume orders -p 1 --from 100"),
        "late\nnew\n"
    );
    assert_eq!(
        sh.out("headwater consume orders -g billing --max 1"),
        "40\n"
    );
}

#[test]
fn a_lost_source_makes_the_lag_unknown_and_needs_a_forced_promotion() {
    let pair = Pair::start();
    let sh = &pair.sh;
    sh.out("headwater mirror create primary && headwater mirror describe primary --wait");
    drop(pair.primary);
    Wait::seconds(60)
        .every_ms(500)
        .until_blocking("the lag is unknown", || {
            observe(document(sh, "mirror describe primary"), |it| {
                it["lag"].is_null()
            })
        });
    sh.prints("headwater mirror describe primary", "lag unknown");
    let unchecked = sh.says(
        "headwater mirror verify primary",
        1,
        "cannot verify 2 partitions",
    );
    assert!(unchecked.stdout.contains("not checked"));
    sh.says(
        "headwater mirror promote primary --yes",
        1,
        "cannot promote",
    );

    let forced = "headwater mirror promote primary --accept-loss";
    sh.says(forced, 2, "last known lag: 0, checkpoint: ");
    sh.says(&format!("{forced} --dry-run"), 0, "could be promoted");
    assert_eq!(document(sh, "topic describe orders")["mirror"], "primary");
    sh.prints(&format!("{forced} --yes"), "default/orders promoted 0");
    sh.out("echo new | headwater produce orders");
}

#[test]
fn an_unusable_source_is_reported_at_creation() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    let address = format!("127.0.0.1:{}", free_port());
    add_source(&broker, "down", &address);
    sh.says("headwater mirror create down", 5, &address);
    sh.says("headwater mirror create down", 1, "MIRROR_EXISTS");
    sh.says("headwater mirror create absent", 5, "No such file");
    sh.prints("headwater mirror list", "down down none unknown");
    sh.says("headwater mirror verify down", 3, "no topic");
    sh.says("headwater mirror edit down", 2, "no setting");
    sh.says("headwater mirror delete down", 2, "needs confirmation");
    sh.out("headwater mirror delete down --yes");
    sh.says("headwater mirror describe down", 3, "headwater mirror list");
}

#[test]
fn a_read_only_topic_rejects_writes_until_it_is_changed_back() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    sh.out("headwater topic edit flights --read-only --dry-run");
    assert_eq!(document(&sh, "topic describe flights")["read_only"], false);
    sh.out("headwater topic edit --read-only flights --compression lz4");
    let described = document(&sh, "topic describe flights");
    assert_eq!(described["read_only"], true);
    assert_eq!(described["topic"]["config"]["compression"], "lz4");
    sh.says("echo x | headwater produce flights", 1, "--read-only=false");
    sh.out("headwater topic edit flights --read-only=false && echo x | headwater produce flights");
}

#[test]
fn the_quickstart_mirrors_a_cluster_and_resumes_on_a_second_run() {
    let source = Broker::start();
    let dir = tempfile::tempdir().unwrap();
    let once = |address: &str| {
        run_to_completion(
            quickstart(dir.path(), "127.0.0.1:0").args(["--once", "--mirror", address]),
        )
    };
    let mistyped = format!("127.0.0.1:{}", free_port());
    once(&mistyped).exits(1).stderr_contains("cannot mirror");
    let copied = once(source.kafka_endpoint()).exits(0).stdout;
    assert!(copied.contains("copied     1 topic"), "{copied}");
    once(&mistyped).exits(2).stderr_contains("another address");

    source
        .run_with_input(&["produce", "flights"], b"later\n")
        .exits(0);
    let copy = Broker::start_in(dir, &["--mirror", source.kafka_endpoint()]);
    assert!(copy.startup_output.contains("See your topics"));
    let sh = Shell::new(&copy.endpoint);
    let program = program_path().to_str().unwrap();
    for suggested in copy
        .startup_output
        .lines()
        .filter(|it| it.contains(program))
    {
        sh.out(&suggested.replace(program, "headwater"));
    }
    sh.prints("headwater mirror verify kafka", "flights 6 843 equal");
}
