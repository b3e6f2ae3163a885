//! Parses an S3 request and verifies its signature.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::request::Parts;
use http::{HeaderMap, Method};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use ring::{digest, hmac};

use super::BUCKET;
use super::response::S3Error;

/// The characters that Signature Version 4 percent-encodes in query values and in paths.
const QUERY_ENCODE_SET: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');
const PATH_ENCODE_SET: &AsciiSet = &QUERY_ENCODE_SET.remove(b'/');

/// A request to the bucket.
pub(super) struct Request {
    pub(super) method: Method,
    /// The object key. Empty for requests to the bucket itself.
    pub(super) key: String,
    pub(super) query: BTreeMap<String, String>,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

impl Request {
    /// Parses a request and verifies that it was signed with the given credentials.
    pub(super) fn parse(
        parts: Parts,
        body: Bytes,
        (access_key, secret_key): (&str, &str),
    ) -> Result<Request, S3Error> {
        let path = decoded(parts.uri.path());
        let pairs = parts
            .uri
            .query()
            .unwrap_or_default()
            .split('&')
            .filter(|pair| !pair.is_empty());
        let query = pairs
            .map(|pair| pair.split_once('=').unwrap_or((pair, "")))
            .map(|(name, value)| (decoded(name), decoded(value)))
            .collect();
        let bucket_and_key = path.strip_prefix('/').unwrap_or(&path);
        let is_virtual_hosted = parts.headers["host"]
            .as_bytes()
            .starts_with(format!("{BUCKET}.").as_bytes());
        let (bucket, key) = if is_virtual_hosted {
            (BUCKET, bucket_and_key)
        } else {
            bucket_and_key
                .split_once('/')
                .unwrap_or((bucket_and_key, ""))
        };
        let request = Request {
            method: parts.method,
            key: key.to_owned(),
            query,
            headers: parts.headers,
            body,
        };
        request.check_signature(&path, access_key, secret_key)?;
        match bucket {
            BUCKET => Ok(request),
            _ => Err(S3Error("NoSuchBucket")),
        }
    }

    /// Returns a header's value, or an empty string if it is absent.
    pub(super) fn header(&self, name: &str) -> &str {
        let value = self.headers.get(name);
        value
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default()
    }

    /// Verifies the request's Signature Version 4.
    fn check_signature(&self, path: &str, access_key: &str, secret: &str) -> Result<(), S3Error> {
        let authorization = self.header("authorization");
        let field = |name: &str| {
            authorization
                .split([' ', ','])
                .filter_map(|field| field.strip_prefix(name)?.strip_prefix('='))
                .next()
                .ok_or(S3Error("AccessDenied"))
        };
        let scope = field("Credential")?;
        let (key, scope) = scope.split_once('/').ok_or(S3Error("AccessDenied"))?;
        if key != access_key {
            return Err(S3Error("InvalidAccessKeyId"));
        }
        let payload = self.header("x-amz-content-sha256");
        if payload != "UNSIGNED-PAYLOAD" && payload != sha256(&self.body) {
            return Err(S3Error("XAmzContentSHA256Mismatch"));
        }
        let signed = field("SignedHeaders")?;
        let headers = signed
            .split(';')
            .map(|name| format!("{name}:{}\n", self.header(name).trim()));
        let encode = |text| utf8_percent_encode(text, QUERY_ENCODE_SET);
        let query = self
            .query
            .iter()
            .map(|(name, value)| format!("{}={}", encode(name), encode(value)));
        let canonical = [
            self.method.to_string(),
            utf8_percent_encode(path, PATH_ENCODE_SET).to_string(),
            query.collect::<Vec<_>>().join("&"),
            headers.collect::<String>(),
            signed.to_owned(),
            payload.to_owned(),
        ];
        let to_sign = [
            "AWS4-HMAC-SHA256",
            self.header("x-amz-date"),
            scope,
            &sha256(canonical.join("\n").as_bytes()),
        ];
        let sign = |key: &[u8], text: &str| {
            let key = hmac::Key::new(hmac::HMAC_SHA256, key);
            hmac::sign(&key, text.as_bytes()).as_ref().to_vec()
        };
        let key = format!("AWS4{secret}").into_bytes();
        let key = scope.split('/').fold(key, |key, part| sign(&key, part));
        if field("Signature")? == hex(&sign(&key, &to_sign.join("\n"))) {
            Ok(())
        } else {
            Err(S3Error("SignatureDoesNotMatch"))
        }
    }
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

fn sha256(bytes: &[u8]) -> String {
    hex(digest::digest(&digest::SHA256, bytes).as_ref())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
