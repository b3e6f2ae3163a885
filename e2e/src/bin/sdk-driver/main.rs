//! The Rust SDK as a client of the conformance suite. `sdk/README.md` describes its arguments and output.
#![allow(clippy::print_stdout, reason = "the events are the program's output")]

mod consumers;
mod producers;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Result, bail};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use headwater_client::{
    Client, ClientConfig, ConsumerBatch, ConsumerBuilder, ConsumerRecord, Error, Job, Position,
    ProducerConfig, ProducerRecord, QueueSettings, RedriveOptions,
};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval, sleep};

use self::consumers::HandlerFailure;

const SEND_INTERVAL: Duration = Duration::from_millis(20);
const OUTSTANDING_MAX: usize = 500;
const CONCURRENCY: usize = 16;
const RELEASE_DELAY: Duration = Duration::from_secs(3600);
const CRASH_DELAY: Duration = Duration::from_millis(200);
const CRASH_STATUS: i32 = 3;
const WAIT_DELAY: Duration = Duration::from_millis(500);

fn main() -> Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let result = runtime.block_on(run());
    // Dropping the runtime would wait for the pending read of standard input.
    runtime.shutdown_background();
    let Err(error) = result else {
        return Ok(ExitCode::SUCCESS);
    };
    if error.is::<HandlerFailure>() {
        println!("error HANDLER");
    } else {
        println!("error {}", error.downcast_ref().map_or("", Error::reason));
    }
    Err(error)
}

async fn run() -> Result<()> {
    let mut config = ClientConfig::from_env();
    if std::env::var_os("DEFAULT_TIMEOUTS").is_none() {
        config.request_timeout = Duration::from_secs(5);
    }
    let client = Client::connect(config).await?;
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["produce", topic, prefix] => produce(&client, topic, prefix, false).await,
        ["produce-in-rack", topic, prefix] => produce(&client, topic, prefix, true).await,
        ["consume", group, topic] => consume(&client, group, topic).await,
        ["flushers", topic, count] => producers::flushers(&client, topic, count.parse()?).await,
        ["mixed", topic, count] => producers::mixed(&client, topic, count.parse()?).await,
        ["idiom", topic, count] => producers::idiom(&client, topic, count.parse()?).await,
        ["burst", topic, count] => producers::burst(&client, topic, count.parse()?).await,
        ["slow", group, topic, handler_ms, ms] => {
            consumers::slow(&client, group, topic, handler_ms.parse()?, ms.parse()?).await
        }
        ["each", group, topic] => consumers::each(&client, group, topic).await,
        ["manual", group, topic] => consumers::manual(&client, group, topic).await,
        ["read", topic, "offset", partition, offset] => {
            let start = Position::Offset(offset.parse()?);
            read(
                client
                    .consumer()
                    .partition(topic, partition.parse()?, start),
            )
            .await
        }
        ["read", topic, "time", ms] => {
            read(
                client
                    .consumer()
                    .topic(topic, Position::Timestamp(ms.parse()?)),
            )
            .await
        }
        ["topics", name] => manage_topic(&client, name).await,
        ["declare", queue, topic, ms] => declare(&client, queue, topic, ms.parse()?).await,
        ["work", queue, ms] => work(&client, queue, ms.parse()?).await,
        ["retire", queue] => retire(&client, queue).await,
        _ => bail!("unknown arguments: {arguments:?}"),
    }
}

async fn end_of_input() {
    drop(tokio::io::copy(&mut tokio::io::stdin(), &mut tokio::io::sink()).await);
}

async fn produce(client: &Client, topic: &str, prefix: &str, in_rack: bool) -> Result<()> {
    let config = ProducerConfig::new().refresh_interval(Duration::from_secs(1));
    let producer = client.producer(config.rack_aware(in_rack))?;
    let mut outstanding = FuturesUnordered::new();
    let mut ticks = interval(SEND_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut ended = end_of_input().boxed();
    let mut number = 0;
    let mut result = Ok(());
    while result.is_ok() {
        tokio::select! {
            () = &mut ended => break,
            Some(acknowledged) = outstanding.next() => result = acknowledged,
            _ = ticks.tick(), if outstanding.len() < OUTSTANDING_MAX => {
                let value = format!("{prefix}-{number}");
                let record = ProducerRecord::new(topic, value.clone());
                let record = if in_rack { record } else { record.key(format!("k{}", number % 32)) };
                let delivery = producer.send(record).await;
                outstanding.push(async move {
                    producers::print_ack(&value, &delivery?.await?);
                    Ok::<_, Error>(())
                });
                number += 1;
            }
        }
    }
    while let Some(acknowledged) = outstanding.next().await {
        result = result.and(acknowledged);
    }
    Ok(result?)
}

async fn consume(client: &Client, group: &str, topic: &str) -> Result<()> {
    let builder = client.group(group).topic(topic).start(Position::Earliest);
    let mut consumer = builder.build().await?;
    let mut ended = end_of_input().boxed();
    loop {
        tokio::select! {
            () = &mut ended => return Ok(consumer.close().await?),
            batch = consumer.next_batch() => print_records(batch?),
        }
    }
}

async fn read(builder: ConsumerBuilder) -> Result<()> {
    let mut consumer = builder.until_latest(true).build().await?;
    while let Some(batch) = consumer.next_batch().await? {
        print_records(batch);
    }
    Ok(())
}

fn print_records(batch: ConsumerBatch) {
    batch.records.iter().for_each(print_record);
}

fn print_record(record: &ConsumerRecord) {
    let value = record.value.as_deref().unwrap_or_default().escape_ascii();
    println!("record {value} {} {}", record.partition, record.offset);
}

async fn declare(client: &Client, queue: &str, topic: &str, lock_ms: u64) -> Result<()> {
    let mut settings = QueueSettings::default();
    settings.lock_duration = Some(Duration::from_millis(lock_ms));
    settings.delivery_limit = Some(2);
    settings.backoff = Some(Duration::ZERO);
    client
        .admin()
        .declare_queue(queue, &[topic], settings)
        .await?;
    Ok(())
}

async fn work(client: &Client, queue: &str, processing_ms_max: u64) -> Result<()> {
    let builder = client
        .worker(queue)
        .processing_max(Duration::from_millis(processing_ms_max));
    let mut worker = builder.build().await?;
    let mut handlers = JoinSet::<Result<(), Error>>::new();
    let ended = end_of_input().boxed().shared();
    loop {
        tokio::select! {
            () = ended.clone() => break,
            Some(result) = handlers.join_next() => result??,
            job = worker.next(), if handlers.len() < CONCURRENCY => {
                handlers.spawn(handle(job?, ended.clone()));
            }
        }
    }
    for result in handlers.join_all().await {
        result?;
    }
    Ok(worker.close().await?)
}

async fn handle(job: Job, ended: impl Future<Output = ()>) -> Result<(), Error> {
    let value = job.record().value.as_deref().unwrap_or_default();
    let value = value.escape_ascii().to_string();
    println!("started {value} {}", job.delivery_count());
    match value.as_str() {
        "return" => return job.accept().await,
        "fail" => return job.release("out of tea").await,
        "reject" => return job.reject("not an order").await,
        "delay" => return job.release_after(RELEASE_DELAY, "").await,
        "wait" => {
            sleep(WAIT_DELAY).await;
            return job.accept().await;
        }
        "crash" => {
            sleep(CRASH_DELAY).await;
            std::process::exit(CRASH_STATUS);
        }
        "hold" => ended.await,
        _ => {}
    }
    match job.accept().await {
        Ok(()) => println!("accepted {value}"),
        Err(Error::LockLost { .. }) => println!("lost {value}"),
        Err(error) => return Err(error),
    }
    Ok(())
}

async fn retire(client: &Client, name: &str) -> Result<()> {
    let admin = client.admin();
    let redrive = admin.redrive_queue(name, RedriveOptions::default()).await?;
    println!("redriven {}", redrive.redriven);
    let queue = admin.get_queue(name).await?;
    println!("backlog {}", queue.backlog.unwrap_or(u64::MAX));
    let listed = admin.list_queues(None).await?;
    if listed.iter().any(|it| it.name == queue.name) {
        println!("listed");
    }
    admin.delete_queue(name).await?;
    println!("deleted");
    Ok(())
}

async fn manage_topic(client: &Client, name: &str) -> Result<()> {
    let admin = client.admin();
    let created = admin
        .create_topic(name, 2, Default::default(), false)
        .await?;
    println!("created {}", created.partitions);
    println!("grown {}", admin.add_partitions(name, 3).await?.partitions);
    println!("found {}", admin.get_topic(name).await?.partitions);
    if admin
        .list_topics(None)
        .await?
        .iter()
        .any(|it| it.name == created.name)
    {
        println!("listed");
    }
    admin.delete_topic(name, None).await?;
    println!("deleted");
    Ok(())
}
