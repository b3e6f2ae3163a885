//! Behaviour that needs no broker.

use headwater_test_support::cli::{program, run, run_to_completion};

#[test]
fn short_flag_f_means_follow_and_m_is_rejected() {
    run(&["produce", "t", "-f", "x"]).exits(2);
    run(&["consume", "t", "-m", "1"]).exits(2);
    let help = run(&["consume", "--help"]).exits(0).stdout;
    assert!(help.contains("-f, --follow"), "{help}");
    assert!(help.contains("-n, --namespace"), "{help}");
}

#[test]
fn every_shell_gets_a_completion_script() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = run(&["completion", shell]).exits(0).stdout;
        assert!(script.contains("delete-records"), "{shell}");
    }
}

#[test]
fn contexts_are_added_used_and_removed() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("config.yaml");
    let headwater =
        |args: &[&str]| run_to_completion(program().env("HEADWATER_CONTEXTS", &file).args(args));
    headwater(&["context", "add", "home"])
        .exits(2)
        .stderr_contains("--endpoint HOST:PORT");
    headwater(&["context", "add", "home", "--endpoint", "home:99999"])
        .exits(2)
        .stderr_contains("a port from 1 to 65535");
    headwater(&["context", "add", "home", "--endpoint", "home:7650"]).exits(0);
    headwater(&[
        "context",
        "add",
        "work",
        "--endpoint",
        "work:1",
        "-n",
        "shop",
    ])
    .exits(0);
    let show = headwater(&["context", "show", "-o", "json"])
        .exits(0)
        .stdout;
    let shown: serde_json::Value = serde_json::from_str(&show).expect("it is JSON");
    assert_eq!(
        (&shown["endpoint"], &shown["namespace"]),
        (&"work:1".into(), &"shop".into())
    );
    headwater(&["context", "use", "home"]).exits(0);
    let list = headwater(&["context", "list"]).exits(0).stdout;
    assert!(list.contains("*   home   home:7650"), "{list}");
    assert_eq!(
        headwater(&["context", "list", "-o", "name"])
            .exits(0)
            .stdout,
        "home\nwork\n"
    );
    headwater(&["context", "remove", "home"]).exits(0);
    headwater(&["context", "use", "home"])
        .exits(3)
        .stderr_contains("there is no context home");
    let show = headwater(&["context", "show"]).exits(0).stdout;
    assert!(
        show.contains("localhost:7650") && show.contains("the default"),
        "{show}"
    );
}

#[test]
fn the_command_line_wins_over_the_environment() {
    let mut command = program();
    command.env("HEADWATER_ENDPOINT", "127.0.0.1:1");
    run_to_completion(command.args(["cluster", "info"]))
        .exits(1)
        .stderr_contains("127.0.0.1:1")
        .stderr_contains("HEADWATER_ENDPOINT");
    let flag = ["cluster", "info", "--endpoint", "127.0.0.1:2"];
    run_to_completion(command.args(&flag[2..]))
        .exits(1)
        .stderr_contains("127.0.0.1:2")
        .stderr_contains("--endpoint");
}

#[test]
fn invalid_port_is_rejected() {
    run(&["topic", "list", "--endpoint", "localhost:99999"])
        .exits(1)
        .stderr_contains("localhost:99999 is not host:port")
        .stderr_contains("--endpoint HOST:PORT");
}

#[test]
fn colour_is_off_without_a_terminal_unless_forced() {
    let args = ["topic", "list", "--endpoint", "127.0.0.1:1"];
    assert!(!run(&args).exits(1).stderr.contains('\x1b'));
    let coloured = [&args[..], &["--color", "always"]].concat();
    run(&coloured).exits(1).stderr_contains("\x1b[31merror:");
}

#[test]
fn unresponsive_server_times_out() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let endpoint = silent.local_addr().expect("it is bound").to_string();
    let flags = ["--timeout", "300ms", "--endpoint", &endpoint];
    run(&[&["topic", "list"][..], &flags].concat())
        .exits(4)
        .stderr_contains("within 300ms");
    let doctor = run(&[&["doctor"][..], &flags].concat()).exits(1).stdout;
    assert!(
        doctor.contains("✓ tcp") && doctor.contains("✗ metadata"),
        "{doctor}"
    );
}
