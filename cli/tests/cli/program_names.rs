//! The same binary is the CLI, the broker and the operator.

use std::process::Command;

fn run_as(name: &str, arguments: &[&str]) -> (Option<i32>, String) {
    let directory = tempfile::tempdir().unwrap();
    let link = directory.path().join(name);
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_headwater"), &link).unwrap();
    let output = Command::new(link)
        .env_clear()
        // These variables belong to the build and the CLI. The broker must not reject them as
        // unknown settings.
        .envs(
            ["COMMIT", "USER", "PASSWORD_FILE", "TOKEN_FILE"]
                .map(|name| (format!("HEADWATER_{name}"), "other")),
        )
        .args(arguments)
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code(), text)
}

#[test]
fn the_name_selects_the_program() {
    for (name, program) in [
        ("headwater", "headwater"),
        ("hw", "headwater"),
        ("headwater-broker", "headwater-broker"),
        ("headwater-broker-0.1.0", "headwater-broker"),
        ("headwater-operator", "headwater-operator"),
        ("kubectl-headwater", "kubectl-headwater"),
    ] {
        let number = env!("CARGO_PKG_VERSION");
        let commit = env!("BUILD_COMMIT");
        let version = format!("{program} {number} (commit {commit})\n");
        assert_eq!(run_as(name, &["--version"]), (Some(0), version));
    }
}

#[test]
fn each_program_keeps_its_flags_and_exit_codes() {
    let print = ["--data-dir", "/data", "--print-config"];
    let (status, text) = run_as("headwater-broker", &print);
    assert!(status == Some(0) && text.contains("/data"), "{text}");
    assert_eq!(run_as("headwater-broker", &["topic", "list"]).0, Some(2));
    let (status, text) = run_as("headwater-operator", &["--help"]);
    assert!(status == Some(0) && text.contains("--lease-name"), "{text}");
}
