//! The part of S3 that a broker needs. It neither copies nor verifies bodies, because a real store
//! would not take that CPU time from the broker's machine.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use axum::body::Bytes;
use axum::http::request::Parts;
use axum::http::{Response, header};
use base64::prelude::{BASE64_STANDARD, Engine as _};

const CHECKSUM: &str = "x-amz-checksum-crc32c";

/// A body in the pieces in which it has arrived.
pub(super) type Pieces = Vec<Bytes>;

#[derive(Default)]
pub(super) struct Bucket {
    pub(super) objects: BTreeMap<String, Pieces>,
    /// The parts of each upload, with their declared checksums.
    uploads: BTreeMap<String, BTreeMap<u32, (Vec<u8>, Pieces)>>,
}

pub(super) fn size(pieces: &[Bytes]) -> usize {
    pieces.iter().map(Bytes::len).sum()
}

pub(super) fn error(status: u16, code: &str) -> Option<Response<Pieces>> {
    let body = format!("<Error><Code>{code}</Code></Error>");
    Response::builder()
        .status(status)
        .body(vec![body.into()])
        .ok()
}

impl Bucket {
    /// Returns `None` for a malformed request.
    pub(super) fn handle(&mut self, request: &Parts, body: Pieces) -> Option<Response<Pieces>> {
        let key = request
            .uri
            .path()
            .strip_prefix("/tier/")
            .unwrap_or_default()
            .to_owned();
        let query = request.uri.query().unwrap_or_default().as_bytes();
        let query: HashMap<String, String> =
            url::form_urlencoded::parse(query).into_owned().collect();
        let header = |name: &str| request.headers.get(name)?.to_str().ok();
        let ok = Response::builder()
            .header(header::ETAG, "\"1\"")
            .header(header::LAST_MODIFIED, "Thu, 01 Jan 2026 00:00:00 GMT");
        let xml = |inner: String| vec![format!("<Result>{inner}</Result>").into()];
        let response = match (request.method.as_str(), self.objects.get(&key)) {
            ("GET", _) if key.is_empty() => ok.body(xml(self.list(&query))),
            ("POST", _) if query.contains_key("uploads") => {
                ok.body(xml("<UploadId>1</UploadId>".to_owned()))
            }
            ("POST", _) => {
                let (checksums, parts): (Vec<_>, Vec<_>) =
                    self.uploads.remove(&key)?.into_values().unzip();
                self.objects.insert(key, parts.concat());
                let composite =
                    BASE64_STANDARD.encode(crc32c::crc32c(&checksums.concat()).to_be_bytes());
                ok.body(xml(format!(
                    "<ChecksumCRC32C>{composite}-{}</ChecksumCRC32C>",
                    parts.len()
                )))
            }
            ("PUT", Some(_)) if header("if-none-match").is_some() => {
                return error(412, "PreconditionFailed");
            }
            ("PUT", _) => {
                let checksum = header(CHECKSUM).unwrap_or_default();
                if let Some(number) = query.get("partNumber") {
                    let part = (BASE64_STANDARD.decode(checksum).ok()?, body);
                    self.uploads
                        .entry(key)
                        .or_default()
                        .insert(number.parse().ok()?, part);
                } else {
                    self.objects.insert(key, body);
                }
                ok.header(CHECKSUM, checksum).body(Vec::new())
            }
            ("DELETE", _) => {
                self.objects.remove(&key);
                ok.status(204).body(Vec::new())
            }
            (_, None) => return error(404, "NoSuchKey"),
            ("HEAD", Some(object)) => ok
                .header(header::CONTENT_LENGTH, size(object))
                .body(Vec::new()),
            (_, Some(object)) => {
                let (first, last) = header("range")?.strip_prefix("bytes=")?.split_once('-')?;
                let total = size(object);
                let start = first.parse().ok()?;
                let end = total.min(last.parse::<usize>().ok()? + 1);
                if start >= end {
                    return error(416, "InvalidRange");
                }
                let range = format!("bytes {start}-{}/{total}", end - 1);
                ok.status(206)
                    .header(header::CONTENT_RANGE, range)
                    .body(slice(object, start, end))
            }
        };
        response.ok()
    }

    fn list(&self, query: &HashMap<String, String>) -> String {
        let parameter = |name: &str| query.get(name).cloned().unwrap_or_default();
        let prefix = parameter("prefix");
        let after = parameter("start-after");
        let objects = self
            .objects
            .range(prefix.clone()..)
            .take_while(|(key, _)| key.starts_with(&prefix));
        let rows = objects
            .filter(|(key, _)| **key > after)
            .map(|(key, object)| match key[prefix.len()..].split_once('/') {
                Some((name, _)) if parameter("delimiter") == "/" => {
                    format!("<CommonPrefixes><Prefix>{prefix}{name}/</Prefix></CommonPrefixes>")
                }
                _ => format!(
                    "<Contents><Key>{key}</Key><Size>{}</Size>\
                 <LastModified>2026-01-01T00:00:00Z</LastModified></Contents>",
                    size(object)
                ),
            });
        String::from_iter(BTreeSet::from_iter(rows)) + "<IsTruncated>false</IsTruncated>"
    }
}

fn slice(pieces: &[Bytes], start: usize, end: usize) -> Pieces {
    let mut sliced = Vec::new();
    let mut at = 0;
    for piece in pieces {
        if start < at + piece.len() && at < end {
            sliced.push(piece.slice(start.saturating_sub(at)..piece.len().min(end - at)));
        }
        at += piece.len();
    }
    sliced
}
