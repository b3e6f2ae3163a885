//! Reads the settings of a bucket that raise its bill.
//!
//! S3 and Azure reveal them in the responses to requests for an object, so the brokers' own
//! permissions are enough. Google has them only in the bucket's resource.

use std::sync::Arc;

use anyhow::{Context as _, ensure};
use headwater_tier::store::StoreFault;
use http::{HeaderMap, Request, Response};
use opendal::{Buffer, HttpBody, HttpTransport, HttpTransporter, Operator};
use parking_lot::Mutex;
use serde::Deserialize;

use super::super::check::Billing;
use super::super::credentials::Credentials;
use super::super::url::StoreUrl;
use super::{address, operator};

/// May write and delete the object `key`.
pub(in super::super) async fn read_billing(
    url: &StoreUrl,
    credentials: Option<&Credentials>,
    key: &str,
) -> anyhow::Result<Billing> {
    let operator = operator(url, credentials)?;
    if let StoreUrl::Gcs { bucket, .. } = url {
        let endpoint = address(url).trim_end_matches('/');
        let billing = read_google(&operator, &format!("{endpoint}/storage/v1/b/{bucket}")).await;
        return billing.context(
            "Google keeps and bills deleted objects for seven days by default, and reading that \
             setting needs the permission storage.buckets.get",
        );
    }
    let headers = response_headers(operator, key)
        .await
        .map_err(|it| describe(&it))?;
    let header = |name: &str| headers.get(name).and_then(|it| it.to_str().ok());
    let storage_class = match url {
        StoreUrl::S3 { options, .. } => options.storage_class.clone(),
        _ => header("x-ms-access-tier").map(str::to_owned),
    };
    let has_delete_marker = header("x-amz-delete-marker") == Some("true");
    // While versioning is suspended, S3 still adds a delete marker, but with the version `null`.
    let has_suspended_versioning = has_delete_marker && header("x-amz-version-id") == Some("null");
    Ok(Billing {
        has_versioning: (has_delete_marker && !has_suspended_versioning)
            || header("x-ms-version-id").is_some(),
        has_suspended_versioning,
        has_soft_deletion: header("x-ms-delete-type-permanent") == Some("false"),
        lacks_bucket_key: header("x-amz-server-side-encryption") == Some("aws:kms")
            && header("x-amz-server-side-encryption-bucket-key-enabled") != Some("true"),
        storage_class,
    })
}

/// Writes, inspects and deletes an object, and returns the headers of all three responses.
async fn response_headers(operator: Operator, key: &str) -> opendal::Result<HeaderMap> {
    let headers = Arc::new(Mutex::new(HeaderMap::new()));
    let transport = HttpTransporter::new(HeaderRecorder {
        http: operator.context().http_transport().clone(),
        headers: headers.clone(),
    });
    let context = operator.context().with_http_transport(transport);
    let operator = operator.with_context(context);
    operator.write(key, "billing").await?;
    operator.stat(key).await?;
    operator.delete(key).await?;
    Ok(headers.lock().clone())
}

struct HeaderRecorder {
    http: HttpTransporter,
    headers: Arc<Mutex<HeaderMap>>,
}

impl HttpTransport for HeaderRecorder {
    async fn fetch(&self, request: Request<Buffer>) -> opendal::Result<Response<HttpBody>> {
        let response = self.http.fetch(request).await?;
        self.headers.lock().extend(response.headers().clone());
        Ok(response)
    }
}

/// <https://cloud.google.com/storage/docs/json_api/v1/buckets>
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct GoogleBucket {
    storage_class: String,
    versioning: Option<Versioning>,
    soft_delete_policy: Option<SoftDeletePolicy>,
}

#[derive(Deserialize)]
struct Versioning {
    enabled: Option<bool>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct SoftDeletePolicy {
    retention_duration_seconds: Option<String>,
}

async fn read_google(operator: &Operator, resource: &str) -> anyhow::Result<Billing> {
    let request = Request::get(resource).body(Buffer::new())?;
    let http = operator.context().http_transport().clone();
    let response = http.send(request).await.map_err(|it| describe(&it))?;
    let status = response.status();
    ensure!(status.is_success(), "{status}");
    let bucket: GoogleBucket = serde_json::from_slice(&response.body().to_bytes())?;
    let policy = bucket.soft_delete_policy;
    let kept_seconds = policy.and_then(|it| it.retention_duration_seconds);
    Ok(Billing {
        has_versioning: bucket.versioning.is_some_and(|it| it.enabled == Some(true)),
        has_suspended_versioning: false,
        has_soft_deletion: kept_seconds.is_some_and(|it| it != "0"),
        lacks_bucket_key: false,
        storage_class: Some(bucket.storage_class),
    })
}

/// Describes an error without its request, whose URL may contain a signature.
fn describe(error: &opendal::Error) -> anyhow::Error {
    let fault = std::error::Error::source(error).and_then(|it| it.downcast_ref::<StoreFault>());
    match fault {
        Some(fault) => fault.clone().into(),
        None => anyhow::anyhow!("{}: {}", error.kind(), error.message()),
    }
}
