//! Adds the encryption key and the storage class to the requests that create an object in S3.
//!
//! opendal would also send the key with each part, which S3 rejects.

use headwater_tier::keys;
use http::{HeaderValue, Request, Response, header};
use opendal::{Buffer, HttpBody, HttpTransport, HttpTransporter, Operator};

use super::super::url::S3Options;
use super::signed::operation_of;

struct HeaderTransport {
    signing: HttpTransporter,
    kms_key: Option<HeaderValue>,
    storage_class: Option<HeaderValue>,
}

/// Wraps `operator` so that it adds the headers. The request signature must cover them, so
/// `operator` must already be set up to sign: this wrapper then runs before the signing.
pub(super) fn with_headers(operator: Operator, options: &S3Options) -> anyhow::Result<Operator> {
    let value = |text: &Option<String>| text.as_deref().map(HeaderValue::from_str).transpose();
    let transport = HttpTransporter::new(HeaderTransport {
        signing: operator.context().http_transport().clone(),
        kms_key: value(&options.kms_key)?,
        storage_class: value(&options.storage_class)?,
    });
    let context = operator.context().with_http_transport(transport);
    Ok(operator.with_context(context))
}

impl HttpTransport for HeaderTransport {
    async fn fetch(&self, mut request: Request<Buffer>) -> opendal::Result<Response<HttpBody>> {
        if matches!(
            operation_of(request.extensions()),
            "PutObject" | "CreateMultipartUpload"
        ) {
            let is_transfer = keys::is_transfer(request.uri().path());
            let headers = request.headers_mut();
            if let Some(key) = &self.kms_key {
                headers.insert(
                    "x-amz-server-side-encryption",
                    HeaderValue::from_static("aws:kms"),
                );
                headers.insert("x-amz-server-side-encryption-aws-kms-key-id", key.clone());
                // Without a Bucket Key, every request also pays for a call to KMS, and transfers
                // make the most requests. A Bucket Key changes the encryption context, which the
                // key's policy may reject. A rejected transfer is harmless, but a rejected segment
                // is not, so other objects follow the bucket's own setting.
                if is_transfer {
                    headers.insert(
                        "x-amz-server-side-encryption-bucket-key-enabled",
                        HeaderValue::from_static("true"),
                    );
                }
            }
            // Set the storage class only on segments: the cheaper classes charge for a minimum size
            // and time. Apart from transfer objects, only segments are written without a condition.
            if let Some(class) = &self.storage_class
                && !is_transfer
                && !headers.contains_key(header::IF_NONE_MATCH)
            {
                headers.insert("x-amz-storage-class", class.clone());
            }
        }
        self.signing.fetch(request).await
    }
}
