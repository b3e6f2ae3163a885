//! Worker processes of both protocols, whose events go to one history.

use std::io::{BufRead as _, BufReader, PipeWriter};
use std::os::unix::process::ExitStatusExt as _;
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;

use headwater_e2e::job_history::History;
use headwater_e2e::{Process, kafka_clients, repository};
use rustix::process::Signal;

use crate::cluster::{Cluster, GROUP};
use crate::fixture::TOPIC;

/// Number of workers in a team. One is Kafka's share consumer, and the others use the Rust SDK.
pub(super) const TEAM_SIZE: usize = 5;

pub(super) struct Workers {
    teams: Vec<Vec<Process>>,
    started: usize,
    pipe: PipeWriter,
    reader: JoinHandle<()>,
    history: Arc<Mutex<History>>,
}

impl Workers {
    pub(super) fn new(history: History) -> Workers {
        let (events, pipe) = std::io::pipe().unwrap();
        let history = Arc::new(Mutex::new(history));
        let shared = history.clone();
        let reader = std::thread::spawn(move || {
            for line in BufReader::new(events).lines() {
                shared.lock().unwrap().record(&line.unwrap());
            }
        });
        Workers {
            teams: Vec::new(),
            started: 0,
            pipe,
            reader,
            history,
        }
    }

    pub(super) fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap()
    }

    pub(super) fn start_team(&mut self, cluster: &Cluster) {
        let mut endpoints: Vec<_> = cluster.brokers.iter().map(|it| it.endpoint()).collect();
        let team = (0..TEAM_SIZE).map(|index| {
            self.started += 1;
            let mut command;
            if index == 0 {
                command = Command::new(repository().join("e2e/clients/kafka/run"));
                command.env("HEADWATER_KAFKA_CLIENTS", kafka_clients());
                command.args(["queue-worker", &cluster.bootstrap, TOPIC, GROUP]);
                command.arg(format!("kafka-{}", self.started));
            } else {
                endpoints.rotate_left(1);
                command = Command::new(env!("CARGO_BIN_EXE_queue-worker"));
                command.args([&endpoints.join(","), GROUP]);
                command.arg(format!("grpc-{}", self.started));
            }
            Process::start(command.stdout(self.pipe.try_clone().unwrap())).unwrap()
        });
        self.teams.push(team.collect());
    }

    pub(super) fn kill_team(&mut self, index: usize) {
        for mut worker in self.teams.remove(index) {
            let status = worker.kill();
            assert_eq!(
                status.signal(),
                Some(Signal::KILL.as_raw()),
                "a worker has ended with {status}"
            );
        }
    }

    pub(super) fn finish(mut self) -> History {
        while !self.teams.is_empty() {
            self.kill_team(0);
        }
        drop(self.pipe);
        self.reader.join().unwrap();
        Arc::into_inner(self.history).unwrap().into_inner().unwrap()
    }
}
