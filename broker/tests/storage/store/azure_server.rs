//! An in-process Azure Blob Storage container. It counts listings and
//! can simulate an account with a hierarchical namespace, which no emulator does.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::SocketAddr;
use std::ops::Bound;
use std::path::Path;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use http::{Method, Request, Response, header};
use http_body_util::{BodyExt as _, Full};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use percent_encoding::percent_decode_str;
use serde::Serialize;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

const CONTAINER: &str = "tier";

/// A server with one container. Stops on drop.
pub(crate) struct AzureServer {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
    _tasks: JoinSet<()>,
}

#[derive(Default)]
struct State {
    blobs: BTreeMap<String, Bytes>,
    /// Set for an account with a hierarchical namespace, where empty directories persist.
    directories: Option<BTreeSet<String>>,
    page_size: usize,
    listings: usize,
    is_deleted: bool,
    blocks: HashMap<String, Bytes>,
    failures: Vec<(u16, &'static str)>,
    response_headers: Vec<(Method, &'static str, &'static str)>,
}

impl AzureServer {
    /// Starts a server with `page_size` entries per listing page.
    pub(crate) async fn start(page_size: usize) -> AzureServer {
        let state = Arc::new(Mutex::new(State {
            page_size,
            ..State::default()
        }));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let mut tasks = JoinSet::new();
        let served = state.clone();
        tasks.spawn(async move {
            let mut connections = JoinSet::new();
            loop {
                let (stream, _) = listener.accept().await.unwrap();
                let state = served.clone();
                let service = service_fn(move |request: Request<hyper::body::Incoming>| {
                    let state = state.clone();
                    async move {
                        let (parts, body) = request.into_parts();
                        let body = body.collect().await?.to_bytes();
                        Ok::<_, hyper::Error>(state.lock().unwrap().respond(&parts, body))
                    }
                });
                let served = http1::Builder::new().serve_connection(TokioIo::new(stream), service);
                connections.spawn(async move { drop(served.await) });
            }
        });
        AzureServer {
            address,
            state,
            _tasks: tasks,
        }
    }

    /// Returns the `tier.url`.
    pub(crate) fn url(&self) -> String {
        let address = self.address;
        format!("azblob://{CONTAINER}/p?account=acme&endpoint=http://{address}/acme")
    }

    /// Writes the credential files for `tier.credentials_dir`. The server accepts any key.
    pub(crate) fn write_credentials(&self, dir: &Path) {
        std::fs::write(dir.join("account_key"), "a2V5").unwrap();
    }

    /// Enables the hierarchical namespace: directories persist and are listed as empty blobs.
    pub(crate) fn keep_directories(&self) {
        self.state.lock().unwrap().directories = Some(BTreeSet::new());
    }

    /// Fails one of the next requests.
    pub(crate) fn fail_once(&self, status: u16, code: &'static str) {
        self.state.lock().unwrap().failures.push((status, code));
    }

    /// Adds a header to every response to a method, as a setting of a real account would.
    pub(crate) fn add_response_header(
        &self,
        method: Method,
        name: &'static str,
        value: &'static str,
    ) {
        let header = (method, name, value);
        self.state.lock().unwrap().response_headers.push(header);
    }

    /// Deletes the container.
    pub(crate) fn remove_container(&self) {
        self.state.lock().unwrap().is_deleted = true;
    }

    pub(crate) fn put(&self, key: &str) {
        let key = format!("p/{key}");
        self.state.lock().unwrap().put(key, Bytes::new());
    }

    /// Returns the number of blobs, excluding directories.
    pub(crate) fn blob_count(&self) -> usize {
        self.state.lock().unwrap().blobs.len()
    }

    /// Returns the number of listing requests since the last call.
    pub(crate) fn take_listing_count(&self) -> usize {
        std::mem::take(&mut self.state.lock().unwrap().listings)
    }
}

type HttpResponse = Response<Full<Bytes>>;

fn response_builder(status: u16) -> http::response::Builder {
    let date = httpdate::fmt_http_date(std::time::SystemTime::now());
    Response::builder()
        .status(status)
        .header(header::LAST_MODIFIED, date)
        .header(header::ETAG, "\"1\"")
}

fn error_response(status: u16, code: &str) -> HttpResponse {
    let body = format!("<Error><Code>{code}</Code><Message>as Azure does it</Message></Error>");
    let response = response_builder(status).header("x-ms-error-code", code);
    response.body(body.into()).unwrap()
}

fn empty(status: u16) -> HttpResponse {
    response_builder(status).body(Full::default()).unwrap()
}

impl State {
    fn respond(&mut self, request: &http::request::Parts, body: Bytes) -> HttpResponse {
        let mut response = self.handle(request, body);
        for (method, name, value) in &self.response_headers {
            if *method == request.method {
                response.headers_mut().insert(*name, value.parse().unwrap());
            }
        }
        response
    }

    fn handle(&mut self, request: &http::request::Parts, body: Bytes) -> HttpResponse {
        if self.is_deleted {
            return error_response(404, "ContainerNotFound");
        }
        if let Some((status, code)) = self.failures.pop() {
            return error_response(status, code);
        }
        let query = request.uri.query().unwrap_or_default();
        if let Some((_, id)) =
            url::form_urlencoded::parse(query.as_bytes()).find(|it| it.0 == "blockid")
        {
            self.blocks.insert(id.into_owned(), body);
            return empty(201);
        }
        let path = percent_decode_str(request.uri.path())
            .decode_utf8()
            .unwrap();
        let container_path = format!("/acme/{CONTAINER}");
        let key = path
            .strip_prefix(&container_path)
            .expect("the path is in this container");
        let key = key.trim_start_matches('/').to_owned();
        let found = self.blobs.get(&key).cloned();
        let is_directory = self.directories.iter().any(|all| all.contains(&key));
        match (&request.method, found) {
            (&Method::GET, _) if key.is_empty() => self.list(request.uri.query().unwrap()),
            (&Method::PUT, Some(_)) if request.headers.contains_key(header::IF_NONE_MATCH) => {
                error_response(409, "BlobAlreadyExists")
            }
            (&Method::PUT, _) if query == "comp=blocklist" => {
                let ids = str::from_utf8(&body).unwrap().split(['<', '>']);
                let blocks: Vec<Bytes> = ids.filter_map(|id| self.blocks.remove(id)).collect();
                self.put(key, blocks.concat().into());
                empty(201)
            }
            (&Method::PUT, _) => {
                self.put(key, body);
                empty(201)
            }
            (&Method::DELETE, _) if is_directory => {
                let below = format!("{key}/");
                if self.blobs.keys().any(|blob| blob.starts_with(&below)) {
                    error_response(409, "DirectoryIsNotEmpty")
                } else {
                    empty(202)
                }
            }
            (&Method::DELETE, Some(_)) => {
                self.blobs.remove(&key);
                empty(202)
            }
            (&Method::GET, Some(bytes)) if bytes.is_empty() => error_response(416, "InvalidRange"),
            (&Method::GET, Some(bytes)) => {
                let range = request.headers[header::RANGE].to_str().unwrap();
                let range = range.strip_prefix("bytes=").unwrap();
                let (start, end) = range.split_once('-').unwrap();
                let (start, end): (usize, usize) = (start.parse().unwrap(), end.parse().unwrap());
                let end = end.min(bytes.len() - 1);
                let part = format!("bytes {start}-{end}/{}", bytes.len());
                let response = response_builder(206).header(header::CONTENT_RANGE, part);
                response.body(bytes.slice(start..=end).into()).unwrap()
            }
            (&Method::HEAD, Some(bytes)) => {
                let response = response_builder(200).header(header::CONTENT_LENGTH, bytes.len());
                response.body(Full::default()).unwrap()
            }
            _ => error_response(404, "BlobNotFound"),
        }
    }

    fn put(&mut self, key: String, bytes: Bytes) {
        if let Some(directories) = &mut self.directories {
            let ends = key.match_indices('/');
            directories.extend(ends.map(|(end, _)| key[..end].to_owned()));
        }
        self.blobs.insert(key, bytes);
    }

    fn list(&mut self, query: &str) -> HttpResponse {
        self.listings += 1;
        let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
        let decoded = |text| percent_decode_str(text).decode_utf8().unwrap().into_owned();
        let query: HashMap<_, _> = pairs.map(|(name, text)| (name, decoded(text))).collect();
        let prefix = query.get("prefix").cloned().unwrap_or_default();
        let max_results = query.get("maxresults").and_then(|text| text.parse().ok());
        let page = max_results.unwrap_or(self.page_size).min(self.page_size);
        let from = match query.get("marker") {
            Some(marker) => Bound::Excluded(marker.clone()),
            None => Bound::Unbounded,
        };
        // All names, each with whether it is a blob.
        let blobs = self.blobs.keys().map(|key| (key.clone(), true));
        let directories = self
            .directories
            .iter()
            .flatten()
            .map(|directory| (directory.clone(), false));
        let mut names: BTreeMap<String, bool> = BTreeMap::new();
        for (name, is_blob) in blobs.chain(directories) {
            let Some(rest) = name.strip_prefix(&prefix) else {
                continue;
            };
            match rest.find('/').filter(|_| query.contains_key("delimiter")) {
                Some(end) => names.insert(name[..prefix.len() + end + 1].to_owned(), false),
                None => names.insert(name, is_blob),
            };
        }
        let mut remaining = names.range((from, Bound::Unbounded));
        let (mut listed, mut last) = (Blobs::default(), None);
        for (name, &is_blob) in remaining.by_ref().take(page) {
            last = Some(name.clone());
            let name = name.clone();
            if name.ends_with('/') {
                listed.blob_prefix.push(BlobPrefix { name })
            } else {
                listed.blob.push(Blob::new(name, is_blob))
            }
        }
        let document = EnumerationResults {
            blobs: listed,
            next_marker: last
                .filter(|_| remaining.next().is_some())
                .unwrap_or_default(),
        };
        let text = quick_xml::se::to_string(&document).unwrap();
        response_builder(200).body(text.into()).unwrap()
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct EnumerationResults {
    blobs: Blobs,
    next_marker: String,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Blobs {
    blob: Vec<Blob>,
    blob_prefix: Vec<BlobPrefix>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct BlobPrefix {
    name: String,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Blob {
    name: String,
    properties: Properties,
}

#[derive(Serialize)]
struct Properties {
    #[serde(rename = "Last-Modified")]
    last_modified: String,
    #[serde(rename = "Content-Length")]
    content_length: usize,
    /// Azure computes this for blobs but not for directories.
    #[serde(rename = "Content-MD5")]
    content_md5: &'static str,
}

impl Blob {
    fn new(name: String, is_blob: bool) -> Blob {
        Blob {
            name,
            properties: Properties {
                last_modified: httpdate::fmt_http_date(std::time::SystemTime::now()),
                content_length: 0,
                content_md5: if is_blob {
                    "1B2M2Y8AsgTpgAmY7PhCfg=="
                } else {
                    ""
                },
            },
        }
    }
}
