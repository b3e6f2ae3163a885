//! Restarts in progress: a broker stops, starts again, and is polled until it is ready.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::control::{Request, Response};
use super::places::{Places, Way};
use super::processes::{Ended, Processes};

const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Pending restart requests. There can be several, because a broker may need another one to form a
/// quorum.
#[derive(Default)]
pub(super) struct Restarts {
    pending: Vec<(Way, Request)>,
}

impl Restarts {
    pub(super) async fn begin(
        &mut self,
        request: Request,
        way: &Way,
        places: &Places,
        processes: &mut Processes,
    ) {
        self.pending.push((way.clone(), request));
        if !processes.request_stop(way) {
            self.start(way, places, processes).await;
        }
    }

    /// Starts a broker that was stopped for a restart. Any other exit fails its restart.
    pub(super) async fn on_exit(
        &mut self,
        ended: &Ended,
        places: &Places,
        processes: &mut Processes,
    ) {
        if ended.was_requested {
            self.start(&ended.way, places, processes).await;
        } else {
            let why = format!("{}; its log is {}", ended.why, ended.log.display());
            self.finish(&ended.way, Err(why)).await;
        }
    }

    async fn start(&mut self, way: &Way, places: &Places, processes: &mut Processes) {
        if let Err(failure) = processes.start(places, way) {
            self.finish(way, Err(failure.why.unwrap_or(failure.what)))
                .await;
        }
    }

    pub(super) async fn finish(&mut self, way: &Way, response: Response) {
        let finished = self
            .pending
            .extract_if(.., |(it, _)| it.number == way.number);
        for (_, request) in finished.collect::<Vec<_>>() {
            request.respond(&response).await;
        }
    }

    /// Brokers whose new process is running.
    pub(super) fn starting(&self, processes: &Processes) -> Vec<Way> {
        let ways = self.pending.iter().map(|(way, _)| way);
        ways.filter(|way| processes.is_up(way)).cloned().collect()
    }
}

/// Polls `/readyz` until one of the brokers is ready. The cluster's broker list is no use here: it
/// shows a killed broker as live until its session expires.
pub(super) async fn first_ready(ways: Vec<Way>) -> Way {
    if ways.is_empty() {
        return std::future::pending().await;
    }
    loop {
        for way in &ways {
            if let Ok(Ok(true)) = tokio::time::timeout(PROBE_TIMEOUT, is_ready(way)).await {
                return way.clone();
            }
        }
        tokio::time::sleep(super::LOOK_INTERVAL).await;
    }
}

async fn is_ready(way: &Way) -> io::Result<bool> {
    let mut stream = TcpStream::connect(way.listen.http).await?;
    let request = b"GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    stream.write_all(request).await?;
    let mut status = [0; 12];
    stream.read_exact(&mut status).await?;
    Ok(&status == b"HTTP/1.1 200")
}
