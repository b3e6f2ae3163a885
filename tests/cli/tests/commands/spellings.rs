//! Spellings that users bring from other tools work, or the message names the right one.

use headwater_test_support::cli::{Broker, Cluster, Shell, choose_ports};

#[test]
fn a_header_in_the_style_of_http_keeps_its_space_and_gets_a_warning() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    sh.out("headwater topic create t -p 1");
    for header in ["source: web", "source = web"] {
        let produce = format!("echo x | headwater produce t -H '{header}'");
        sh.says(&produce, 0, "write source=VALUE");
    }
    let first = sh.out("headwater consume t --max 1 -o template='[{header:source}]'");
    assert_eq!(first, "[ web]\n");
    let deliberate = sh
        .run("echo x | headwater produce t -H 'source= web'")
        .exits(0);
    assert!(
        !deliberate.stderr.contains("warning"),
        "{}",
        deliberate.stderr
    );
}

#[test]
fn an_equals_sign_in_a_headers_value_is_kept_and_no_value_is_printed() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    sh.out("headwater topic create t -p 1");
    for (header, code, advice) in [
        ("auth: Basic c2VjcmV0==", 0, "write auth=VALUE"),
        ("auth:c2VjcmV0==", 0, "write auth=VALUE"),
        ("auth c2VjcmV0", 2, "NAME=VALUE"),
    ] {
        let produce = format!("echo x | headwater produce t -H '{header}'");
        let stderr = sh.says(&produce, code, advice).stderr;
        assert!(!stderr.contains("c2VjcmV0"), "{stderr}");
    }
    let first = sh.out("headwater consume t --max 1 -o template='[{header:auth}]'");
    assert_eq!(first, "[ Basic c2VjcmV0==]\n");
}

/// The expected lines are in the form that kcat 1.7.1 prints.
#[test]
fn kcats_fields_print_what_kcat_prints() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    let record =
        r#"{"value":"tea","headers":[{"name":"a","value":"1"},{"name":"b","value":null}]}"#;
    for (topic, kafka_name) in [("t", "t"), ("shop/t", "shop.t")] {
        sh.out(&format!("headwater topic create {topic} -p 1"));
        sh.out(&format!(
            "echo '{record}' | headwater produce {topic} --format ndjson"
        ));
        let line = sh.out(&format!(
            r"headwater consume {topic} -o template='%t|%h|%K|%S|%%k\n'"
        ));
        assert_eq!(line, format!("{kafka_name}|a=1,b=NULL|-1|3|%k\n"));
    }
    sh.says("headwater consume t -f '%t %s'", 2, "-o template='%t %s'");
}

#[test]
fn kcats_format_works_as_a_template_and_is_translated_elsewhere() {
    let broker = Broker::start();
    let sh = Shell::new(&broker.endpoint);
    sh.out("headwater topic create t -p 1 && echo tea | headwater produce t -k alice");
    let run = sh
        .run(r"headwater consume t -o template='%k %s\n'")
        .exits(0);
    assert_eq!(run.stdout, "alice tea\n");
    assert_eq!(run.stderr, "");
    for command in [
        "consume t -o",
        "consume t -f",
        "tail t --template",
        "queue consume q -f",
    ] {
        let line = format!("headwater {command} '%k:%s'");
        sh.says(&line, 2, "-o template='{key}:{value}'");
    }
}

#[test]
fn a_brokers_name_works_in_place_of_its_id() {
    let dir = tempfile::tempdir().unwrap();
    choose_ports(dir.path(), 3);
    let mut cluster = Cluster::start(dir.path());
    let sh = Shell::new(&cluster.endpoint);
    sh.out("headwater topic create t -p 1 -r 2");
    sh.prints("headwater broker settings broker-2", "node_name broker-2");
    sh.out("headwater cluster move t 0 --to broker-3,1 --yes --wait");
    sh.prints("headwater cluster partitions t", " 3,1 ");
    // Each command has the same outcome with either spelling, also where the cluster refuses it.
    for command in [
        "broker drain NAME",
        "broker undrain NAME",
        "broker decommission NAME",
        "broker replace NAME",
        "broker replace 1 --by NAME",
        "cluster elect-leader t 0 --accept-loss --broker NAME",
    ] {
        let run = |name| {
            sh.run(&format!(
                "headwater {} --dry-run",
                command.replace("NAME", name)
            ))
        };
        let by_name = run("broker-2");
        let by_id = run("2");
        assert_eq!(by_name.code, by_id.code, "{command}: {}", by_name.stderr);
        assert_eq!(by_name.stderr, by_id.stderr, "{command}");
    }
    sh.out("headwater broker drain broker-2 --yes");
    let list = sh.out("headwater broker list");
    assert!(list.lines().nth(2).unwrap().contains("drained"), "{list}");
    assert!(
        list.lines().nth(2).unwrap().contains(" broker-2 "),
        "{list}"
    );
    sh.says(
        "headwater broker drain broker-4",
        3,
        "broker 1 is broker-1, 2 is broker-2",
    );
    cluster.stop();
}
