//! Tests `cargo xtask prove` with its real list of units, in a repository where shell scripts take
//! the place of cargo and the test programs.
#![allow(
    clippy::print_stderr,
    reason = "a failing test shows what xtask printed"
)]

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use tempfile::TempDir;

/// A fake `cargo`, which builds nothing and reports one test program.
const CARGO: &str = r#"#!/bin/sh
case "$1" in
  metadata) exec "$REAL_CARGO" "$@" ;;
  test) cat target/artifact.json ;;
esac
"#;

/// A fake test program. It logs its call, and then runs the shell code in the variable `ACTION`.
const PROGRAM: &str = r#"#!/bin/sh
cd "$ROOT"
case "$*" in *--list) echo "$LISTING" && exit ;; esac
echo "${0##*/} $*" >>target/calls
eval "$ACTION"
"#;

struct Repository(TempDir);

impl Repository {
    fn new() -> Repository {
        let repository = Repository(tempfile::tempdir().unwrap());
        let root = repository.root().canonicalize().unwrap();
        let members = ["sim", "model", "mirror", "broker"];
        for (name, dependencies) in
            members
                .into_iter()
                .zip(["headwater-mirror.path = '../mirror'", "", "", ""])
        {
            let package = format!("[package]\nname = 'headwater-{name}'\nedition = '2024'");
            repository.write(
                &format!("{name}/Cargo.toml"),
                &format!("{package}\n[dependencies]\n{dependencies}"),
            );
            repository.write(&format!("{name}/src/lib.rs"), "");
        }
        repository.write(
            "Cargo.toml",
            &format!("[workspace]\nresolver = '3'\nmembers = {members:?}"),
        );
        repository.write(".gitignore", "/target");
        repository.write("target/cargo", CARGO);
        repository.write("target/tests", PROGRAM);
        let triple = format!("{}-unknown-linux-gnu", std::env::consts::ARCH);
        let triple = if cfg!(target_os = "linux") {
            triple.as_str()
        } else {
            "."
        };
        for program in ["headwater-sim", "headwater-model"] {
            repository.write(&format!("target/{triple}/release/{program}"), PROGRAM);
        }
        let artifact = json!({
            "reason": "compiler-artifact",
            "package_id": "model",
            "manifest_path": root.join("model/Cargo.toml"),
            "target": {"name": "headwater-model", "kind": ["bin"], "src_path": "main.rs"},
            "profile": {"opt_level": "3", "debug_assertions": false, "overflow_checks": false, "test": true},
            "features": [],
            "filenames": [],
            "executable": root.join("target/tests"),
            "fresh": true,
        });
        repository.write("target/artifact.json", &artifact.to_string());
        repository.git("init --quiet");
        repository.git("add .");
        repository.git("-c user.name=test -c user.email=test@example.com commit --quiet --no-gpg-sign -m start");
        repository
    }

    fn root(&self) -> &Path {
        self.0.path()
    }

    fn write(&self, file: &str, content: &str) {
        let path = self.root().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        // Write the script through a shell. If this process opened the file, a child that another
        // test is starting could inherit the descriptor. Linux refuses to execute a file that is
        // open for writing.
        let mut shell = Command::new("sh");
        shell
            .args(["-c", r#"printf %s "$1" >"$0""#])
            .arg(&path)
            .arg(content);
        assert!(shell.status().unwrap().success());
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }

    fn git(&self, arguments: &str) {
        let mut git = Command::new("git");
        git.args(arguments.split(' ')).current_dir(self.root());
        assert!(git.status().unwrap().success());
    }

    fn command(&self, arguments: &str, action: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_xtask"));
        command
            .arg("prove")
            .args(arguments.split(' '))
            .env("CARGO_MANIFEST_DIR", self.root().join("xtask"))
            .env("CARGO_TARGET_DIR", self.root().join("target"))
            .env("CARGO", self.root().join("target/cargo"))
            .env(
                "REAL_CARGO",
                std::env::var("CARGO").unwrap_or("cargo".into()),
            )
            .env("ROOT", self.root())
            .env("LISTING", "a_model_holds: test")
            .env("ACTION", action);
        command
    }

    /// Returns whether the command succeeded, and its output.
    fn prove(&self, arguments: &str, action: &str) -> (bool, String) {
        let output = self.command(arguments, action).output().unwrap();
        eprintln!("{}", String::from_utf8_lossy(&output.stderr));
        (
            output.status.success(),
            String::from_utf8(output.stdout).unwrap(),
        )
    }

    /// Returns the calls that the fake programs have logged since this method was last called.
    fn calls(&self) -> Vec<String> {
        let path = self.root().join("target/calls");
        let calls = fs::read_to_string(&path).unwrap_or_default();
        fs::write(path, "").unwrap();
        calls
            .lines()
            .map(|line| line.trim_end().to_owned())
            .collect()
    }

    /// Returns the first word of each unit's state.
    fn states(&self, proofs: &str) -> String {
        let (_, status) = self.prove(&format!("--status {proofs}"), "");
        let rows: Vec<_> = status.lines().collect();
        let states = rows[1..rows.len() - 1]
            .iter()
            .map(|row| row.split_whitespace().nth(1).unwrap());
        states.collect::<Vec<_>>().join(" ")
    }

    fn results(&self) -> Value {
        serde_json::from_slice(&fs::read(self.root().join("proofs.json")).unwrap()).unwrap()
    }
}

#[test]
fn an_interrupted_run_continues_and_a_finished_unit_does_not_run_again() {
    let repository = Repository::new();
    let hang = "case $0 in *model) echo hanging; read -r line ;; esac";
    let mut command = repository.command("scale model", hang);
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    assert_eq!(lines.next().unwrap().unwrap(), "hanging");
    child.kill().unwrap();
    // `wait` also closes the child's standard input, which ends the hanging script.
    child.wait().unwrap();
    assert_eq!(repository.calls().len(), 3);
    assert_eq!(repository.states("scale model"), "current never never");
    assert_eq!(
        repository.prove("--list scale model", "").1,
        "model/search\nmodel/tests\n"
    );

    assert!(repository.prove("scale model", "").0);
    let calls = repository.calls();
    let tests = "tests --include-ignored --show-output --test-threads=4 --skip=is_found";
    assert_eq!(calls, ["headwater-model", tests]);
    assert!(repository.prove("scale model", "").0);
    assert_eq!(repository.calls(), [""; 0]);
    assert!(repository.prove("--force model/search", "").0);
    assert_eq!(repository.calls(), ["headwater-model"]);
}

#[test]
fn a_terminated_run_ends_all_processes_of_its_unit() {
    let repository = Repository::new();
    let action = "sh -c 'echo running; sleep 30; echo survived'; true";
    let mut command = repository.command("scale", action);
    let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    assert_eq!(lines.next().unwrap().unwrap(), "running");
    let mut kill = Command::new("sh");
    kill.args(["-c", &format!("kill -TERM {}", child.id())]);
    assert!(kill.status().unwrap().success());
    assert!(!child.wait().unwrap().success());
    // The output reaches its end only once every process of the unit has exited. A surviving
    // process would print `survived` first.
    assert_eq!(Vec::from_iter(lines.map(Result::unwrap)), [""; 0]);
    assert_eq!(repository.states("scale"), "never");
}

#[test]
fn a_change_outdates_only_the_units_that_depend_on_it() {
    let repository = Repository::new();
    assert!(repository.prove("scale model/search", "").0);
    repository.write("mirror/README.md", "text");
    assert_eq!(repository.states("scale model/search"), "current current");
    repository.write("mirror/src/new.rs", "");
    assert_eq!(repository.states("scale model/search"), "outdated current");
    assert!(repository.prove("scale model/search", "").0);
    let results = repository.results();
    let commit = |unit: &str| results[unit]["pass"]["commit"].as_str().unwrap().to_owned();
    assert_eq!(commit("scale"), commit("model/search") + "-dirty");
}

#[test]
fn a_failure_does_not_stop_other_proofs_and_appears_in_the_table() {
    let repository = Repository::new();
    assert!(repository.prove("scale", "").0);
    let (has_passed, table) =
        repository.prove("--force scale model/search", r#"[ "$1" != scale ]"#);
    assert!(!has_passed);
    assert!(
        table.contains("FAILED: ") && table.contains("passed in "),
        "{table}"
    );
    assert_eq!(repository.states("scale model/search"), "FAILED current");
    assert!(repository.prove("scale", "").0);
    let (_, status) = repository.prove("--status scale", "");
    assert!(status.contains("those inputs have also failed"), "{status}");
}

#[test]
fn no_pass_is_recorded_if_the_inputs_change_during_the_run() {
    let repository = Repository::new();
    assert!(!repository.prove("scale", "touch sim/new").0);
    assert_eq!(repository.states("scale"), "never");
}

#[test]
fn a_unit_without_tests_fails() {
    let repository = Repository::new();
    let mut command = repository.command("model/tests", "");
    assert!(
        !command
            .env("LISTING", "")
            .output()
            .unwrap()
            .status
            .success()
    );
    assert_eq!(repository.calls(), [""; 0]);
    assert_eq!(repository.states("model/tests"), "never");
}

#[test]
fn a_failed_unit_fails_the_command_also_if_it_is_deferred() {
    let repository = Repository::new();
    assert!(!repository.prove("cluster-simulation/1", "false").0);
    assert!(!repository.prove("cluster-simulation/1 --seeds 5", "").0);
    assert_eq!(repository.calls().len(), 1);
}

#[test]
fn a_named_proof_that_a_flag_excludes_is_an_error() {
    assert!(!Repository::new().prove("soak --without root", "").0);
}

#[test]
fn a_unit_without_its_prerequisite_is_blocked() {
    let repository = Repository::new();
    // The unit `soak` needs root. This fake `id` reports an ordinary user.
    repository.write("target/bin/id", "#!/bin/sh\necho 1000");
    let path = format!(
        "{}/target/bin:{}",
        repository.root().display(),
        std::env::var("PATH").unwrap()
    );
    let output = repository
        .command("soak", "")
        .env("PATH", path)
        .output()
        .unwrap();
    assert!(!output.status.success());
    assert!(
        String::from_utf8(output.stdout)
            .unwrap()
            .contains("BLOCKED: it needs root")
    );
    assert_eq!(repository.states("soak"), "never");
    assert_eq!(
        repository.prove("--list soak scale --needs root", "").1,
        "soak\n"
    );
    assert_eq!(
        repository.prove("--list soak scale --without root", "").1,
        "scale\n"
    );
}

#[test]
fn the_callers_variables_cannot_shorten_a_unit() {
    let repository = Repository::new();
    let mut command = repository.command("model", r#"[ -z "$HEADWATER_SUITE_TESTS" ]"#);
    assert!(
        command
            .env("HEADWATER_SUITE_TESTS", "one")
            .output()
            .unwrap()
            .status
            .success()
    );
}

#[test]
fn minutes_defer_a_unit_until_its_recorded_time_fits() {
    let repository = Repository::new();
    assert!(repository.prove("--minutes 4 model", "").0);
    assert_eq!(repository.states("model"), "never current");
    assert!(repository.prove("model", "").0);
    repository.write("model/src/new.rs", "");
    assert!(repository.prove("--minutes 4 model", "").0);
    assert_eq!(repository.states("model"), "current current");
}

#[test]
fn new_seeds_add_up_and_only_a_whole_run_checks_coverage() {
    let repository = Repository::new();
    assert!(repository.prove("cluster-simulation --seeds 1400", "").0);
    assert_eq!(
        repository.states("cluster-simulation"),
        "never current partial never"
    );
    assert!(repository.prove("cluster-simulation", "").0);
    assert_eq!(
        repository.states("cluster-simulation"),
        "current current current current"
    );

    let results = repository.results();
    let ranges = [("1", 0), ("2", 0), ("coverage", 0), ("2", 1), ("3", 0)];
    let ranges = ranges.map(|(unit, index)| {
        &results[format!("cluster-simulation/{unit}")]["pass"]["seeds"][index]
    });
    assert_eq!(
        ranges.map(|it| it["count"].as_u64().unwrap()),
        [1000, 400, 2000, 600, 1000]
    );
    let calls = repository.calls();
    assert_eq!(calls.len(), ranges.len());
    for (call, range) in calls.iter().zip(ranges) {
        assert!(
            call.ends_with(&format!(
                "--first={} --seeds={}",
                range["first"], range["count"]
            )),
            "{call}"
        );
        assert_eq!(call.contains("--coverage"), range["count"] == 2000);
        assert_eq!(
            ranges
                .iter()
                .filter(|it| it["first"] == range["first"])
                .count(),
            1
        );
    }
}

#[test]
fn failed_seeds_are_repeated_until_the_inputs_change() {
    let repository = Repository::new();
    for _ in 0..2 {
        assert!(!repository.prove("cluster-simulation/1", "false").0);
    }
    repository.write("sim/src/fix.rs", "");
    assert!(repository.prove("cluster-simulation/1", "").0);
    let calls = repository.calls();
    assert_eq!(calls[0], calls[1]);
    assert_ne!(calls[1], calls[2]);
}
