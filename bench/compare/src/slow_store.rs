//! An S3 server in memory that adds a cloud's latency. The latencies are assumed, not measured.

mod bucket;

use std::collections::HashMap;
use std::convert::Infallible;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{Method, Response, StatusCode, header};
use axum::serve::ListenerExt as _;
use futures::{TryStreamExt as _, stream};
use tokio::runtime::{Builder, Runtime};

use self::bucket::{Bucket, Pieces, size};

const READ_LATENCY: Duration = Duration::from_millis(30);
const WRITE_LATENCY: Duration = Duration::from_millis(60);
const CONNECTION_BYTES_PER_SECOND: f64 = (80 << 20) as f64;
const FAULT_DELAY: Duration = Duration::from_secs(2);

const PLAIN_CONNECTIONS: usize = 8;
const PLAIN_REQUESTS: usize = 16;
const PLAIN_MIB: usize = 4;

/// A running server, which stops when it is dropped.
pub(crate) struct SlowStore {
    address: SocketAddr,
    shared: Arc<Shared>,
    _runtime: Runtime,
}

#[derive(Default)]
struct Shared {
    bucket: Mutex<Bucket>,
    request_count: AtomicU64,
    sent_bytes: AtomicU64,
    has_faults: AtomicBool,
    is_silent: AtomicBool,
    /// The requests by method. Listings count as `GET`.
    method_counts: Mutex<HashMap<Method, u64>>,
}

impl SlowStore {
    pub(crate) fn start() -> Result<SlowStore> {
        let runtime = Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()?;
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0"))?;
        let address = listener.local_addr()?;
        let shared = Arc::<Shared>::default();
        let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
        let router = axum::Router::new()
            .fallback(serve)
            .with_state(shared.clone());
        runtime.spawn(axum::serve(listener, router).into_future());
        Ok(SlowStore {
            address,
            shared,
            _runtime: runtime,
        })
    }

    pub(crate) fn url(&self) -> String {
        format!("s3://tier/compare?endpoint=http://{}", self.address)
    }

    /// From now on, throttles 1% of the requests and delays another 1%.
    pub(crate) fn inject_faults(&self) {
        self.shared.has_faults.store(true, Ordering::Relaxed);
    }

    /// Simulates an outage: requests that arrive while `is_silent` is set never get a response.
    #[cfg(test)]
    pub(crate) fn set_silent(&self, is_silent: bool) {
        self.shared.is_silent.store(is_silent, Ordering::Relaxed);
    }

    #[cfg(test)]
    pub(crate) fn transfer_object_count(&self) -> usize {
        let bucket = self.shared.bucket.lock().expect("no handler panics");
        bucket
            .objects
            .keys()
            .filter(|key| key.contains("/transfer/"))
            .count()
    }

    /// Returns the numbers of PUTs and GETs so far.
    pub(crate) fn request_counts(&self) -> [u64; 2] {
        let counts = self.shared.method_counts.lock().expect("no handler panics");
        [Method::PUT, Method::GET].map(|method| counts.get(&method).copied().unwrap_or(0))
    }

    /// Returns the size of the responses since the last call.
    pub(crate) fn take_sent_bytes(&self) -> u64 {
        self.shared.sent_bytes.swap(0, Ordering::Relaxed)
    }

    /// Returns the MiB/s that parallel requests reach without a broker. Measure `PUT` first,
    /// because `GET` reads its objects.
    pub(crate) fn plain_rate(&self, method: &str) -> Result<f64> {
        let started = Instant::now();
        std::thread::scope(|threads| {
            let clients =
                [(); PLAIN_CONNECTIONS].map(|()| threads.spawn(|| self.send_plain(method)));
            clients
                .into_iter()
                .try_for_each(|it| it.join().expect("a client does not panic"))
        })?;
        Ok((PLAIN_CONNECTIONS * PLAIN_REQUESTS * PLAIN_MIB) as f64
            / started.elapsed().as_secs_f64())
    }

    fn send_plain(&self, method: &str) -> Result<()> {
        let mut stream = TcpStream::connect(self.address)?;
        stream.set_nodelay(true)?;
        let mut responses = BufReader::new(stream.try_clone()?);
        let mut bytes = vec![1; PLAIN_MIB << 20];
        let sent = if method == "PUT" { bytes.len() } else { 0 };
        let last = bytes.len() - 1;
        let head = format!(
            "{method} /tier/plain HTTP/1.1\r\nrange: bytes=0-{last}\r\ncontent-length: {sent}\r\n\r\n"
        );
        for _ in 0..PLAIN_REQUESTS {
            stream.write_all(head.as_bytes())?;
            stream.write_all(&bytes[..sent])?;
            let mut response = String::new();
            while responses.read_line(&mut response)? > "\r\n".len() {}
            ensure!(response.starts_with("HTTP/1.1 20"), "{response}");
            responses.read_exact(&mut bytes[sent..])?;
        }
        Ok(())
    }
}

async fn serve(
    State(shared): State<Arc<Shared>>,
    request: Request,
) -> Result<Response<Body>, StatusCode> {
    let (request, body) = request.into_parts();
    let body: Pieces = body
        .into_data_stream()
        .try_collect()
        .await
        .map_err(|_| StatusCode::BAD_REQUEST)?;
    if shared.is_silent.load(Ordering::Relaxed) {
        return std::future::pending().await;
    }
    *shared
        .method_counts
        .lock()
        .expect("no handler panics")
        .entry(request.method.clone())
        .or_default() += 1;
    let received = size(&body);
    let number = shared.request_count.fetch_add(1, Ordering::Relaxed);
    let is_fault =
        |remainder: u64| shared.has_faults.load(Ordering::Relaxed) && number % 100 == remainder;
    let response = if is_fault(0) {
        bucket::error(503, "SlowDown")
    } else {
        shared
            .bucket
            .lock()
            .expect("no handler panics")
            .handle(&request, body)
    };
    let mut response = response.ok_or(StatusCode::BAD_REQUEST)?;
    let sent = size(response.body());
    shared.sent_bytes.fetch_add(sent as u64, Ordering::Relaxed);
    let latency = if request.method.is_safe() {
        READ_LATENCY
    } else {
        WRITE_LATENCY
    };
    let transfer = Duration::from_secs_f64((received + sent) as f64 / CONNECTION_BYTES_PER_SECOND);
    tokio::time::sleep(latency + transfer + FAULT_DELAY * u32::from(is_fault(50))).await;
    response
        .headers_mut()
        .entry(header::CONTENT_LENGTH)
        .or_insert(sent.into());
    Ok(response
        .map(|pieces| Body::from_stream(stream::iter(pieces.into_iter().map(Ok::<_, Infallible>)))))
}
