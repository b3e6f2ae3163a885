//! `headwater doctor`: checks each step needed to store a record from this machine, from DNS lookup
//! to produce and fetch.

mod access;
mod kafka;
mod tls;

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use headwater_client::types::{Action, Finding, ResourceKind, Severity, TopicConfig};
use headwater_client::{Client, ClientConfig, Error, Position, ProducerConfig, ProducerRecord};
use serde::Serialize;
use tokio::net::TcpStream;

use crate::commands::operation::format_brokers;
use crate::contexts::Target;
use crate::failure::{Failure, Outcome};
use crate::location::Location;
use crate::output::{Format, OutputArgs, Printable, print};
use crate::session::Session;
use crate::ui::Paint;
use crate::units::{format_duration, parse_duration};

/// Interval between attempts with `--wait`.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Diagnose the connection to a cluster, step by step
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The last steps create a temporary topic with one partition, write a record, read it back and
delete the topic. --read-only skips them.")]
pub(crate) struct Args {
    /// Write nothing
    #[arg(long)]
    read_only: bool,
    /// Check that the login may produce to this topic, and write nothing
    #[arg(long, value_name = "TOPIC")]
    produce: Vec<String>,
    /// Check that the login may consume from this topic, and write nothing
    #[arg(long, value_name = "TOPIC")]
    consume: Vec<String>,
    /// Check that the login may use this group, and write nothing
    #[arg(long, value_name = "GROUP")]
    group: Vec<String>,
    /// Retry until every step succeeds, for at most this long
    #[arg(long, value_name = "TIME", value_parser = parse_duration)]
    wait: Option<Duration>,
    #[command(flatten)]
    output: OutputArgs,
}

impl Args {
    fn permissions(&self, target: &Target) -> Vec<access::Permission> {
        let wanted = [
            (Action::Write, ResourceKind::Topic, &self.produce),
            (Action::Read, ResourceKind::Topic, &self.consume),
            (Action::Read, ResourceKind::Group, &self.group),
        ];
        wanted
            .into_iter()
            .flat_map(|(action, kind, names)| {
                names
                    .iter()
                    .map(move |it| (action, kind, target.qualify_name(it)))
            })
            .collect()
    }
}

/// One step and its outcome.
#[derive(Serialize)]
struct Check {
    step: &'static str,
    ok: bool,
    detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    remedy: Option<String>,
    took_us: u64,
}

#[derive(Default, Serialize)]
struct Report {
    healthy: bool,
    checks: Vec<Check>,
    #[serde(skip)]
    paint: Option<Paint>,
}

impl Report {
    /// Records a step's outcome. Returns `None` if it failed.
    fn record_step<T>(
        &mut self,
        step: &'static str,
        started: Instant,
        outcome: Outcome<(T, String)>,
    ) -> Option<T> {
        let took_us = u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX);
        let (value, ok, detail, remedy) = match outcome {
            Ok((value, detail)) => (Some(value), true, detail, None),
            Err(failure) => (
                None,
                false,
                failure.why.unwrap_or(failure.summary),
                failure.fix,
            ),
        };
        self.checks.push(Check {
            step,
            ok,
            detail,
            remedy,
            took_us,
        });
        value
    }
}

pub(crate) async fn run(args: Args, session: &Session) -> Outcome {
    let paint = matches!(args.output.output, Format::Table).then_some(session.ui.out);
    let started = Instant::now();
    let report = loop {
        let mut report = Report {
            paint,
            ..Report::default()
        };
        let done = run_checks(&args, session, &mut report).await;
        report.healthy = done.is_some() && report.checks.iter().all(|check| check.ok);
        if report.healthy || started.elapsed() >= args.wait.unwrap_or_default() {
            break report;
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    };
    print(args.output.output, &report)?;
    match report.checks.iter().find(|check| !check.ok) {
        None => Ok(()),
        Some(check) => Err(Failure::new(format!("step {} failed", check.step))),
    }
}

async fn run_checks(args: &Args, session: &Session, report: &mut Report) -> Option<()> {
    let started = Instant::now();
    let target = session.target().map(|target| {
        let version = env!("CARGO_PKG_VERSION");
        let detail = format!(
            "version {version}, {} from {}",
            target.location, target.origin
        );
        (target, detail)
    });
    let target = report.record_step("client", started, target)?;

    let started = Instant::now();
    let endpoint = session.endpoint(&target.location).await;
    let endpoint = match target.location {
        Location::Endpoint(_) => endpoint.ok()?,
        Location::Kubernetes(_) => {
            let opened = endpoint.map(|endpoint| {
                let detail = format!("{endpoint} leads to a broker's pod");
                (endpoint, detail)
            });
            report.record_step("tunnel", started, opened)?
        }
    };

    let started = Instant::now();
    let config = match session.target_config(&target, &endpoint).await {
        Ok(config) => config,
        Err(failure) => return report.record_step("login", started, Err(failure)),
    };
    let resolved = resolve(&config).await;
    let addresses = report.record_step("dns", started, resolved)?;

    let started = Instant::now();
    let server = report.record_step("tcp", started, dial(&addresses, session.timeout).await)?;
    let Some(client) = connect(&config, server, report).await else {
        kafka::explain(report.checks.last_mut()?, server, session.timeout).await;
        return None;
    };

    let permissions = args.permissions(&target);
    if access::is_allowed(&client, Action::Describe, ResourceKind::Cluster, "").await {
        let started = Instant::now();
        report.record_step("health", started, check_health(&client).await);
    }
    if !permissions.is_empty() {
        return access::check_rules(&client, &permissions, report).await;
    }

    // Skip the test of producing and consuming. It writes records, and the internal listener does
    // not serve clients' records.
    if args.read_only || config.internal_listener {
        return Some(());
    }
    let topic = format!("doctor-{}", jiff::Timestamp::now().as_microsecond());
    let name = target.qualify_name(&topic);
    let started = Instant::now();
    for action in [Action::Create, Action::Write, Action::Read, Action::Delete] {
        if !access::is_allowed(&client, action, ResourceKind::Topic, &name).await {
            let detail = "this login may not use a temporary topic; --produce, --consume and --group check its rules";
            return report.record_step("rule", started, Ok(((), detail.to_owned())));
        }
    }
    let created = client
        .admin()
        .create_topic(&name, 1, TopicConfig::default(), false)
        .await;
    let created = created
        .map(|topic| (topic.topic_id, format!("topic {} created", topic.name)))
        .map_err(|error| Failure::from_client("create a topic", &error));
    let topic_id = report.record_step("create", started, created)?;

    let started = Instant::now();
    let produced = report.record_step("produce", started, produce(&client, &name).await);
    if produced.is_some() {
        let started = Instant::now();
        report.record_step(
            "fetch",
            started,
            fetch(&client, &name, session.timeout).await,
        );
    }
    let started = Instant::now();
    let deleted = client.admin().delete_topic(&name, Some(&topic_id)).await;
    let deleted = deleted
        .map(|()| ((), "topic deleted".to_owned()))
        .map_err(|error| Failure::from_client("delete the topic", &error));
    report.record_step("clean up", started, deleted)
}

/// Runs the checks of TLS, the login and the first metadata request. Returns the client if all
/// pass.
async fn connect(config: &ClientConfig, server: SocketAddr, report: &mut Report) -> Option<Client> {
    if config.uses_tls() {
        tls::check(config, server, report).await?;
    }
    let client = access::check_login(config, report).await?;
    let started = Instant::now();
    report.record_step("metadata", started, check_metadata(&client).await)?;
    Some(client)
}

async fn resolve(config: &ClientConfig) -> Outcome<(Vec<SocketAddr>, String)> {
    let host = config
        .address()
        .map_err(|error| Failure::from_client("find the broker", &error))?;
    let fix = if host.contains(".svc") {
        "is there a Cluster of that name? kubectl get clusters.headwater.dev -A"
    } else {
        "check the name and the port: --endpoint HOST:PORT, such as localhost:7650"
    };
    let resolved = tokio::net::lookup_host(&host).await.map_err(|error| {
        Failure::new("no address")
            .why(format!("{host}: {error}"))
            .fix(fix)
    })?;
    let addresses: Vec<SocketAddr> = resolved.collect();
    if addresses.is_empty() {
        return Err(Failure::new("no address")
            .why(format!("{host} has no address"))
            .fix(fix));
    }
    let list = addresses
        .iter()
        .map(SocketAddr::to_string)
        .collect::<Vec<_>>()
        .join(", ");
    Ok((addresses, list))
}

async fn dial(addresses: &[SocketAddr], timeout: Duration) -> Outcome<(SocketAddr, String)> {
    let mut errors = Vec::new();
    for address in addresses {
        let dialled = tokio::time::timeout(timeout, TcpStream::connect(address)).await;
        match dialled {
            Ok(Ok(_)) => return Ok((*address, format!("{address} accepts connections"))),
            Ok(Err(error)) => errors.push(format!("{address}: {error}")),
            Err(_) => errors.push(format!("{address}: no response within {timeout:?}")),
        }
    }
    Err(Failure::new("no connection").why(errors.join("\n")).fix(
        "is a broker running there? `headwater quickstart` starts one; else look for a firewall, \
         or a missing `kubectl port-forward`",
    ))
}

async fn check_metadata(client: &Client) -> Outcome<((), String)> {
    let fix = "check that this is a Headwater broker's port for gRPC clients, 7650 by default";
    let failed = |error: Error| Failure::from_client("ask the cluster", &error).fix(fix);
    let cluster = client.admin().cluster().await.map_err(failed)?;
    let detail = format!(
        "cluster {}, broker {}, version {}",
        cluster.cluster_id, cluster.broker_id, cluster.version
    );
    Ok(((), detail))
}

async fn check_health(client: &Client) -> Outcome<((), String)> {
    let failed = |error: Error| Failure::from_client("ask for findings", &error);
    let (admin, _) = client.admin().reporter().await.map_err(failed)?;
    let health = admin.health().await.map_err(failed)?;
    let subject = |finding: &Finding| {
        if finding.brokers.is_empty() {
            finding.subject.clone()
        } else {
            format!(
                "{} on broker {}",
                finding.subject,
                format_brokers(&finding.brokers)
            )
        }
    };
    match health
        .findings
        .iter()
        .find(|finding| finding.severity() == Severity::Critical)
    {
        Some(finding) => Err(Failure::new("not healthy")
            .why(format!("{}: {}", subject(finding), finding.message))
            .fix(finding.remedy.clone())),
        None if health.findings.is_empty() => Ok(((), "no findings".to_owned())),
        None => {
            let count = health.findings.len();
            let unresponsive: String = health
                .unanswered
                .iter()
                .map(|it| format!("; broker {} did not respond", it.broker_id))
                .collect();
            Ok((
                (),
                format!(
                    "{count} findings, none critical{unresponsive}; see `headwater cluster health`"
                ),
            ))
        }
    }
}

async fn produce(client: &Client, topic: &str) -> Outcome<((), String)> {
    let failed = |error: Error| Failure::from_client("produce", &error);
    let producer = client.producer(ProducerConfig::new()).map_err(failed)?;
    let record = ProducerRecord::new(topic, "headwater doctor").partition(0);
    let stored = producer
        .send(record)
        .await
        .map_err(failed)?
        .await
        .map_err(failed)?;
    let offset = stored.offset.unwrap_or_default();
    Ok((
        (),
        format!(
            "one record stored at partition {}, offset {offset}",
            stored.partition
        ),
    ))
}

async fn fetch(client: &Client, topic: &str, timeout: Duration) -> Outcome<((), String)> {
    let failed = |error: Error| Failure::from_client("fetch", &error);
    let consumer = client
        .consumer()
        .partition(topic, 0, Position::Earliest)
        .until_latest(true);
    let mut consumer = consumer.build().await.map_err(failed)?;
    let batch = tokio::time::timeout(timeout, consumer.next_batch()).await;
    let timed_out =
        Failure::new("no record received").why(format!("no record received within {timeout:?}"));
    let batch = batch.map_err(|_| timed_out)?.map_err(failed)?;
    let values = batch
        .iter()
        .flat_map(|batch| &batch.records)
        .map(|record| &record.value);
    match values.flatten().next() {
        Some(value) if value.as_ref() == b"headwater doctor" => {
            Ok(((), "the same record read back".to_owned()))
        }
        other => Err(Failure::new("the record read differs from the one written")
            .why(format!("it read {other:?}"))),
    }
}

impl Printable for Report {
    fn table(&self) -> String {
        let line = |check: &Check| {
            let took = format_duration(Duration::from_micros(check.took_us));
            let step = format!("{:10}", check.step);
            let (mark, step, took) = match (self.paint, check.ok) {
                (Some(paint), true) => (paint.green("✓"), paint.bold(step), paint.dim(took)),
                (Some(paint), false) => (paint.red("✗"), paint.bold(step), paint.dim(took)),
                (None, ok) => (if ok { "✓" } else { "✗" }.to_owned(), step, took),
            };
            let detail = check.detail.replace('\n', "\n             ");
            let mut line = format!("{mark} {step} {detail}  {took}");
            if let Some(remedy) = &check.remedy {
                line.push_str(&format!("\n  {:10} fix: {remedy}", ""));
            }
            line
        };
        self.checks.iter().map(line).collect::<Vec<_>>().join("\n")
    }

    fn names(&self) -> Vec<String> {
        self.checks
            .iter()
            .map(|check| check.step.to_owned())
            .collect()
    }
}
