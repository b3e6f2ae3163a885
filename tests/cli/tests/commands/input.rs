//! Input as people write or paste it: `~`, zoned times, redundant flags and damaged YAML.

use std::fs;
use std::path::Path;
use std::process::Command;

use headwater_test_support::cli::{Broker, Run, program, run, run_to_completion};

/// Returns the CLI command, with `home` as its home directory and `work` as its working directory.
fn command_with_home(home: &Path, work: &Path) -> Command {
    let mut command = program();
    command.env("HOME", home).current_dir(work);
    command
}

#[test]
fn a_tilde_in_a_flag_or_a_variable_is_the_home_directory() {
    let [home, work] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let command = || command_with_home(home.path(), work.path());
    run_to_completion(command().args([
        "quickstart",
        "--once",
        "--listen=127.0.0.1:0",
        "--dir=~/data",
    ]))
    .exits(0);
    assert!(home.path().join("data/identity").exists());
    run_to_completion(command().args(["manual", "~/man"])).exits(0);
    assert!(home.path().join("man").exists());
    let add = ["context", "add", "a", "--endpoint", "127.0.0.1:1"];
    run_to_completion(
        command()
            .env("HEADWATER_CONTEXTS", "~/contexts.yaml")
            .args(add),
    )
    .exits(0);
    assert!(home.path().join("contexts.yaml").exists());
    assert_eq!(fs::read_dir(work.path()).unwrap().count(), 0);
}

#[test]
fn existing_data_under_a_directory_named_tilde_is_still_found() {
    let [home, work] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    fs::create_dir_all(work.path().join("~/man")).unwrap();
    run_to_completion(command_with_home(home.path(), work.path()).args(["manual", "~/man"]))
        .exits(0);
    assert!(!home.path().join("man").exists());
}

#[test]
fn a_tilde_in_a_broker_setting_is_the_home_directory() {
    use headwater_broker::config::Settings;
    let home = std::env::home_dir().unwrap();
    for url in ["fs://~/tier", "fs:~/tier"] {
        let settings = Settings::embedded(&[
            ("data_dir", "~/data"),
            ("internal.secret_file", "~/secret"),
            ("tier.url", url),
            ("tier.credentials_dir", "~"),
        ])
        .unwrap();
        assert_eq!(settings.data_dir, home.join("data"));
        assert_eq!(settings.internal_secret_file, Some(home.join("secret")));
        assert_eq!(settings.tier.unwrap().credentials_dir, Some(home.clone()));
        let tier = headwater_broker::tier::store::directory(url);
        assert_eq!(tier, Some(home.join("tier")));
    }
}

#[test]
fn a_zone_in_brackets_applies_to_records_and_positions() {
    let broker = Broker::start();
    let create = ["topic", "create", "t", "--retention", "forever"];
    broker.run(&create).exits(0);
    let produce = |time: &str| {
        let record = format!(r#"{{"value":"v","timestamp":"{time}"}}"#);
        broker.run_with_input(&["produce", "t", "--format", "ndjson"], record.as_bytes())
    };
    produce("2013-01-01T11:59[America/New_York]").exits(0);
    produce("2013-01-01T12:00[America/New_York]").exits(0);
    produce("2013-11-03T01:30[America/New_York]")
        .exits(1)
        .stderr_contains("occurs twice");
    let from = "@2013-01-01T18:00[Europe/Paris]";
    let read = broker.run(&["consume", "t", "--from", from, "-o", "template={time}"]);
    assert_eq!(read.exits(0).stdout, "2013-01-01T17:00:00.000Z\n");
    run(&["consume", "t", "--until", "@12:00[Mars/Olympus]"])
        .exits(2)
        .stderr_contains("unknown time zone");
}

#[test]
fn redundant_flags_are_accepted() {
    let broker = Broker::start();
    for command in [
        "consume flights -g billing -f --max 1",
        "tail flights -f --max 1",
        "produce flights --format raw --encoding utf-8",
        "perf produce --topic flights --partitions 6 --durability fsync --count 1 --warm-up 0s",
    ] {
        broker.run(&command.split(' ').collect::<Vec<_>>()).exits(0);
    }
    for flag in ["--partitions=5", "--durability=replicated"] {
        let run = broker.run(&["perf", "produce", "--topic", "flights", flag]);
        run.exits(2)
            .stderr_contains("differs from the existing topic");
    }
}

/// Runs `command` with the path of a file that holds `content` as its last argument.
fn run_with_file(command: &[&str], content: &[u8]) -> Run {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, content).unwrap();
    run_to_completion(program().args(command).arg(file.path()))
}

/// Returns variants of a text as editors, terminals and web pages might save it, with different
/// line endings, whitespace and byte order marks.
fn saved_variants(text: &str) -> [String; 7] {
    [
        text.to_owned(),
        text.trim_end().to_owned(),
        text.replace('\n', "\r\n"),
        format!("\u{feff}{}", text.replace('\n', "\r\n")),
        text.replace('\n', " \t\n"),
        format!("\n{}", text.replace('\n', "\n\n")),
        text.lines().map(|line| format!("    {line}\n")).collect(),
    ]
}

#[test]
fn a_file_of_records_is_read_however_it_was_saved_or_rejected_with_its_line() {
    let broker = Broker::start();
    broker.run(&["topic", "create", "t"]).exits(0);
    let produce = |content: &[u8]| {
        let file = tempfile::Builder::new()
            .suffix(".ndjson")
            .tempfile()
            .unwrap();
        fs::write(&file, content).unwrap();
        broker.run(&["produce", "t", "--file", file.path().to_str().unwrap()])
    };
    let text = "{\"key\":\"k\",\"value\":\"Zürich\"}\n{\"key\":\"k\",\"value\":\"“a\u{a0}b”\"}\n";
    let mut files = Vec::from(saved_variants(text).map(String::into_bytes));
    for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        let marked = format!("\u{feff}{text}");
        files.push(marked.encode_utf16().flat_map(to_bytes).collect());
    }
    for file in &files {
        produce(file).exits(0);
    }
    produce(b"").exits(0);
    for rejected in [
        "```json",
        "// a comment",
        r#"{"value":NaN}"#,
        r#"{"value":Infinity}"#,
        r#"{"value":1,}"#,
    ] {
        let content = format!("\n{rejected}\n{text}");
        produce(content.as_bytes())
            .exits(1)
            .stderr_contains("line 2")
            .stderr_contains("column");
    }
    let stored = broker.run(&["consume", "t", "-o", "template={value}"]);
    let expected = "Zürich\n“a\u{a0}b”\n".repeat(files.len());
    assert_eq!(stored.exits(0).stdout, expected);
}

#[test]
fn a_broker_configuration_is_read_however_it_was_saved() {
    for text in saved_variants("rack: zone-1 # Zürich\ntopics:\n  partitions: 17\n") {
        let print = ["cluster", "run-broker", "--print-config", "--config"];
        let printed = run_with_file(&print, text.as_bytes()).exits(0).stdout;
        for setting in ["rack: zone-1", "partitions: 17"] {
            assert!(printed.contains(setting), "{text:?}: {printed}");
        }
    }
}

#[test]
fn an_error_in_a_broker_configuration_names_the_pasted_character() {
    let rejected = |content: &[u8], reason: &str| {
        run_with_file(&["cluster", "run-broker", "--config"], content)
            .exits(2)
            .stderr_contains(reason);
    };
    for (text, reason) in [
        ("topics:\n\tpartitions: 3\n", "line 2 has a tab"),
        ("#\ta\u{a0}\nlog:\r\n\tlevel: info\r\n", "line 3 has a tab"),
        (
            "topics:\n\u{a0}\u{a0}partitions: 3\n",
            "line 2 has a no-break space",
        ),
        ("rack: a\nform:\u{a0}true\n", "line 2 has a no-break space"),
        (
            "```yaml\nform: true\n```\n",
            "line 1 has a Markdown code fence",
        ),
        ("form: true\n```\n", "line 2 has a Markdown code fence"),
        (
            "rack: a\n\u{feff}form: true\n",
            "line 2 has a byte order mark",
        ),
        ("“form”: true\n", "line 1 has curly quotes"),
        ("rack: a\nform: “true”\n", ":2) has curly quotes"),
        // Unusual but harmless characters must not be reported as the cause of an unrelated error.
        ("rack:\ta # “b”\u{a0}\nfrom: true\n", "did you mean form?"),
        ("\u{feff}rack: a\nfrom: true\n", "did you mean form?"),
    ] {
        rejected(text.as_bytes(), reason);
    }
    rejected(b"\xff\xfea\0:\0", "UTF-16");
    rejected(b"a\0:\0", "UTF-16");
    rejected(b"rack: a\n# \xe4\n", "line 2 is not UTF-8");
}

#[test]
fn a_contexts_file_is_explained_only_if_it_is_invalid() {
    let list = |text: &str| {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, text).unwrap();
        let mut command = program();
        command.env("HEADWATER_CONTEXTS", file.path());
        run_to_completion(command.args(["context", "list", "-o", "name"]))
    };
    list("contexts:\n\t- name: a\n")
        .exits(1)
        .stderr_contains("line 2 has a tab");
    let valid = "contexts:\n- name:\t“a\u{a0}b”\n  endpoint: 127.0.0.1:1\n";
    assert_eq!(list(valid).exits(0).stdout, "“a\u{a0}b”\n");
    list(&format!("\u{feff}current: null\n{valid}")).exits(0);
}
