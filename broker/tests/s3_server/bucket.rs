//! An in-memory bucket with S3 semantics.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use bytes::{Bytes, BytesMut};
use http::{HeaderName, Method, StatusCode, header};
use serde::{Deserialize, Serialize};

use super::answer::{Answer, Refused, nothing, page, with_body, xml};
use super::fault::{Fault, Strike};
use super::request::Request;

/// Minimum size of every part except the last.
const PART_BYTES_MIN: usize = 5 << 20;

/// The bucket's contents and the injected faults.
pub(super) struct State {
    pub(super) objects: BTreeMap<String, Stored>,
    pub(super) uploads: BTreeMap<String, BTreeMap<u32, Bytes>>,
    pub(super) faults: Vec<Fault>,
    pub(super) requests: BTreeMap<&'static str, u64>,
    pub(super) page_objects: usize,
    pub(super) ignores_conditions: bool,
    /// Current and peak number of requests that [`Strike::Slow`] delays.
    slow_now: usize,
    pub(super) slow_at_once: usize,
    uploads_begun: u64,
}

pub(super) struct Stored {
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
            requests: BTreeMap::new(),
            page_objects: 1000,
            ignores_conditions: false,
            slow_now: 0,
            slow_at_once: 0,
            uploads_begun: 0,
        }
    }
}

/// The handler of an S3 operation.
type Operation = fn(&mut State, &Request) -> Result<Answer, Refused>;

/// Returns the name and handler of the operation that a request invokes.
fn operation(request: &Request) -> Result<(&'static str, Operation), Refused> {
    let asks = |name: &str| request.query.contains_key(name);
    let on_bucket = request.key.is_empty();
    Ok(match request.method {
        Method::GET if on_bucket && asks("list-type") => ("ListObjectsV2", State::list),
        _ if on_bucket => return Err(Refused("NotImplemented")),
        Method::GET => ("GetObject", State::get),
        Method::HEAD => ("HeadObject", State::head),
        Method::PUT if asks("uploadId") => ("UploadPart", State::upload_part),
        Method::PUT => ("PutObject", State::put_object),
        Method::POST if asks("uploads") => ("CreateMultipartUpload", State::begin_upload),
        Method::POST if asks("uploadId") => ("CompleteMultipartUpload", State::complete_upload),
        Method::DELETE if asks("uploadId") => ("AbortMultipartUpload", State::abort_upload),
        Method::DELETE => ("DeleteObject", State::delete),
        _ => return Err(Refused("NotImplemented")),
    })
}

/// Counts the request, then applies a matching fault or executes the operation.
pub(super) async fn answer(state: &Arc<Mutex<State>>, request: &Request) -> Answer {
    let act = |act: Operation| {
        let outcome = act(&mut state.lock().unwrap(), request);
        outcome.unwrap_or_else(Answer::from)
    };
    let (name, operation) = match operation(request) {
        Ok(found) => found,
        Err(refused) => return refused.into(),
    };
    let prefix = request.query.get("prefix");
    let about = prefix.unwrap_or(&request.key);
    let strike = {
        let mut state = state.lock().unwrap();
        *state.requests.entry(name).or_default() += 1;
        let mut faults = state.faults.iter_mut();
        faults.find_map(|fault| fault.check(name, about))
    };
    match strike {
        Some(Strike::Broken) => Refused("InternalError").into(),
        Some(Strike::Throttled) => Refused("SlowDown").into(),
        Some(Strike::Denied) => Refused("AccessDenied").into(),
        Some(Strike::Says(code)) => Refused(code).into(),
        Some(Strike::Page) => page(),
        Some(Strike::Hang) => std::future::pending().await,
        Some(Strike::LostAnswer) => {
            act(operation);
            Refused("InternalError").into()
        }
        Some(Strike::Slow(time)) => {
            state.lock().unwrap().begin_slow();
            tokio::time::sleep(time).await;
            state.lock().unwrap().slow_now -= 1;
            act(operation)
        }
        None => act(operation),
    }
}

impl State {
    fn begin_slow(&mut self) {
        self.slow_now += 1;
        self.slow_at_once = self.slow_at_once.max(self.slow_now);
    }

    pub(super) fn corrupt(&mut self, key: &str, byte: usize) {
        let stored = self.objects.get_mut(key).expect("the object is there");
        let mut bytes = stored.bytes.to_vec();
        bytes[byte] ^= 1;
        stored.bytes = bytes.into();
    }

    /// Stores an object if the request's precondition holds, and returns its ETag.
    fn put(&mut self, request: &Request, bytes: Bytes) -> Result<String, Refused> {
        let only_if_absent = request.header("if-none-match") == "*";
        let is_there = self.objects.contains_key(&request.key);
        if only_if_absent && !self.ignores_conditions && is_there {
            return Err(Refused("PreconditionFailed"));
        }
        let etag = format!("\"{:08x}-{}\"", crc32c::crc32c(&bytes), bytes.len());
        let stored = Stored {
            bytes,
            etag: etag.clone(),
            modified: SystemTime::now(),
        };
        self.objects.insert(request.key.clone(), stored);
        Ok(etag)
    }

    fn put_object(&mut self, request: &Request) -> Result<Answer, Refused> {
        check_crc32c(request)?;
        let etag = self.put(request, request.body.clone())?;
        Ok(with_headers(Bytes::new(), [(header::ETAG, etag)]))
    }

    fn begin_upload(&mut self, _: &Request) -> Result<Answer, Refused> {
        #[derive(Serialize)]
        #[serde(rename_all = "PascalCase")]
        struct InitiateMultipartUploadResult {
            upload_id: String,
        }
        self.uploads_begun += 1;
        let upload_id = format!("upload-{}", self.uploads_begun);
        self.uploads.insert(upload_id.clone(), BTreeMap::new());
        Ok(xml(&InitiateMultipartUploadResult { upload_id }))
    }

    fn upload_part(&mut self, request: &Request) -> Result<Answer, Refused> {
        check_crc32c(request)?;
        let number = request.query.get("partNumber");
        let number = number.and_then(|number| number.parse().ok());
        let number = number.ok_or(Refused("InvalidArgument"))?;
        let upload = self.uploads.get_mut(&request.query["uploadId"]);
        let parts = upload.ok_or(Refused("NoSuchUpload"))?;
        parts.insert(number, request.body.clone());
        let etag = format!("\"part-{number}\"");
        Ok(with_headers(Bytes::new(), [(header::ETAG, etag)]))
    }

    fn complete_upload(&mut self, request: &Request) -> Result<Answer, Refused> {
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
        }
        let named: CompleteMultipartUpload =
            quick_xml::de::from_reader(&*request.body).map_err(|_| Refused("MalformedXML"))?;
        let id = &request.query["uploadId"];
        let uploaded = self.uploads.get(id).ok_or(Refused("NoSuchUpload"))?;
        let mut bytes = BytesMut::new();
        for (at, Part { number }) in named.parts.iter().enumerate() {
            let part = uploaded.get(number).ok_or(Refused("InvalidPart"))?;
            if at + 1 < named.parts.len() && part.len() < PART_BYTES_MIN {
                return Err(Refused("EntityTooSmall"));
            }
            bytes.extend_from_slice(part);
        }
        let etag = self.put(request, bytes.freeze())?;
        self.uploads.remove(id);
        Ok(xml(&CompleteMultipartUploadResult { etag }))
    }

    fn abort_upload(&mut self, request: &Request) -> Result<Answer, Refused> {
        let removed = self.uploads.remove(&request.query["uploadId"]);
        removed.map(|_| nothing()).ok_or(Refused("NoSuchUpload"))
    }

    fn stored(&self, request: &Request) -> Result<&Stored, Refused> {
        self.objects.get(&request.key).ok_or(Refused("NoSuchKey"))
    }

    fn get(&mut self, request: &Request) -> Result<Answer, Refused> {
        let stored = self.stored(request)?;
        let whole = stored.bytes.len();
        let range = request.header("range");
        if range.is_empty() {
            return Ok(with_headers(stored.bytes.clone(), stored.headers()));
        }
        let Range { start, end } = range_of(range, whole).ok_or(Refused("InvalidRange"))?;
        let mut answer = with_headers(stored.bytes.slice(start..end), stored.headers());
        *answer.status_mut() = StatusCode::PARTIAL_CONTENT;
        let part = format!("bytes {start}-{}/{whole}", end - 1);
        let part = part.try_into().expect("plain text");
        answer.headers_mut().insert(header::CONTENT_RANGE, part);
        Ok(answer)
    }

    fn head(&mut self, request: &Request) -> Result<Answer, Refused> {
        let stored = self.stored(request)?;
        let length = (header::CONTENT_LENGTH, stored.bytes.len().to_string());
        let headers = stored.headers().into_iter().chain([length]);
        Ok(with_headers(Bytes::new(), headers))
    }

    fn list(&mut self, request: &Request) -> Result<Answer, Refused> {
        #[derive(Default, Serialize)]
        #[serde(rename_all = "PascalCase")]
        struct ListBucketResult {
            is_truncated: bool,
            #[serde(skip_serializing_if = "Option::is_none")]
            next_continuation_token: Option<String>,
            contents: Vec<Contents>,
            common_prefixes: Vec<Folder>,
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
        struct Folder {
            prefix: String,
        }
        let asked = |name: &str| request.query.get(name).filter(|value| !value.is_empty());
        let prefix = asked("prefix").cloned().unwrap_or_default();
        let by_folder = asked("delimiter").is_some();
        let page = asked("max-keys").and_then(|most| most.parse().ok());
        let page = page.unwrap_or(1000).min(self.page_objects);
        // The continuation token is the previous page's last key, or a key after all those in its
        // last directory.
        let after = asked("continuation-token").or(asked("start-after"));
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
            if listed == page {
                result.is_truncated = true;
                break;
            }
            let end = key[prefix.len()..].find('/').filter(|_| by_folder);
            let last = if let Some(end) = end {
                let folder = &key[..prefix.len() + end + 1];
                result.common_prefixes.push(Folder {
                    prefix: folder.to_owned(),
                });
                format!("{folder}{}", char::MAX)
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

    fn delete(&mut self, request: &Request) -> Result<Answer, Refused> {
        self.objects.remove(&request.key);
        Ok(nothing())
    }
}

impl Stored {
    fn headers(&self) -> [(HeaderName, String); 2] {
        let modified = httpdate::fmt_http_date(self.modified);
        [
            (header::ETAG, self.etag.clone()),
            (header::LAST_MODIFIED, modified),
        ]
    }
}

fn with_headers(bytes: Bytes, headers: impl IntoIterator<Item = (HeaderName, String)>) -> Answer {
    let mut answer = with_body(bytes);
    for (name, value) in headers {
        let value = value.try_into().expect("plain text");
        answer.headers_mut().insert(name, value);
    }
    answer
}

/// Parses a range such as `bytes=2-5` for an object of `length` bytes. Returns `None` if it starts
/// past the end.
fn range_of(text: &str, length: usize) -> Option<Range<usize>> {
    let (first, last) = text.strip_prefix("bytes=")?.split_once('-')?;
    let start = first.parse().ok()?;
    let end = match last {
        "" => length,
        last => length.min(last.parse::<usize>().ok()? + 1),
    };
    (start < end).then_some(start..end)
}

/// Rejects a body that was corrupted in transit.
fn check_crc32c(request: &Request) -> Result<(), Refused> {
    use base64::Engine as _;
    let sum = crc32c::crc32c(&request.body).to_be_bytes();
    match request.header("x-amz-checksum-crc32c") {
        "" => Err(Refused("InvalidRequest")),
        told if told == base64::prelude::BASE64_STANDARD.encode(sum) => Ok(()),
        _ => Err(Refused("BadDigest")),
    }
}
