//! `headwater quickstart`: starts an in-process broker, then produces and consumes 842 real
//! flights.

mod broker;
mod flights;
mod group;

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use headwater_client::types::{Finding, Severity, Topic, TopicConfig};
use headwater_client::{Admin, Client, ConsumerRecord, Error, ProducerConfig};

use self::broker::LocalBroker;
use self::flights::{ReadBack, SAMPLE, show};
use super::local::{self, LocalArgs};
use super::produce::send::{Defaults, Sender};
use crate::failure::{Failure, Outcome};
use crate::output::line;
use crate::position::From;
use crate::records::form::Form;
use crate::records::read::{ReadPlan, Sink, read};
use crate::records::source::{Reading, Source};
use crate::session::Session;
use crate::stop::stop_signal;
use crate::units::{show_count, show_duration, show_many};

const TOPIC: &str = "flights";

const PARTITIONS: u32 = 6;

/// Suggested next commands and their descriptions.
const NEXT: [(&str, &str); 5] = [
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
];

/// Start a local broker with 842 sample flights
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The flights left New York on 2013-01-01. The data directory is kept: a second quickstart finds the
topic there and loads nothing twice. Remove the directory to start afresh.")]
pub(crate) struct Args {
    #[command(flatten)]
    local: LocalArgs,
    /// Exit after the tour
    #[arg(long)]
    once: bool,
}

pub(crate) async fn run(args: Args, session: &Session) -> Outcome {
    let started = Instant::now();
    let stop = stop_signal();
    tokio::pin!(stop);
    let broker = LocalBroker::start(&args.local, session.talk).await?;
    let page = Page {
        session,
        endpoint: broker.endpoint(),
    };
    page.step("broker", started, &format!("listens on {}", page.endpoint))?;
    if let Some(kafka) = broker.kafka_endpoint() {
        page.more(&format!("and on {kafka} for Kafka clients"))?;
    }
    page.more(&format!(
        "metrics on http://{}/metrics",
        broker.http_endpoint()
    ))?;
    page.more(&format!("data in {}", args.local.data_dir.display()))?;
    let outcome = tokio::select! {
        outcome = tour(&page) => outcome.map(|()| false),
        _ = &mut stop => Ok(true),
    };
    if let Ok(false) = outcome
        && !args.once
    {
        page.next_commands()?;
        let failed = tokio::select! {
            _ = &mut stop => None,
            failure = broker.failed() => Some(failure),
        };
        if let Some(failure) = failed {
            return Err(failure);
        }
        line("")?;
    }
    let stopping = Instant::now();
    let stopped = broker.stop().await;
    outcome?;
    stopped?;
    page.step(
        "stopped",
        stopping,
        &format!("the data stays in {}", args.local.data_dir.display()),
    )
}

/// Prints the steps of the tour.
struct Page<'a> {
    session: &'a Session,
    endpoint: String,
}

impl Page<'_> {
    /// Prints a completed step and its duration.
    fn step(&self, name: &str, since: Instant, what: &str) -> Outcome {
        let took = show_duration(since.elapsed());
        self.title(
            name,
            &format!("{what}  {}", self.session.talk.out.dim(took)),
        )
    }

    /// Prints a step without a duration.
    fn title(&self, name: &str, what: &str) -> Outcome {
        let paint = self.session.talk.out;
        let name = paint.bold(format_args!("{name:10}"));
        line(&format!("{} {name} {what}", paint.green("✓")))
    }

    /// Prints a detail line below the last step.
    fn more(&self, text: &str) -> Outcome {
        line(&format!("             {text}"))
    }

    fn next_commands(&self) -> Outcome {
        let paint = self.session.talk.out;
        let program = local::program();
        line(&format!(
            "\n{} in another terminal:\n",
            paint.bold("Try next")
        ))?;
        if self.endpoint != local::CLIENT_DEFAULT.to_string() {
            let export = format!(
                "export {}={}",
                headwater_client::ENDPOINT_ENV,
                self.endpoint
            );
            line(&format!("  {}", paint.cyan(export)))?;
        }
        for (command, about) in NEXT {
            let command = format!("{program} {command}");
            line(&format!("  {}", paint.dim(format_args!("# {about}"))))?;
            line(&format!("  {}", paint.cyan(command)))?;
        }
        line(&format!(
            "\nServing on {} until Ctrl-C.",
            paint.bold(&self.endpoint)
        ))
    }
}

/// Loads the sample and reads it back in five ways.
async fn tour(page: &Page<'_>) -> Outcome {
    let config = page.session.client_config(&page.endpoint);
    let client = Client::connect(config)
        .await
        .map_err(failed("connect to the new broker"))?;
    let admin = client.admin();
    let before = topic(page, &admin).await?;
    if before == 0 {
        check_health(&admin).await?;
        load(page, &client).await?;
    }
    read_all(page, &client).await?;
    read_from_noon(page, &client).await?;
    read_last(page, &client).await?;
    group::share(page, &client).await
}

/// Creates the topic if it is missing. Returns the number of records it holds.
async fn topic(page: &Page<'_>, admin: &Admin) -> Outcome<u64> {
    let since = Instant::now();
    match admin
        .create_topic(TOPIC, PARTITIONS, TopicConfig::default(), false)
        .await
    {
        Ok(Topic {
            name, partitions, ..
        }) => {
            page.step(
                "topic",
                since,
                &format!("{name} created with {}", show_many(partitions, "partition")),
            )?;
            Ok(0)
        }
        Err(error) if Failure::topic_exists(&error) => {
            let partitions = admin
                .list_partitions(TOPIC)
                .await
                .map_err(failed("find the topic"))?;
            let held =
                |p: &headwater_client::types::Partition| p.high_watermark - p.log_start_offset;
            let held = u64::try_from(partitions.iter().map(held).sum::<i64>()).unwrap_or(0);
            let what = format!(
                "{TOPIC} is there already, with {} records",
                show_count(held)
            );
            page.step("topic", since, &what)?;
            if held > 0 {
                page.more("nothing is loaded twice; remove the data directory to start afresh")?;
            }
            Ok(held)
        }
        Err(error) => Err(failed("create the topic")(error)),
    }
}

/// Fails early on a critical finding, such as a full disk. Producing would retry until the timeout
/// instead.
async fn check_health(admin: &Admin) -> Outcome {
    let health = admin.health().await;
    judge(health.map_err(failed("inspect the new broker"))?.findings)
}

fn judge(findings: Vec<Finding>) -> Outcome {
    let mut findings = findings.into_iter();
    match findings.find(|finding| finding.severity() == Severity::Critical) {
        Some(finding) => Err(Failure::new("the broker cannot store the flights")
            .why(format!("{}: {}", finding.subject, finding.message))
            .fix(finding.remedy)),
        None => Ok(()),
    }
}

async fn load(page: &Page<'_>, client: &Client) -> Outcome {
    let since = Instant::now();
    let config = ProducerConfig::new().delivery_timeout(page.session.delivery_timeout());
    let producer = client
        .producer(config)
        .map_err(failed("send the flights"))?;
    let defaults = Defaults {
        topic: TOPIC.into(),
        partition: None,
        key: None,
        headers: Vec::new(),
    };
    let bar = indicatif::ProgressBar::hidden();
    let talk = page.session.talk;
    let mut sender = Sender::new(producer, defaults, None, None, bar, talk);
    let sample = Source::text("the sample", SAMPLE);
    sender
        .pump(&mut sample.start(Reading::all(Form::Ndjson)))
        .await?;
    let sent = sender.settle().await;
    if let Some((_, error)) = sent.failure {
        return Err(failed("send the flights")(error));
    }
    let what = format!(
        "{} flights of 2013-01-01 stored and synced, keyed by tail number",
        show_count(sent.stored)
    );
    page.step("produce", since, &what)?;
    let counts: Vec<_> = (0..PARTITIONS)
        .map(|partition| {
            sent.partitions
                .get(&partition)
                .copied()
                .unwrap_or(0)
                .to_string()
        })
        .collect();
    page.more(&format!("per partition: {}", counts.join(", ")))
}

async fn read_all(page: &Page<'_>, client: &Client) -> Outcome {
    let since = Instant::now();
    let mut back = ReadBack::default();
    read(client, &plan(From::Begin), &mut back).await?;
    let verdict = back.verdict()?;
    page.step("consume", since, &verdict.summary)?;
    if let Some(note) = verdict.note {
        page.more(&page.session.talk.out.yellow(note))?;
    }
    let Some(key) = verdict.key else {
        return Ok(());
    };
    page.title("one key", &key.summary)?;
    for record in &key.records {
        page.more(&show(record))?;
    }
    Ok(())
}

async fn read_from_noon(page: &Page<'_>, client: &Client) -> Outcome {
    let since = Instant::now();
    let noon_ms = flights::NOON_MS;
    let mut later = Later {
        from_ms: noon_ms,
        count: 0,
        first: None,
    };
    read(client, &plan(From::Time(noon_ms)), &mut later).await?;
    let what = format!(
        "{} from 12:00 (New York) on, found by timestamp",
        show_many(later.count, "record")
    );
    page.step("by time", since, &what)?;
    match later.first {
        Some(first) => page.more(&show(&first)),
        None => Ok(()),
    }
}

async fn read_last(page: &Page<'_>, client: &Client) -> Outcome {
    let since = Instant::now();
    let mut last = Kept::default();
    read(client, &plan(From::Last(5)), &mut last).await?;
    page.step("the last 5", since, "by timestamp, over all partitions")?;
    for record in &last.records {
        page.more(&show(record))?;
    }
    Ok(())
}

fn plan(from: From) -> ReadPlan {
    ReadPlan {
        topics: vec![TOPIC.to_owned()],
        partitions: Vec::new(),
        from,
        until: None,
        follow: false,
    }
}

/// Counts the records at or after a timestamp. A read by time starts each partition at its first
/// such record, but older ones may follow it.
struct Later {
    from_ms: i64,
    count: u64,
    first: Option<ConsumerRecord>,
}

impl Sink for Later {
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

    fn pause(&mut self) -> Outcome {
        Ok(())
    }
}

/// Collects the records read. Only for small reads.
#[derive(Default)]
struct Kept {
    records: Vec<ConsumerRecord>,
}

impl Sink for Kept {
    fn record(&mut self, record: &ConsumerRecord) -> Outcome<ControlFlow<()>> {
        self.records.push(record.clone());
        Ok(ControlFlow::Continue(()))
    }

    fn pause(&mut self) -> Outcome {
        Ok(())
    }
}

fn failed(doing: &str) -> impl Fn(Error) -> Failure {
    move |error| Failure::from_client(doing, &error)
}

/// Timeout of a graceful shutdown.
const STOP_MAX: Duration = Duration::from_secs(15);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_is_told_before_anything_is_sent() {
        let finding = |severity: Severity, message: &str| Finding {
            severity: severity.into(),
            subject: "disk".to_owned(),
            message: message.to_owned(),
            remedy: "make room".to_owned(),
            ..Finding::default()
        };
        let warning = finding(Severity::Warning, "the clock is suspect");
        assert!(judge(vec![warning.clone()]).is_ok());
        let full = finding(Severity::Critical, "there is no free space");
        let failure = judge(vec![warning, full]).unwrap_err();
        assert_eq!(failure.why.as_deref(), Some("disk: there is no free space"));
        assert_eq!(failure.fix.as_deref(), Some("make room"));
    }
}
