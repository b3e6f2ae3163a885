//! `headwater quickstart`: starts an in-process broker, then produces and consumes 842 real
//! flights.

mod broker;
mod flights;
mod group;
mod mirror;

use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use headwater_client::types::{Finding, Severity, Topic, TopicConfig};
use headwater_client::{Admin, Client, ConsumerRecord, Error, ProducerConfig};

use self::broker::LocalBroker;
use self::flights::{ReadBack, SAMPLE, format_record};
use super::local::{self, LocalArgs};
use super::produce::send::{Defaults, Sender};
use crate::failure::{Failure, Outcome};
use crate::output::print_line;
use crate::position::StartPosition;
use crate::records::format::InputLayout;
use crate::records::read::{ReadPlan, Sink, read};
use crate::records::source::{ReadOptions, Source};
use crate::session::Session;
use crate::signal::stop_signal;
use crate::units::{format_count, format_duration, pluralize};

const TOPIC: &str = "flights";

const PARTITIONS: u32 = 6;

/// The next steps that the quickstart suggests after its tour.
struct Suggestions {
    /// Each command with its description.
    commands: &'static [(&'static str, &'static str)],
    page_title: &'static str,
    /// A path in the web console.
    page: &'static str,
}

const SUGGESTIONS: Suggestions = Suggestions {
    commands: &[
        (
            "consume flights --from @2013-01-01T12:00-05:00 -o json",
            "everything from 12:00 on",
        ),
        ("tail flights", "the newest ten, then whatever comes"),
        (
            "produce flights -k N730MQ <<< 'hello'",
            "a record to the partition of that key",
        ),
        ("topic describe flights", "partitions, offsets, settings"),
        ("perf e2e", "latency from producer to consumer"),
    ],
    page_title: "See the flights",
    page: "/records?topic=flights",
};

/// Start a local broker with 842 sample flights
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The flights left New York on 2013-01-01. The data directory is kept: a second quickstart finds the
topic there and loads nothing twice. Remove the directory to start afresh.")]
pub(crate) struct Args {
    #[command(flatten)]
    local: LocalArgs,
    /// Address of the web console [default: 127.0.0.1:7690]
    #[arg(long, value_name = "IP:PORT")]
    console: Option<SocketAddr>,
    /// Address of the schema registry [default: 127.0.0.1:8081]
    #[arg(long, value_name = "IP:PORT")]
    registry: Option<SocketAddr>,
    #[command(flatten)]
    mirror: mirror::MirrorArgs,
    /// Exit after the tour
    #[arg(long)]
    once: bool,
}

pub(crate) async fn run(args: Args, session: &Session) -> Outcome {
    let started = Instant::now();
    let servers = args.mirror.servers.as_deref();
    let is_mirroring = servers.is_some() || mirror::source_file(&args.local.data_dir).exists();
    let broker = LocalBroker::start(&args, is_mirroring, session.ui).await?;
    let stop = stop_signal();
    tokio::pin!(stop);
    let console = Console {
        session,
        endpoint: broker.endpoint(),
    };
    console.step(
        "broker",
        started,
        &format!("listens on {}", console.endpoint),
    )?;
    if let Some(kafka) = broker.kafka_endpoint() {
        console.detail(&format!("and on {kafka} for Kafka clients"))?;
    }
    if let Some(registry) = broker.registry_endpoint() {
        console.detail(&format!("schema registry on http://{registry}"))?;
    }
    console.detail(&format!(
        "metrics on http://{}/metrics",
        broker.http_endpoint()
    ))?;
    console.detail(&format!("data in {}", args.local.data_dir.display()))?;
    let tour = async {
        match servers {
            Some(servers) => mirror::tour(&console, servers, &args).await,
            None => tour(&console).await,
        }
    };
    let outcome = tokio::select! {
        outcome = tour => outcome.map(|()| false),
        _ = &mut stop => Ok(true),
    };
    if let Ok(false) = outcome
        && !args.once
    {
        let suggestions = servers.map_or(SUGGESTIONS, |_| mirror::SUGGESTIONS);
        console.next_commands(&suggestions, broker.web_endpoint())?;
        let failed = tokio::select! {
            _ = &mut stop => None,
            failure = broker.wait_for_failure() => Some(failure),
        };
        if let Some(failure) = failed {
            return Err(failure);
        }
        print_line("")?;
    }
    let stopping = Instant::now();
    let stopped = broker.stop().await;
    outcome?;
    stopped?;
    console.step(
        "stopped",
        stopping,
        &format!("the data stays in {}", args.local.data_dir.display()),
    )
}

/// Prints the steps of the tour.
struct Console<'a> {
    session: &'a Session,
    endpoint: String,
}

impl Console<'_> {
    async fn connect(&self) -> Outcome<Client> {
        Client::connect(self.session.client_config(&self.endpoint))
            .await
            .map_err(failed("connect to the new broker"))
    }

    /// Prints a completed step and its duration.
    fn step(&self, name: &str, started: Instant, detail: &str) -> Outcome {
        let took = format_duration(started.elapsed());
        self.title(
            name,
            &format!("{detail}  {}", self.session.ui.out.dim(took)),
        )
    }

    /// Prints a step without a duration.
    fn title(&self, name: &str, detail: &str) -> Outcome {
        let paint = self.session.ui.out;
        let name = paint.bold(format_args!("{name:10}"));
        print_line(&format!("{} {name} {detail}", paint.green("✓")))
    }

    /// Prints a detail line below the last step.
    fn detail(&self, text: &str) -> Outcome {
        print_line(&format!("             {text}"))
    }

    fn next_commands(&self, suggestions: &Suggestions, web_endpoint: Option<String>) -> Outcome {
        let paint = self.session.ui.out;
        let program = local::program_name();
        print_line(&format!(
            "\n{} in another terminal:\n",
            paint.bold("Try next")
        ))?;
        if self.endpoint != local::CLIENT_DEFAULT.to_string() {
            let export = format!(
                "export {}={}",
                headwater_client::ENDPOINT_ENV,
                self.endpoint
            );
            print_line(&format!("  {}", paint.cyan(export)))?;
        }
        for (command, about) in suggestions.commands {
            let command = format!("{program} {command}");
            print_line(&format!("  {}", paint.dim(format_args!("# {about}"))))?;
            print_line(&format!("  {}", paint.cyan(command)))?;
        }
        if let Some(web) = web_endpoint {
            let link = paint.cyan(format_args!("http://{web}{}", suggestions.page));
            print_line(&format!(
                "\n{} in the web console: {link}",
                paint.bold(suggestions.page_title)
            ))?;
        }
        print_line(&format!(
            "\nServing on {} until Ctrl-C.",
            paint.bold(&self.endpoint)
        ))
    }
}

/// Loads the sample, then reads it back in five ways: in full, by key, by timestamp, the last five
/// records, and as a consumer group.
async fn tour(console: &Console<'_>) -> Outcome {
    let client = console.connect().await?;
    let admin = client.admin();
    let existing_records = ensure_topic(console, &admin).await?;
    if existing_records == 0 {
        check_health(&admin).await?;
        load(console, &client).await?;
    }
    read_all(console, &client).await?;
    read_from_noon(console, &client).await?;
    read_last(console, &client).await?;
    group::consume_as_group(console, &client).await
}

/// Creates the topic if it is missing. Returns the number of records it holds.
async fn ensure_topic(console: &Console<'_>, admin: &Admin) -> Outcome<u64> {
    let started = Instant::now();
    match admin
        .create_topic(TOPIC, PARTITIONS, TopicConfig::default(), false)
        .await
    {
        Ok(Topic {
            name, partitions, ..
        }) => {
            console.step(
                "topic",
                started,
                &format!("{name} created with {}", pluralize(partitions, "partition")),
            )?;
            Ok(0)
        }
        Err(error) if Failure::topic_exists(&error) => {
            let partitions = admin
                .list_partitions(TOPIC)
                .await
                .map_err(failed("find the topic"))?;
            let gaps = admin
                .topic_gaps(TOPIC)
                .await
                .map_err(failed("find the topic"))?;
            let record_count: u64 = partitions
                .iter()
                .map(|p| gaps.count_outside(p.partition, p.log_start_offset..p.high_watermark))
                .sum();
            let detail = format!(
                "{TOPIC} is there already, with {} records",
                format_count(record_count)
            );
            console.step("topic", started, &detail)?;
            if record_count > 0 {
                console
                    .detail("nothing is loaded twice; remove the data directory to start afresh")?;
            }
            Ok(record_count)
        }
        Err(error) => Err(failed("create the topic")(error)),
    }
}

/// Fails early on a critical finding, such as a full disk. Without this check, the producer would
/// retry until its timeout.
async fn check_health(admin: &Admin) -> Outcome {
    let health = admin.health().await;
    check_findings(health.map_err(failed("inspect the new broker"))?.findings)
}

fn check_findings(findings: Vec<Finding>) -> Outcome {
    let mut findings = findings.into_iter();
    match findings.find(|finding| finding.severity() == Severity::Critical) {
        Some(finding) => Err(Failure::new("the broker cannot store the flights")
            .why(format!("{}: {}", finding.subject, finding.message))
            .fix(finding.remedy)),
        None => Ok(()),
    }
}

async fn load(console: &Console<'_>, client: &Client) -> Outcome {
    let started = Instant::now();
    let config = ProducerConfig::new().delivery_timeout(console.session.delivery_timeout());
    let producer = client
        .producer(config)
        .map_err(failed("send the flights"))?;
    let defaults = Defaults {
        topic: TOPIC.into(),
        partition: None,
        key: None,
        headers: Vec::new(),
        delay: None,
    };
    let bar = indicatif::ProgressBar::hidden();
    let ui = console.session.ui;
    let mut sender = Sender::new(producer, defaults, None, None, bar, ui);
    let sample = Source::text("the sample", SAMPLE);
    sender
        .send_all(&mut sample.start(ReadOptions::all(InputLayout::Ndjson)))
        .await?;
    let sent = sender.finish().await;
    if let Some((_, error)) = sent.failure {
        return Err(failed("send the flights")(error));
    }
    let detail = format!(
        "{} flights of 2013-01-01 stored and synced, keyed by tail number",
        format_count(sent.stored)
    );
    console.step("produce", started, &detail)?;
    let counts: Vec<_> = (0..PARTITIONS)
        .map(|partition| {
            sent.stored_by_partition
                .get(&partition)
                .copied()
                .unwrap_or(0)
                .to_string()
        })
        .collect();
    console.detail(&format!("per partition: {}", counts.join(", ")))
}

async fn read_all(console: &Console<'_>, client: &Client) -> Outcome {
    let started = Instant::now();
    let mut read_back = ReadBack::default();
    read(client, &plan(StartPosition::Begin), &mut read_back).await?;
    let result = read_back.finish()?;
    console.step("consume", started, &result.summary)?;
    if let Some(note) = result.note {
        console.detail(&console.session.ui.out.yellow(note))?;
    }
    let Some(key) = result.key else {
        return Ok(());
    };
    console.title("one key", &key.summary)?;
    for record in &key.records {
        console.detail(&format_record(record))?;
    }
    Ok(())
}

async fn read_from_noon(console: &Console<'_>, client: &Client) -> Outcome {
    let started = Instant::now();
    let noon_ms = flights::NOON_MS;
    let mut counter = CountSince {
        from_ms: noon_ms,
        count: 0,
        first: None,
    };
    read(client, &plan(StartPosition::Time(noon_ms)), &mut counter).await?;
    let detail = format!(
        "{} from 12:00 (New York) on, found by timestamp",
        pluralize(counter.count, "record")
    );
    console.step("by time", started, &detail)?;
    match counter.first {
        Some(first) => console.detail(&format_record(&first)),
        None => Ok(()),
    }
}

async fn read_last(console: &Console<'_>, client: &Client) -> Outcome {
    let started = Instant::now();
    let mut last = Collector::default();
    read(client, &plan(StartPosition::Last(5)), &mut last).await?;
    console.step("the last 5", started, "by timestamp, over all partitions")?;
    for record in &last.records {
        console.detail(&format_record(record))?;
    }
    Ok(())
}

fn plan(from: StartPosition) -> ReadPlan {
    ReadPlan {
        topics: vec![TOPIC.to_owned()],
        partitions: Vec::new(),
        from,
        until: None,
        follow: false,
    }
}

/// Counts the records at or after a timestamp. A read by timestamp starts each partition at the
/// first such record, but later offsets may still hold older timestamps, which are not counted.
struct CountSince {
    from_ms: i64,
    count: u64,
    first: Option<ConsumerRecord>,
}

impl Sink for CountSince {
    fn record(&mut self, record: &ConsumerRecord) -> Outcome<ControlFlow<()>> {
        if record.timestamp_ms >= self.from_ms {
            self.count += 1;
            if self
                .first
                .as_ref()
                .is_none_or(|first| record.timestamp_ms < first.timestamp_ms)
            {
                self.first = Some(record.clone());
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    fn flush(&mut self) -> Outcome {
        Ok(())
    }
}

/// Collects the records read. Only for small reads.
#[derive(Default)]
struct Collector {
    records: Vec<ConsumerRecord>,
}

impl Sink for Collector {
    fn record(&mut self, record: &ConsumerRecord) -> Outcome<ControlFlow<()>> {
        self.records.push(record.clone());
        Ok(ControlFlow::Continue(()))
    }

    fn flush(&mut self) -> Outcome {
        Ok(())
    }
}

fn failed(action: &str) -> impl Fn(Error) -> Failure {
    move |error| Failure::from_client(action, &error)
}

/// Timeout of a graceful shutdown.
const STOP_TIMEOUT: Duration = Duration::from_secs(15);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_disk_is_reported_before_producing() {
        let finding = |severity: Severity, message: &str| Finding {
            severity: severity.into(),
            subject: "disk".to_owned(),
            message: message.to_owned(),
            remedy: "make room".to_owned(),
            ..Finding::default()
        };
        let warning = finding(Severity::Warning, "the clock is suspect");
        assert!(check_findings(vec![warning.clone()]).is_ok());
        let full = finding(Severity::Critical, "there is no free space");
        let failure = check_findings(vec![warning, full]).unwrap_err();
        assert_eq!(failure.why.as_deref(), Some("disk: there is no free space"));
        assert_eq!(failure.fix.as_deref(), Some("make room"));
    }
}
