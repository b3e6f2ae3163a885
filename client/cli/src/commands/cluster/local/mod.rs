//! `headwater cluster start`: runs several brokers on this machine, each in its own process.

mod control;
mod places;
mod ports;
mod processes;
mod restarts;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use headwater_broker::config::{ConfigError, Machine};
use headwater_broker::config::{RawConfig, Settings, print};
use headwater_client::types::{Broker, BrokerState};
use headwater_client::{Client, ENDPOINT_ENV};

pub(crate) use self::control::{RestartArgs, restart};
use self::places::{Places, Way};
use self::processes::{Ended, Processes};
use self::restarts::{Restarts, first_ready};
use crate::commands::local::{LocalArgs, advertised, program};
use crate::failure::{Failure, Outcome};
use crate::output::{columns, line};
use crate::session::Session;
use crate::stop::stop_signal;
use crate::units::{show_duration, show_many};

const DATA_DIR_DEFAULT: &str = "headwater-cluster";

/// Interval between polls for broker readiness.
const LOOK_INTERVAL: Duration = Duration::from_millis(200);

/// If startup takes longer than this, the user is pointed to the broker logs.
const PATIENCE: Duration = Duration::from_secs(15);

/// Start a local cluster of several brokers
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Each broker is a process, with a directory, a log and a configuration file in the data directory.
--listen, --kafka and --http are the first broker's addresses; the others take the next free ports.
Ctrl-C stops all brokers. `headwater cluster restart N` restarts one, also after it was killed.

The same command on the same directory brings the cluster back with its data and its ports; address
flags then apply to that run only. With a higher --brokers more of them join, and keep the ports
that they get. Remove the directory to start afresh.")]
#[command(mut_arg("data_dir", |arg| arg.default_value(DATA_DIR_DEFAULT)))]
pub(crate) struct StartArgs {
    /// Number of brokers [default: as in the data directory, or 3]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=9))]
    brokers: Option<u16>,
    #[command(flatten)]
    local: LocalArgs,
}

/// Arguments passed to each broker process.
#[derive(Debug, clap::Args)]
pub(crate) struct BrokerArgs {
    #[command(flatten)]
    broker: headwater_broker::args::Args,
}

/// Runs the cluster until Ctrl-C, or until no broker is left.
pub(crate) async fn start(args: StartArgs, session: &Session) -> Outcome {
    let started = Instant::now();
    let stop = stop_signal();
    tokio::pin!(stop);
    let (places, mut control) = Places::prepare(&args.local, args.brokers)?;
    let page = Page {
        session,
        places: &places,
    };
    let count = show_many(places.ways.len(), "broker");
    let dir = places.dir.display();
    session
        .talk
        .note(format!("starting {count}, data in {dir}"));
    let config = session.client_config(&places.endpoint());
    let client = Client::connect_lazy(config.request_timeout(Duration::from_secs(2)));
    let client = client.map_err(|error| Failure::from_client("find the brokers", &error))?;
    let mut processes = Processes::default();
    // New brokers join one at a time, so that their ids match their directory numbers.
    let (present, mut new): (Vec<_>, VecDeque<_>) = places.in_order();
    for way in present {
        processes.start(&places, way)?;
    }
    let mut restarts = Restarts::default();
    let (mut is_ready, mut is_late) = (false, false);
    loop {
        let look = async {
            tokio::time::sleep(LOOK_INTERVAL).await;
            client.admin().brokers().await.unwrap_or_default()
        };
        let restarting = restarts.starting(&processes);
        tokio::select! {
            _ = &mut stop => break,
            ended = processes.next_end() => {
                restarts.on_exit(&ended, &places, &mut processes).await;
                if !processes.is_up(&ended.way) {
                    page.ended(&ended, processes.is_empty())?;
                }
                if processes.is_empty() {
                    return Err(nothing_left(&ended));
                }
            }
            request = control.next() => {
                let (number, count) = (request.broker, places.ways.len());
                match places.ways.iter().find(|way| way.number == number) {
                    None => request.respond(&Err(format!("the cluster has brokers 1 to {count}"))).await,
                    Some(way) if new.iter().any(|new| new.number == way.number) => {
                        request.respond(&Err("it has not joined the cluster yet".to_owned())).await;
                    }
                    Some(way) => restarts.begin(request, way, &places, &mut processes).await,
                }
            }
            way = first_ready(restarting) => {
                let process = processes.id(&way);
                page.restarted(&way, process)?;
                restarts.finish(&way, Ok(process)).await;
            }
            brokers = look, if !is_ready => {
                let is_live = |way: &&Way| id_of(way, &brokers).is_some();
                if !processes.running().all(|way| is_live(&way)) {
                    if started.elapsed() > PATIENCE && !std::mem::replace(&mut is_late, true) {
                        let logs = places.dir.join("broker-*.log");
                        let logs = logs.display();
                        session.talk.note(format!("some brokers are not ready yet; see {logs}"));
                    }
                    continue;
                }
                match new.pop_front() {
                    Some(way) => processes.start(&places, way)?,
                    None => {
                        is_ready = true;
                        page.ready(started, &processes, &brokers)?;
                    }
                }
            }
        }
    }
    // Callers of `cluster restart` learn at once that the cluster stops.
    drop((control, restarts));
    let stopping = Instant::now();
    tokio::select! {
        () = processes.stop() => {}
        _ = stop_signal() => {
            return Err(Failure::new("interrupted while the brokers were stopping").why("the brokers finish stopping in the background"));
        }
    }
    let took = show_duration(stopping.elapsed());
    line(&format!(
        "\nAll brokers have stopped in {took}. The data stays in {dir}."
    ))
}

/// Runs one broker until stdin closes, which also happens when the parent process exits.
pub(crate) async fn run_broker(args: BrokerArgs) -> Outcome {
    let (raw, settings) = settings(&args.broker).map_err(|error| {
        // One line, which `cluster start` repeats from the log.
        Failure::usage(format!(
            "the broker cannot run with these settings: {error}"
        ))
    })?;
    if args.broker.print_config {
        return line(print(&raw, &settings).trim_end());
    }
    let stop = async {
        let orphaned = tokio::task::spawn_blocking(|| {
            drop(std::io::copy(&mut std::io::stdin(), &mut std::io::sink()));
        });
        tokio::select! {
            _ = orphaned => {}
            _ = stop_signal() => {}
        }
    };
    let ran = headwater_broker::run(settings, stop).await;
    ran.map_err(|error| Failure::new(format!("the broker has failed: {error:#}")))
}

/// Reads settings from the file and flags only. Environment variables are ignored, because all
/// brokers would inherit the same ones.
fn settings(args: &headwater_broker::args::Args) -> Result<(RawConfig, Settings), ConfigError> {
    let layers = args.layers(std::iter::empty())?;
    let raw = RawConfig::read(&layers)?;
    let settings = Settings::parse(&raw, &Machine::detect()?)?;
    Ok((raw, settings))
}

/// Returns the broker's id if it is registered and not fenced.
fn id_of(way: &Way, brokers: &[Broker]) -> Option<i32> {
    let address = advertised(way.listen.client);
    let mut brokers = brokers.iter();
    let found = brokers.find(|broker| broker.address == address)?;
    (found.state() != BrokerState::Fenced).then_some(found.broker_id)
}

fn nothing_left(last: &Ended) -> Failure {
    Failure::new("no broker is left")
        .why(&last.why)
        .fix(format!("see {}", last.log.display()))
}

/// Prints cluster status for the user.
struct Page<'a> {
    session: &'a Session,
    places: &'a Places,
}

impl Page<'_> {
    fn ended(&self, ended: &Ended, is_last: bool) -> Outcome {
        let paint = self.session.talk.out;
        let others = if is_last {
            ""
        } else {
            "; the others keep running"
        };
        let (name, why, log) = (ended.way.name(), &ended.why, ended.log.display());
        line(&format!(
            "{} {name} has ended{others} ({why}; its log is {log})",
            paint.red("✗")
        ))?;
        if is_last {
            return Ok(());
        }
        let command = paint.cyan(self.restart_command(&ended.way));
        line(&format!("  start it again with: {command}"))
    }

    fn restarted(&self, way: &Way, process: u32) -> Outcome {
        let mark = self.session.talk.out.green("✓");
        line(&format!(
            "{mark} {} restarted, as process {process}",
            way.name()
        ))
    }

    /// The path is absolute, because another terminal may be in another directory.
    fn restart_command(&self, way: &Way) -> String {
        let dir = &self.places.dir;
        let dir = std::path::absolute(dir).unwrap_or_else(|_| dir.clone());
        let dir = shell_word(&dir.to_string_lossy());
        format!(
            "{} cluster restart {} --data-dir {dir}",
            program(),
            way.number
        )
    }

    fn ready(&self, since: Instant, processes: &Processes, brokers: &[Broker]) -> Outcome {
        let paint = self.session.talk.out;
        let count = show_many(processes.running().count(), "broker");
        let took = paint.dim(show_duration(since.elapsed()));
        line(&format!(
            "{} {} ready  {took}\n",
            paint.green("✓"),
            paint.bold(count)
        ))?;
        let row = |way: &Way| {
            vec![
                id_of(way, brokers).map_or_else(String::new, |id| id.to_string()),
                way.listen.client.to_string(),
                way.listen.kafka.to_string(),
                way.listen.http.to_string(),
                processes.id(way).to_string(),
                self.places.dir.join(way.name()).display().to_string(),
            ]
        };
        let header = ["id", "clients", "kafka", "metrics", "process", "data"];
        line(&columns(&header, &[0, 4], processes.running().map(row)))?;
        let program = program();
        let next = [
            format!("export {ENDPOINT_ENV}={}", self.places.endpoint()),
            format!("{program} cluster brokers"),
            format!("{program} topic create orders --partitions 6"),
            format!("{program} topic describe orders"),
        ];
        line(&format!(
            "\n{} in another terminal:\n",
            paint.bold("Try next")
        ))?;
        for command in next {
            line(&format!("  {}", paint.cyan(command)))?;
        }
        if let Some(way) = self.places.ways.last() {
            line(
                "\nKill a process to see the others take over. To restart one broker, killed or not:\n",
            )?;
            line(&format!("  {}", paint.cyan(self.restart_command(way))))?;
        }
        line("\nServing until Ctrl-C.")
    }
}

fn shell_word(text: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "/._-".contains(c);
    if text.chars().all(is_plain) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', r"'\''"))
    }
}
