//! A queue worker that uses the Rust SDK. The tests in `tests/kafka/jobs.rs` run it, and
//! `src/job_history.rs` describes the lines that it prints.

use std::io::Write as _;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use headwater_client::{Client, ClientConfig, Job};
use headwater_wait::Wait;

const PREFETCH: u32 = 50;
/// Time spent on each job. It makes most kills hit a worker that holds unacknowledged jobs.
const WORK_TIME: Duration = Duration::from_millis(50);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let [_, addresses, queue, name] = &Vec::from_iter(std::env::args())[..] else {
        bail!("usage: queue-worker ADDRESSES QUEUE NAME");
    };
    let report = |event: &str, words: &[String]| {
        std::io::stdout().write_all(format!("{name} {event} {}\n", words.join(" ")).as_bytes())
    };
    report("started", &[PREFETCH.to_string()])?;
    let connect = async || {
        let client = Client::connect(ClientConfig::new(addresses.clone())).await?;
        client
            .worker(queue.as_str())
            .prefetch(PREFETCH)
            .build()
            .await
    };
    // Retry the connection, because the worker may start during a failover.
    let mut worker = Wait::seconds(120)
        .until("the worker connects", connect)
        .await;
    loop {
        let mut jobs = vec![worker.next().await?];
        jobs.extend(std::iter::from_fn(|| worker.try_next()).take(PREFETCH as usize - 1));
        report("received", &ids(&jobs)?)?;
        tokio::time::sleep(WORK_TIME).await;
        let (failing, succeeding): (Vec<_>, Vec<_>) = jobs
            .into_iter()
            .partition(|it| it.record().value.as_deref() == Some(b"fail"));
        let accepted = ids(&succeeding)?;
        report("accepting", &accepted)?;
        for job in failing {
            drop(job.release("it always fails"));
        }
        let results = futures::future::join_all(succeeding.into_iter().map(Job::accept)).await;
        let confirmed = accepted
            .into_iter()
            .zip(results)
            .filter_map(|(id, result)| result.is_ok().then_some(id));
        report("confirmed", &Vec::from_iter(confirmed))?;
    }
}

fn ids(jobs: &[Job]) -> Result<Vec<String>> {
    let id = |job: &Job| Some(job.record().key.as_ref()?.escape_ascii().to_string());
    jobs.iter()
        .map(|job| id(job).context("a job has no key"))
        .collect()
}
