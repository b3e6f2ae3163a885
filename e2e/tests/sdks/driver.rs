//! Each SDK has a driver: a small program that takes a command from the test, carries it out with
//! the SDK, and prints events. This module runs a driver and collects those events. `sdk/README.md`
//! describes the protocol.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use headwater_e2e::{Process, repository};

use crate::{Site, TIMEOUT, USER};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Sdk {
    Rust,
    Python,
    Asyncio,
    Go,
    TypeScript,
}

impl Sdk {
    const ALL: [Sdk; 5] = [
        Sdk::Rust,
        Sdk::Python,
        Sdk::Asyncio,
        Sdk::Go,
        Sdk::TypeScript,
    ];

    /// Returns the SDKs to test: those named in `HEADWATER_SDKS`, or else all.
    pub(crate) fn selected() -> Vec<Sdk> {
        let Ok(names) = std::env::var("HEADWATER_SDKS") else {
            return Sdk::ALL.into();
        };
        let find = |name: &str| {
            let sdk = Sdk::ALL.into_iter().find(|it| it.name() == name);
            sdk.unwrap_or_else(|| panic!("HEADWATER_SDKS: no SDK has the name `{name}`"))
        };
        names.split(',').map(find).collect()
    }

    /// Returns the directories of the selected SDKs that are not in Rust.
    pub(crate) fn directories() -> BTreeSet<&'static str> {
        Sdk::selected()
            .into_iter()
            .filter_map(Sdk::directory)
            .collect()
    }

    fn directory(self) -> Option<&'static str> {
        match self {
            Sdk::Rust => None,
            Sdk::Python | Sdk::Asyncio => Some("sdk/python"),
            Sdk::Go => Some("sdk/go"),
            Sdk::TypeScript => Some("sdk/typescript"),
        }
    }

    /// The SDK's name, which the tests also use for its topic and its group.
    pub(crate) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    fn command(self, site: &Site) -> Command {
        let Some(directory) = self.directory() else {
            let mut command = Command::new(env!("CARGO_BIN_EXE_sdk-driver"));
            command
                .env("HEADWATER_ENDPOINT", site.endpoints())
                .env("HEADWATER_CA_FILE", site.cluster.path("tls/ca.crt"))
                .env("HEADWATER_USER", USER)
                .env(
                    "HEADWATER_PASSWORD_FILE",
                    site.cluster.path(&format!("{USER}.password")),
                );
            return command;
        };
        let usual = repository().join(directory).join("driver");
        let mut command = Command::new(site.drivers.get(directory).unwrap_or(&usual));
        command
            .args((self == Sdk::Asyncio).then_some("--asyncio"))
            .env_remove("HEADWATER_ENDPOINT")
            .env("HEADWATER_CONTEXTS", site.cluster.path("context.yaml"));
        command
    }
}

/// A record's value, and its place in the topic.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Stored {
    pub(crate) partition: u32,
    pub(crate) offset: u64,
    pub(crate) value: String,
}

/// The lines that one or more drivers have printed.
#[derive(Clone, Default)]
pub(crate) struct Events(Arc<Mutex<Vec<String>>>);

impl Events {
    pub(crate) fn lines(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }

    /// Returns the records in the lines that start with `kind`.
    pub(crate) fn records(&self, kind: &str) -> Vec<Stored> {
        let parse = |line: &String| match line.split(' ').collect::<Vec<_>>()[..] {
            [first, value, partition, offset] if first == kind => Some(Stored {
                partition: partition.parse().unwrap(),
                offset: offset.parse().unwrap(),
                value: value.to_owned(),
            }),
            _ => None,
        };
        self.0.lock().unwrap().iter().filter_map(parse).collect()
    }

    /// Returns the rest of each line that starts with `kind`.
    pub(crate) fn arguments(&self, kind: &str) -> Vec<String> {
        let rest = |line: &String| Some(line.strip_prefix(kind)?.strip_prefix(' ')?.to_owned());
        self.0.lock().unwrap().iter().filter_map(rest).collect()
    }

    pub(crate) fn take_errors(&self) -> Vec<String> {
        let mut lines = self.0.lock().unwrap();
        lines.extract_if(.., |it| it.starts_with("error")).collect()
    }
}

pub(crate) struct Driver {
    process: Process,
    reader: JoinHandle<()>,
}

impl Driver {
    /// Starts an SDK's driver with the space-separated `arguments`.
    pub(crate) fn start(sdk: Sdk, site: &Site, arguments: &str, events: &Events) -> Driver {
        let mut command = sdk.command(site);
        command
            .args(arguments.split(' '))
            .env("HEADWATER_CLIENT_RACK", site.rack.unwrap_or_default())
            .envs(
                site.has_default_timeouts
                    .then_some(("DEFAULT_TIMEOUTS", "1")),
            )
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut process =
            Process::start(&mut command).expect("the SDK's `check` has built its driver");
        let (output, events) = (
            BufReader::new(process.take_stdout().unwrap()),
            events.clone(),
        );
        let reader = std::thread::spawn(move || {
            for line in output.lines() {
                events.0.lock().unwrap().push(line.unwrap());
            }
        });
        Driver { process, reader }
    }

    /// Runs a command that must end and succeed.
    pub(crate) fn run(sdk: Sdk, site: &Site, arguments: &str) -> Events {
        let events = Events::default();
        let has_succeeded = Driver::start(sdk, site, arguments, &events).wait();
        assert!(
            has_succeeded,
            "{sdk:?}: {arguments}: {:?}",
            events.take_errors()
        );
        events
    }

    /// Closes the driver's standard input, which asks it to finish.
    pub(crate) fn close_input(&mut self) {
        drop(self.process.take_stdin());
    }

    /// Asks the driver to finish, and fails unless it succeeds.
    #[track_caller]
    pub(crate) fn finish(mut self, events: &Events) {
        self.close_input();
        assert!(self.wait(), "{:?}", events.take_errors());
    }

    /// Waits for the exit and the last line. Returns whether the driver has succeeded.
    pub(crate) fn wait(mut self) -> bool {
        let status = self.process.wait(TIMEOUT).expect("the driver exits");
        self.reader.join().unwrap();
        status.success()
    }

    pub(crate) fn kill(mut self) {
        self.process.kill();
        self.reader.join().unwrap();
    }
}
