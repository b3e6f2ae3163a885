//! The procedures of the standby guide. Every command must have the form of one in the guide.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Instant;

use headwater_e2e::{endpoints, headwater_with_home, repository};
use headwater_wait::Wait;
use serde_json::Value;
use tempfile::TempDir;

use super::ledger::{ID_HEADER, Id};
use super::load::{DEAD_LETTERS, TOPICS};
use super::site::Site;

const GUIDE: &str = "docs/operations/standby.md";

pub(super) struct Operator {
    seed: u64,
    /// Holds the contexts and the saved records.
    home: TempDir,
    /// The forms of the commands that have run.
    used: RefCell<BTreeSet<Vec<String>>>,
}

/// Returns a command's name and flags, without its arguments.
fn form(line: &str) -> Vec<String> {
    let words = Vec::from_iter(line.split(' '));
    let flags = BTreeSet::from_iter(words.iter().filter(|it| it.starts_with('-')));
    let kept = words.iter().take(2).chain(flags);
    kept.map(|it| (*it).to_owned()).collect()
}

impl Operator {
    pub(super) fn new(seed: u64, sites: [&Site; 2]) -> Operator {
        let home = tempfile::tempdir().unwrap();
        for site in sites {
            let endpoint = endpoints(&site.brokers);
            let arguments = ["context", "add", site.name, "--endpoint", &endpoint];
            let output = headwater_with_home(home.path(), &arguments);
            assert!(output.status.success(), "{output:?}");
        }
        Operator {
            seed,
            home,
            used: RefCell::default(),
        }
    }

    pub(super) fn assert_guide_was_followed(&self) {
        let guide = std::fs::read_to_string(repository().join(GUIDE)).unwrap();
        let commands = guide.lines().filter_map(|it| it.strip_prefix("headwater "));
        let documented = commands.map(form).collect();
        let used = self.used.borrow();
        let missing = Vec::from_iter(used.difference(&documented));
        assert!(missing.is_empty(), "{GUIDE} lacks {missing:?}");
    }

    /// Returns the command's standard output and standard error, as an error if it has failed.
    fn try_run(&self, site: &Site, command: &str) -> Result<String, String> {
        let line = format!("{command} --context {}", site.name);
        self.used.borrow_mut().insert(form(&line));
        let started = Instant::now();
        let output = headwater_with_home(self.home.path(), &Vec::from_iter(line.split(' ')));
        if command.starts_with("mirror") {
            eprintln!("{}: {line}: {:.1?}", self.seed, started.elapsed());
        }
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        if output.status.success() {
            Ok(text)
        } else {
            Err(format!("{line}: {}\n{text}", output.status))
        }
    }

    fn run(&self, site: &Site, command: &str) -> String {
        let result = self.try_run(site, command);
        result.unwrap_or_else(|error| panic!("{error}"))
    }

    pub(super) fn set_up(&self, primary: &Site, standby: &Site) {
        standby.add_source(primary);
        primary.add_source(standby);
        self.run(standby, &format!("mirror create {}", primary.name));
        self.wait_for_copy(primary, standby);
    }

    fn wait_for_copy(&self, primary: &Site, standby: &Site) {
        self.run(standby, &format!("mirror describe {} --wait", primary.name));
    }

    pub(super) fn verify(&self, primary: &Site, standby: &Site) {
        self.run(standby, &format!("mirror verify {}", primary.name));
    }

    pub(super) fn pause(&self, primary: &Site, standby: &Site) {
        // A mirror names topics as Kafka does.
        let topics = TOPICS.map(|(topic, _)| topic.replace('/', ".")).join(",");
        self.run(
            standby,
            &format!("mirror pause {} --topics {topics}", primary.name),
        );
    }

    /// Switches without loss. The clients must have stopped.
    pub(super) fn switch(&self, primary: &Site, standby: &Site) {
        for topic in TOPICS.map(|it| it.0).into_iter().chain([DEAD_LETTERS]) {
            self.run(primary, &format!("topic edit {topic} --read-only"));
        }
        // A blocker that only time removes, such as a lag, tells the operator to wait.
        let promote =
            || match self.try_run(standby, &format!("mirror promote {} --yes", primary.name)) {
                Err(error) if !error.contains("wait") => panic!("{error}"),
                result => result.inspect_err(|error| eprintln!("{}: {error}", self.seed)),
            };
        let wait = Wait::seconds(90).every_ms(1_000);
        wait.until_blocking("the promotion passes", promote);
    }

    pub(super) fn fail_over(&self, primary: &Site, standby: &Site) {
        for mode in ["--dry-run", "--yes"] {
            self.run(
                standby,
                &format!("mirror promote {} --accept-loss {mode}", primary.name),
            );
        }
    }

    /// Makes the old primary a standby. Returns the records in the files that the command names.
    pub(super) fn reverse(&self, old: &Site, new: &Site) -> BTreeSet<Id> {
        let directory = self.home.path().join(format!("saved-{}", old.name));
        let command = format!(
            "mirror reverse {0} --from {0} --save {1}",
            new.name,
            directory.display()
        );
        self.run(old, &format!("{command} --dry-run"));
        let output = self.run(old, &format!("{command} --yes"));
        self.wait_for_copy(new, old);
        let named = output.split_whitespace().map(Path::new);
        let files = named.filter(|it| it.starts_with(&directory) && it.is_file());
        files.flat_map(saved_records).collect()
    }
}

fn saved_records(file: &Path) -> Vec<Id> {
    let text = std::fs::read_to_string(file).unwrap();
    let id = |line| {
        let record: Value = serde_json::from_str(line).unwrap();
        let headers = record["headers"].as_array().unwrap();
        let header = headers.iter().find(|it| it["name"] == ID_HEADER).unwrap();
        header["value"].as_str().unwrap().parse().unwrap()
    };
    text.lines().map(id).collect()
}
