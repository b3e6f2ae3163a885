//! An in-process Google Cloud Storage bucket with the quirks that its emulator lacks: multipart
//! uploads, and plain or empty bodies that are labelled as HTML.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::{Arc, Mutex};

use axum::body::{Body, Bytes};
use axum::extract::DefaultBodyLimit;
use headwater_test_support::s3_server::encoded_crc32c;
use http::request::Parts;
use http::{Response, header};
use percent_encoding::percent_decode_str;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_util::task::AbortOnDropHandle;

pub(super) struct GoogleServer {
    endpoint: String,
    pub(super) state: Arc<Mutex<State>>,
    _task: AbortOnDropHandle<()>,
}

#[derive(Default)]
pub(super) struct State {
    objects: BTreeMap<String, Bytes>,
    parts: BTreeMap<u32, Bytes>,
    /// The status and the text of the next responses, last first.
    pub(super) failures: Vec<(u16, &'static str)>,
    pub(super) token_count: usize,
    /// The number of requests, other than those for a token.
    pub(super) request_count: usize,
    /// The bucket's resource. `None` denies reading it.
    pub(super) bucket: Option<Value>,
}

impl GoogleServer {
    pub(super) async fn start() -> GoogleServer {
        let state = Arc::new(Mutex::new(State::default()));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let served = state.clone();
        let handle = move |request: Parts, body: Bytes| async move {
            served.lock().unwrap().handle(&request, body)
        };
        let router = axum::Router::new()
            .fallback(handle)
            .layer(DefaultBodyLimit::disable());
        let task = tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
        GoogleServer {
            endpoint,
            state,
            _task: AbortOnDropHandle::new(task),
        }
    }

    pub(super) fn url(&self) -> String {
        format!("gcs://tier/p?endpoint={}", self.endpoint)
    }

    pub(super) fn write_credentials(&self, dir: &Path) {
        std::fs::write(dir.join("subject"), "subject").unwrap();
        let credential = json!({
            "type": "external_account",
            "audience": "pool",
            "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
            "token_url": format!("{}/token", self.endpoint),
            "credential_source": { "file": dir.join("subject"), "format": { "type": "text" } },
        });
        std::fs::write(dir.join("credential.json"), credential.to_string()).unwrap();
    }
}

fn labelled_html(status: u16) -> http::response::Builder {
    Response::builder()
        .status(status)
        .header(header::CONTENT_TYPE, "text/html; charset=UTF-8")
}

fn text(status: u16, text: &'static str) -> Response<Body> {
    labelled_html(status).body(text.into()).unwrap()
}

fn document(value: &Value) -> Response<Body> {
    Response::new(value.to_string().into())
}

impl State {
    fn handle(&mut self, request: &Parts, body: Bytes) -> Response<Body> {
        let path = percent_decode_str(request.uri.path())
            .decode_utf8()
            .unwrap();
        if path == "/token" {
            self.token_count += 1;
            return document(
                &json!({"access_token": "t", "token_type": "Bearer", "expires_in": 3600}),
            );
        }
        self.request_count += 1;
        if path == "/storage/v1/b/tier" {
            let denied = || text(403, "caller does not have access");
            return self.bucket.as_ref().map_or_else(denied, document);
        }
        if let Some((status, message)) = self.failures.pop() {
            return text(status, message);
        }
        let query = request.uri.query().unwrap_or_default();
        let parameters: HashMap<_, _> = url::form_urlencoded::parse(query.as_bytes()).collect();
        let parameter = |name: &str| parameters.get(name).map(|it| &**it);
        let method = request.method.as_str();
        if let Some(key) = path.strip_prefix("/tier/") {
            return self.multipart(key, query == "uploads", parameter("partNumber"), body);
        }
        let Some(key) = path
            .strip_prefix("/storage/v1/b/tier/o/")
            .or(parameter("name"))
        else {
            let keys = self
                .objects
                .keys()
                .filter(|it| it.starts_with(&*parameters["prefix"]));
            return document(
                &json!({"items": keys.map(|it| self.resource(it)).collect::<Vec<_>>()}),
            );
        };
        match (method, self.objects.get(key)) {
            ("POST", _) if parameter("uploadType") == Some("resumable") => {
                let session = format!(
                    "http://{}{}",
                    request.headers[header::HOST].to_str().unwrap(),
                    request.uri
                );
                labelled_html(200)
                    .header(header::LOCATION, session)
                    .body(Body::empty())
                    .unwrap()
            }
            ("POST" | "PUT", Some(_)) if parameter("ifGenerationMatch") == Some("0") => {
                text(412, "Precondition Failed")
            }
            ("POST" | "PUT", _) => {
                self.objects.insert(key.to_owned(), body);
                document(&self.resource(key))
            }
            (_, None) => text(404, "No such object: tier/key"),
            ("DELETE", _) => {
                self.objects.remove(key);
                text(204, "")
            }
            (_, Some(bytes)) if parameter("alt") == Some("media") => download(request, bytes),
            _ => document(&self.resource(key)),
        }
    }

    fn multipart(
        &mut self,
        key: &str,
        is_start: bool,
        number: Option<&str>,
        body: Bytes,
    ) -> Response<Body> {
        if is_start {
            return Response::new("<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>".into());
        }
        let stored = if let Some(number) = number {
            self.parts.entry(number.parse().unwrap()).or_insert(body)
        } else {
            let parts: Vec<Bytes> = std::mem::take(&mut self.parts).into_values().collect();
            self.objects
                .entry(key.to_owned())
                .or_insert(parts.concat().into())
        };
        let hashes = format!("md5=AAAA, crc32c={}", encoded_crc32c(stored));
        let response = labelled_html(200)
            .header(header::ETAG, "\"1\"")
            .header("x-goog-hash", hashes);
        response.body(Body::empty()).unwrap()
    }

    fn resource(&self, key: &str) -> Value {
        let bytes = &self.objects[key];
        json!({
            "name": key,
            "size": bytes.len().to_string(),
            "crc32c": encoded_crc32c(bytes),
            "updated": "2026-01-01T00:00:00.000Z",
        })
    }
}

fn download(request: &Parts, bytes: &Bytes) -> Response<Body> {
    let range = request.headers[header::RANGE].to_str().unwrap();
    let (first, last) = range["bytes=".len()..].split_once('-').unwrap();
    let start = first.parse().unwrap();
    let end = bytes.len().min(last.parse::<usize>().unwrap() + 1);
    if start >= end {
        return text(416, "Request range not satisfiable");
    }
    let range = format!("bytes {start}-{}/{}", end - 1, bytes.len());
    let response = Response::builder()
        .status(206)
        .header(header::CONTENT_RANGE, range);
    response.body(bytes.slice(start..end).into()).unwrap()
}
