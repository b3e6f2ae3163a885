//! An in-memory bucket with S3 semantics.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::{Bytes, BytesMut};
use http::{HeaderMap, HeaderName, Method, StatusCode, header};
use serde::{Deserialize, Serialize};

use super::fault::{Fault, FaultKind};
use super::request::Request;
use super::response::{HttpResponse, S3Error, html_page, no_content, with_body, xml};

/// Minimum size of every part except the last.
const PART_BYTES_MIN: usize = 5 << 20;

const CHECKSUM: &str = "x-amz-checksum-crc32c";

/// The bucket's contents and the injected faults.
pub(super) struct State {
    pub(super) objects: BTreeMap<String, StoredObject>,
    pub(super) uploads: BTreeMap<String, BTreeMap<u32, Bytes>>,
    pub(super) faults: Vec<Fault>,
    pub(super) request_counts: BTreeMap<&'static str, u64>,
    /// The headers of the last request of each operation.
    pub(super) last_headers: BTreeMap<&'static str, HeaderMap>,
    /// Headers that are added to the responses to a method.
    pub(super) response_headers: Vec<(Method, &'static str, &'static str)>,
    pub(super) page_size: usize,
    pub(super) ignores_conditions: bool,
    /// Current and peak number of requests that [`FaultKind::Slow`] delays.
    slow_requests: usize,
    pub(super) peak_slow_requests: usize,
    /// The keys of the requests that met [`FaultKind::Hang`].
    pub(super) hung_keys: Vec<String>,
    uploads_started: u64,
}

pub(super) struct StoredObject {
    bytes: Bytes,
    etag: String,
    modified: SystemTime,
}

impl Default for State {
    fn default() -> State {
        State {
            objects: BTreeMap::new(),
            uploads: BTreeMap::new(),
            faults: Vec::new(),
            request_counts: BTreeMap::new(),
            last_headers: BTreeMap::new(),
            response_headers: Vec::new(),
            page_size: 1000,
            ignores_conditions: false,
            slow_requests: 0,
            peak_slow_requests: 0,
            hung_keys: Vec::new(),
            uploads_started: 0,
        }
    }
}

/// The handler of an S3 operation.
type Operation = fn(&mut State, &Request) -> Result<HttpResponse, S3Error>;

/// Returns the name and handler of the operation that a request invokes.
fn operation(request: &Request) -> Result<(&'static str, Operation), S3Error> {
    let has_param = |name: &str| request.query.contains_key(name);
    let on_bucket = request.key.is_empty();
    Ok(match request.method {
        Method::GET if on_bucket && has_param("list-type") => ("ListObjectsV2", State::list),
        _ if on_bucket => return Err(S3Error("NotImplemented")),
        Method::GET => ("GetObject", State::get),
        Method::HEAD => ("HeadObject", State::head),
        Method::PUT if has_param("uploadId") => ("UploadPart", State::upload_part),
        Method::PUT => ("PutObject", State::put_object),
        Method::POST if has_param("uploads") => ("CreateMultipartUpload", State::begin_upload),
        Method::POST if has_param("uploadId") => {
            ("CompleteMultipartUpload", State::complete_upload)
        }
        Method::DELETE if has_param("uploadId") => ("AbortMultipartUpload", State::abort_upload),
        Method::DELETE => ("DeleteObject", State::delete),
        _ => return Err(S3Error("NotImplemented")),
    })
}

/// Counts the request, then applies a matching fault or executes the operation.
pub(super) async fn handle(state: &Arc<Mutex<State>>, request: &Request) -> HttpResponse {
    let execute = |execute: Operation| {
        let outcome = execute(&mut state.lock().unwrap(), request);
        outcome.unwrap_or_else(HttpResponse::from)
    };
    let (name, operation) = match operation(request) {
        Ok(found) => found,
        Err(rejected) => return rejected.into(),
    };
    let prefix = request.query.get("prefix");
    let key = prefix.unwrap_or(&request.key);
    let fault_kind = {
        let mut state = state.lock().unwrap();
        *state.request_counts.entry(name).or_default() += 1;
        state.last_headers.insert(name, request.headers.clone());
        state
            .faults
            .iter_mut()
            .find_map(|fault| fault.check(name, key))
    };
    match fault_kind {
        Some(FaultKind::InternalError) => S3Error("InternalError").into(),
        Some(FaultKind::Throttled) => S3Error("SlowDown").into(),
        Some(FaultKind::Denied) => S3Error("AccessDenied").into(),
        Some(FaultKind::ErrorCode(code)) => S3Error(code).into(),
        Some(FaultKind::ErrorInBody) => {
            let mut response = HttpResponse::from(S3Error("InternalError"));
            *response.status_mut() = StatusCode::OK;
            response
        }
        Some(FaultKind::SwappedParts) => {
            for parts in state.lock().unwrap().uploads.values_mut() {
                parts.extend([(1, parts[&2].clone()), (2, parts[&1].clone())]);
            }
            execute(operation)
        }
        Some(FaultKind::HtmlPage) => html_page(),
        Some(FaultKind::Hang) => {
            state.lock().unwrap().hung_keys.push(key.clone());
            std::future::pending().await
        }
        Some(FaultKind::LostResponse) => {
            execute(operation);
            S3Error("InternalError").into()
        }
        Some(FaultKind::Slow(time)) => {
            state.lock().unwrap().begin_slow();
            tokio::time::sleep(time).await;
            state.lock().unwrap().slow_requests -= 1;
            execute(operation)
        }
        None => execute(operation),
    }
}

impl State {
    fn begin_slow(&mut self) {
        self.slow_requests += 1;
        self.peak_slow_requests = self.peak_slow_requests.max(self.slow_requests);
    }

    pub(super) fn corrupt(&mut self, key: &str, byte: usize) {
        let stored = self.objects.get_mut(key).expect("the object is there");
        let mut bytes = stored.bytes.to_vec();
        bytes[byte] ^= 1;
        stored.bytes = bytes.into();
    }

    /// Stores an object if the request's precondition holds, and returns its ETag.
    fn put(&mut self, request: &Request, bytes: Bytes) -> Result<String, S3Error> {
        let only_if_absent = request.header("if-none-match") == "*";
        let exists = self.objects.contains_key(&request.key);
        if only_if_absent && !self.ignores_conditions && exists {
            return Err(S3Error("PreconditionFailed"));
        }
        let etag = format!("\"{:08x}-{}\"", crc32c::crc32c(&bytes), bytes.len());
        let stored = StoredObject {
            bytes,
            etag: etag.clone(),
            modified: SystemTime::now(),
        };
        self.objects.insert(request.key.clone(), stored);
        Ok(etag)
    }

    fn put_object(&mut self, request: &Request) -> Result<HttpResponse, S3Error> {
        check_crc32c(request)?;
        let etag = self.put(request, request.body.clone())?;
        let checksum = (
            HeaderName::from_static(CHECKSUM),
            request.header(CHECKSUM).to_owned(),
        );
        Ok(with_headers(Bytes::new(), [(header::ETAG, etag), checksum]))
    }

    fn begin_upload(&mut self, _: &Request) -> Result<HttpResponse, S3Error> {
        #[derive(Serialize)]
        #[serde(rename_all = "PascalCase")]
        struct InitiateMultipartUploadResult {
            upload_id: String,
        }
        self.uploads_started += 1;
        let upload_id = format!("upload-{}", self.uploads_started);
        self.uploads.insert(upload_id.clone(), BTreeMap::new());
        Ok(xml(&InitiateMultipartUploadResult { upload_id }))
    }

    fn upload_part(&mut self, request: &Request) -> Result<HttpResponse, S3Error> {
        check_crc32c(request)?;
        let number = request.query.get("partNumber");
        let number = number
            .and_then(|number| number.parse().ok())
            .ok_or(S3Error("InvalidArgument"))?;
        let upload = self.uploads.get_mut(&request.query["uploadId"]);
        let parts = upload.ok_or(S3Error("NoSuchUpload"))?;
        parts.insert(number, request.body.clone());
        let etag = format!("\"part-{number}\"");
        Ok(with_headers(Bytes::new(), [(header::ETAG, etag)]))
    }

    fn complete_upload(&mut self, request: &Request) -> Result<HttpResponse, S3Error> {
        #[derive(Deserialize)]
        struct CompleteMultipartUpload {
            #[serde(rename = "Part")]
            parts: Vec<Part>,
        }
        #[derive(Deserialize)]
        struct Part {
            #[serde(rename = "PartNumber")]
            number: u32,
        }
        #[derive(Serialize)]
        struct CompleteMultipartUploadResult {
            #[serde(rename = "ETag")]
            etag: String,
            #[serde(rename = "ChecksumCRC32C")]
            checksum: String,
        }
        let completion: CompleteMultipartUpload =
            quick_xml::de::from_reader(&*request.body).map_err(|_| S3Error("MalformedXML"))?;
        let id = &request.query["uploadId"];
        let uploaded = self.uploads.get(id).ok_or(S3Error("NoSuchUpload"))?;
        let mut bytes = BytesMut::new();
        let mut checksums = Vec::new();
        for (index, Part { number }) in completion.parts.iter().enumerate() {
            let part = uploaded.get(number).ok_or(S3Error("InvalidPart"))?;
            if index + 1 < completion.parts.len() && part.len() < PART_BYTES_MIN {
                return Err(S3Error("EntityTooSmall"));
            }
            bytes.extend_from_slice(part);
            checksums.extend(crc32c::crc32c(part).to_be_bytes());
        }
        let etag = self.put(request, bytes.freeze())?;
        self.uploads.remove(id);
        let checksum = format!("{}-{}", encoded_crc32c(&checksums), completion.parts.len());
        Ok(xml(&CompleteMultipartUploadResult { etag, checksum }))
    }

    fn abort_upload(&mut self, request: &Request) -> Result<HttpResponse, S3Error> {
        self.uploads
            .remove(&request.query["uploadId"])
            .map(|_| no_content())
            .ok_or(S3Error("NoSuchUpload"))
    }

    fn stored(&self, request: &Request) -> Result<&StoredObject, S3Error> {
        self.objects.get(&request.key).ok_or(S3Error("NoSuchKey"))
    }

    fn get(&mut self, request: &Request) -> Result<HttpResponse, S3Error> {
        let stored = self.stored(request)?;
        let size = stored.bytes.len();
        let range = request.header("range");
        if range.is_empty() {
            return Ok(with_headers(stored.bytes.clone(), stored.headers()));
        }
        let Range { start, end } = parse_range(range, size).ok_or(S3Error("InvalidRange"))?;
        let mut response = with_headers(stored.bytes.slice(start..end), stored.headers());
        *response.status_mut() = StatusCode::PARTIAL_CONTENT;
        let part = format!("bytes {start}-{}/{size}", end - 1);
        let part = part.try_into().expect("plain text");
        response.headers_mut().insert(header::CONTENT_RANGE, part);
        Ok(response)
    }

    fn head(&mut self, request: &Request) -> Result<HttpResponse, S3Error> {
        let stored = self.stored(request)?;
        let length = (header::CONTENT_LENGTH, stored.bytes.len().to_string());
        let headers = stored.headers().into_iter().chain([length]);
        Ok(with_headers(Bytes::new(), headers))
    }

    fn list(&mut self, request: &Request) -> Result<HttpResponse, S3Error> {
        #[derive(Default, Serialize)]
        #[serde(rename_all = "PascalCase")]
        struct ListBucketResult {
            is_truncated: bool,
            #[serde(skip_serializing_if = "Option::is_none")]
            next_continuation_token: Option<String>,
            contents: Vec<Contents>,
            common_prefixes: Vec<CommonPrefix>,
        }
        #[derive(Serialize)]
        #[serde(rename_all = "PascalCase")]
        struct Contents {
            key: String,
            size: usize,
            #[serde(rename = "ETag")]
            etag: String,
            last_modified: String,
        }
        #[derive(Serialize)]
        #[serde(rename_all = "PascalCase")]
        struct CommonPrefix {
            prefix: String,
        }
        let param = |name: &str| request.query.get(name).filter(|value| !value.is_empty());
        let prefix = param("prefix").cloned().unwrap_or_default();
        let by_directory = param("delimiter").is_some();
        let page_size = param("max-keys")
            .and_then(|max_keys| max_keys.parse().ok())
            .unwrap_or(1000)
            .min(self.page_size);
        // The continuation token is the last key of the previous page. If that page ended with a
        // directory, the token is a key that sorts after everything in that directory.
        let after = param("continuation-token").or(param("start-after"));
        let mut from = match after.filter(|after| **after >= prefix) {
            Some(after) => Bound::Excluded(after.clone()),
            None => Bound::Included(prefix.clone()),
        };
        let mut result = ListBucketResult::default();
        for listed in 0.. {
            let next = self.objects.range((from, Bound::Unbounded)).next();
            let Some((key, stored)) = next.filter(|(key, _)| key.starts_with(&prefix)) else {
                break;
            };
            if listed == page_size {
                result.is_truncated = true;
                break;
            }
            let end = key[prefix.len()..].find('/').filter(|_| by_directory);
            let last = if let Some(end) = end {
                let directory = &key[..prefix.len() + end + 1];
                result.common_prefixes.push(CommonPrefix {
                    prefix: directory.to_owned(),
                });
                format!("{directory}{}", char::MAX)
            } else {
                result.contents.push(Contents {
                    key: key.clone(),
                    size: stored.bytes.len(),
                    etag: stored.etag.clone(),
                    last_modified: jiff::Timestamp::try_from(stored.modified)
                        .expect("a time of this century")
                        .to_string(),
                });
                key.clone()
            };
            from = Bound::Excluded(last.clone());
            result.next_continuation_token = Some(last);
        }
        if !result.is_truncated {
            result.next_continuation_token = None;
        }
        Ok(xml(&result))
    }

    fn delete(&mut self, request: &Request) -> Result<HttpResponse, S3Error> {
        self.objects.remove(&request.key);
        Ok(no_content())
    }
}

impl StoredObject {
    fn headers(&self) -> [(HeaderName, String); 2] {
        let modified = httpdate::fmt_http_date(self.modified);
        [
            (header::ETAG, self.etag.clone()),
            (header::LAST_MODIFIED, modified),
        ]
    }
}

fn with_headers(
    bytes: Bytes,
    headers: impl IntoIterator<Item = (HeaderName, String)>,
) -> HttpResponse {
    let mut response = with_body(bytes);
    for (name, value) in headers {
        let value = value.try_into().expect("plain text");
        response.headers_mut().insert(name, value);
    }
    response
}

/// Parses a range such as `bytes=2-5` for an object of `length` bytes. Returns `None` if it starts
/// past the end.
fn parse_range(text: &str, length: usize) -> Option<Range<usize>> {
    let (first, last) = text.strip_prefix("bytes=")?.split_once('-')?;
    let start = first.parse().ok()?;
    let end = match last {
        "" => length,
        last => length.min(last.parse::<usize>().ok()? + 1),
    };
    (start < end).then_some(start..end)
}

pub fn encoded_crc32c(bytes: &[u8]) -> String {
    BASE64_STANDARD.encode(crc32c::crc32c(bytes).to_be_bytes())
}

/// Rejects a body that was corrupted in transit.
fn check_crc32c(request: &Request) -> Result<(), S3Error> {
    match request.header(CHECKSUM) {
        "" => Err(S3Error("InvalidRequest")),
        declared if declared == encoded_crc32c(&request.body) => Ok(()),
        _ => Err(S3Error("BadDigest")),
    }
}
