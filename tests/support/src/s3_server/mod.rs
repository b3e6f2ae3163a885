//! An in-process S3 server with in-memory objects, conditional writes, multipart uploads,
//! configurable page sizes and fault injection.

mod bucket;
mod fault;
mod request;
mod response;

pub use bucket::encoded_crc32c;
pub use fault::{Fault, FaultKind};

use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Mutex};

use http_body_util::BodyExt as _;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use bucket::State;
use request::Request;
use response::HttpResponse;

/// Name of the only bucket.
pub const BUCKET: &str = "tier";

/// A server with one bucket. Stops on drop.
pub struct S3Server {
    address: SocketAddr,
    access_key: String,
    secret_key: String,
    credentials: SharedCredentials,
    state: Arc<Mutex<State>>,
    _tasks: JoinSet<()>,
}

/// The currently valid access key and secret.
type SharedCredentials = Arc<Mutex<(String, String)>>;

/// Handles one request, including invalid ones.
async fn handle_request(
    request: http::Request<hyper::body::Incoming>,
    keys: SharedCredentials,
    state: Arc<Mutex<State>>,
) -> Result<HttpResponse, hyper::Error> {
    let (parts, body) = request.into_parts();
    let body = body.collect().await?.to_bytes();
    let (access_key, secret_key) = keys.lock().unwrap().clone();
    match Request::parse(parts, body, (&access_key, &secret_key)) {
        Ok(request) => {
            let mut response = bucket::handle(&state, &request).await;
            for (method, name, value) in &state.lock().unwrap().response_headers {
                if *method == request.method {
                    response.headers_mut().insert(*name, value.parse().unwrap());
                }
            }
            Ok(response)
        }
        Err(rejected) => Ok(rejected.into()),
    }
}

impl S3Server {
    pub async fn start() -> S3Server {
        let (access_key, secret_key) = ("good-key".to_owned(), "good-secret".to_owned());
        let keys = SharedCredentials::new(Mutex::new((access_key.clone(), secret_key.clone())));
        let state = Arc::new(Mutex::new(State::default()));
        let (server_keys, server_state) = (keys.clone(), state.clone());
        let service = service_fn(move |request| {
            handle_request(request, server_keys.clone(), server_state.clone())
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let mut tasks = JoinSet::new();
        tasks.spawn(async move {
            let mut connections = JoinSet::new();
            loop {
                let (stream, _) = listener.accept().await.unwrap();
                let service = service.clone();
                connections.spawn(async move {
                    let served = http1::Builder::new()
                        .timer(TokioTimer::new())
                        .serve_connection(TokioIo::new(stream), service);
                    // Ignore clients that disconnect mid-request.
                    drop(served.await);
                });
            }
        });
        S3Server {
            address,
            access_key,
            secret_key,
            credentials: keys,
            state,
            _tasks: tasks,
        }
    }

    /// Returns the `tier.url` for objects under `prefix`.
    pub fn url(&self, prefix: &str) -> String {
        format!(
            "s3://{BUCKET}/{prefix}?region=us-east-1&endpoint=http://{}",
            self.address
        )
    }

    pub fn access_key(&self) -> &str {
        &self.access_key
    }

    pub fn secret_key(&self) -> &str {
        &self.secret_key
    }

    /// Writes the credential files for `tier.credentials_dir`.
    pub fn write_credentials(&self, dir: &Path) {
        let (access_key, secret_key) = self.credentials.lock().unwrap().clone();
        std::fs::write(dir.join("access_key_id"), access_key).unwrap();
        std::fs::write(dir.join("secret_access_key"), secret_key).unwrap();
    }

    /// Replaces the valid credentials.
    pub fn rotate_keys(&self, access_key: &str, secret_key: &str) {
        *self.credentials.lock().unwrap() = (access_key.to_owned(), secret_key.to_owned());
    }

    /// Injects a fault. Faults are matched in the order of injection.
    pub fn inject(&self, fault: Fault) {
        self.state.lock().unwrap().faults.push(fault);
    }

    /// Removes all injected faults.
    pub fn clear_faults(&self) {
        let mut state = self.state.lock().unwrap();
        state.faults.clear();
        state.peak_slow_requests = 0;
    }

    /// Makes the server ignore write conditions, as old servers do.
    pub fn ignore_conditions(&self) {
        self.state.lock().unwrap().ignores_conditions = true;
    }

    /// Adds a header to every response to a method, as a setting of a real bucket would.
    pub fn add_response_header(&self, method: &str, name: &'static str, value: &'static str) {
        let header = (method.parse().unwrap(), name, value);
        self.state.lock().unwrap().response_headers.push(header);
    }

    /// Sets the maximum number of objects per listing page.
    pub fn set_page_size(&self, objects: usize) {
        self.state.lock().unwrap().page_size = objects;
    }

    /// Returns the number of requests so far for an S3 operation, such as `GetObject`.
    pub fn request_count(&self, operation: &str) -> u64 {
        let state = self.state.lock().unwrap();
        state
            .request_counts
            .get(operation)
            .copied()
            .unwrap_or_default()
    }

    /// Returns a header of the last request for an S3 operation.
    pub fn last_header(&self, operation: &str, name: &str) -> Option<String> {
        let state = self.state.lock().unwrap();
        Some(
            state.last_headers[operation]
                .get(name)?
                .to_str()
                .unwrap()
                .to_owned(),
        )
    }

    /// Returns the peak number of concurrently delayed requests since faults were last cleared.
    pub fn peak_slow_requests(&self) -> usize {
        self.state.lock().unwrap().peak_slow_requests
    }

    /// Returns the key of each request that has hung so far.
    pub fn hung_keys(&self) -> Vec<String> {
        self.state.lock().unwrap().hung_keys.clone()
    }

    /// Keys of all objects, sorted.
    pub fn keys(&self) -> Vec<String> {
        self.state.lock().unwrap().objects.keys().cloned().collect()
    }

    /// Returns the number of multipart uploads that were neither completed nor aborted.
    pub fn pending_upload_count(&self) -> usize {
        self.state.lock().unwrap().uploads.len()
    }

    /// Deletes an object out of band, to simulate its loss.
    pub fn lose_object(&self, key: &str) {
        assert!(self.state.lock().unwrap().objects.remove(key).is_some());
    }

    pub fn lose_all_objects(&self) {
        self.state.lock().unwrap().objects.clear();
    }

    /// Flips a bit of an object.
    pub fn corrupt(&self, key: &str, byte: usize) {
        self.state.lock().unwrap().corrupt(key, byte);
    }
}
