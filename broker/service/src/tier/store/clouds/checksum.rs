//! Takes the CRC-32C of a whole object from the responses to its upload.
//!
//! Google reports it directly, and so does S3 for a single request. For a multipart upload, S3
//! reports a checksum over the checksums of the parts. Azure has none that covers a whole blob.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use crc_fast::{CrcAlgorithm, checksum_combine};
use http::{HeaderMap, Request, Response};
use opendal::{Buffer, HttpBody, HttpTransport, HttpTransporter, Operator};
use parking_lot::Mutex;
use serde::Deserialize;

use super::signed::operation_of;

const S3_HEADER: &str = "x-amz-checksum-crc32c";

struct ChecksumTransport {
    http: HttpTransporter,
    /// The checksum and the size of each part that was sent, by its number.
    parts: Mutex<BTreeMap<u32, (u32, u64)>>,
    checksum: Arc<OnceLock<u32>>,
}

/// The body of the response that ends an upload. Google sends it for an insert, and S3 for
/// `CompleteMultipartUpload`.
#[derive(Deserialize)]
struct StoredObject {
    #[serde(alias = "ChecksumCRC32C")]
    crc32c: String,
}

/// See [`headwater_tier::store::ChecksumObserver`].
pub(in super::super) fn observe_checksum(
    operator: &Operator,
    checksum: Arc<OnceLock<u32>>,
) -> Operator {
    let context = operator.base_context();
    let transport = HttpTransporter::new(ChecksumTransport {
        http: context.http_transport().clone(),
        parts: Mutex::default(),
        checksum,
    });
    operator
        .clone()
        .with_context(context.with_http_transport(transport))
}

impl HttpTransport for ChecksumTransport {
    async fn fetch(&self, request: Request<Buffer>) -> opendal::Result<Response<HttpBody>> {
        let operation = operation_of(request.extensions());
        self.parts.lock().extend(part_of(&request));
        let response = self.http.fetch(request).await?;
        let is_last = matches!(
            operation,
            "PutObject" | "InsertObject" | "CompleteMultipartUpload"
        );
        if !is_last || !response.status().is_success() {
            return Ok(response);
        }
        let (head, mut body) = response.into_parts();
        let body = body.to_buffer().await?;
        if let Some(checksum) =
            from_headers(&head.headers).or_else(|| self.read_body(&body.to_bytes()))
        {
            self.checksum.get_or_init(|| checksum);
        }
        let body = futures::stream::iter([Ok(body)]);
        Ok(Response::from_parts(head, HttpBody::new(body, None)))
    }
}

impl ChecksumTransport {
    fn read_body(&self, body: &[u8]) -> Option<u32> {
        let stored: StoredObject = serde_json::from_slice(body)
            .or_else(|_| quick_xml::de::from_reader(body))
            .ok()?;
        let Some((composite, count)) = stored.crc32c.split_once('-') else {
            return decode(&stored.crc32c);
        };
        let parts = self.parts.lock();
        let checksums: Vec<u8> = parts
            .values()
            .flat_map(|(crc, _)| crc.to_be_bytes())
            .collect();
        let has_our_parts = count.parse() == Ok(parts.len())
            && decode(composite)? == headwater_log::crc32c(&checksums);
        let append = |whole: u64, &(crc, bytes): &(u32, u64)| {
            checksum_combine(CrcAlgorithm::Crc32Iscsi, whole, crc.into(), bytes)
        };
        has_our_parts.then(|| parts.values().fold(0, append) as u32)
    }
}

fn part_of(request: &Request<Buffer>) -> Option<(u32, (u32, u64))> {
    let mut parameters = request.uri().query()?.split('&');
    let number = parameters.find_map(|it| it.strip_prefix("partNumber="))?;
    Some((
        number.parse().ok()?,
        (
            from_headers(request.headers())?,
            request.body().len() as u64,
        ),
    ))
}

fn from_headers(headers: &HeaderMap) -> Option<u32> {
    let values = |name: &str| {
        headers
            .get_all(name)
            .iter()
            .filter_map(|it| it.to_str().ok())
    };
    let hashes = values("x-goog-hash").flat_map(|it| it.split(','));
    let google = hashes.filter_map(|it| it.trim().strip_prefix("crc32c="));
    values(S3_HEADER).chain(google).find_map(decode)
}

fn decode(text: &str) -> Option<u32> {
    let bytes = BASE64_STANDARD.decode(text).ok()?;
    Some(u32::from_be_bytes(bytes.try_into().ok()?))
}
