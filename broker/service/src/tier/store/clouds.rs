//! Cloud object stores: S3, Google Cloud Storage and Azure Blob Storage.

mod billing;
mod checksum;
mod response;
mod s3_headers;
mod signed;
mod sources;

use anyhow::Context as _;
use hyper_util::client::proxy::matcher::Matcher;
use opendal::{HttpTransporter, Operator, services};
use opendal_http_transport_reqwest::ReqwestTransport;

pub(super) use self::billing::read_billing;
pub(super) use self::checksum::observe_checksum;
pub(crate) use self::sources::aws_identity;
use super::credentials::Credentials;
use super::url::StoreUrl;

/// Builds an opendal operator without timeout and retry layers. An error about the store as a
/// whole, such as a missing bucket or denied access, has a [`headwater_tier::store::StoreFault`] as
/// its source. An error about a single object does not.
pub(super) fn operator(
    url: &StoreUrl,
    credentials: Option<&Credentials>,
) -> anyhow::Result<Operator> {
    // Credential providers use TLS even if the store's endpoint does not.
    let needs_tls = credentials.is_none() || !address(url).starts_with("http://");
    // opendal panics if it cannot build its default client.
    let client = crate::runtime::http::client((!needs_tls).then(Vec::new));
    let client = client.context("tier.url: cannot set up TLS")?;
    let http = HttpTransporter::new(ReqwestTransport::new(client));
    Ok(match url {
        StoreUrl::Fs { .. } | StoreUrl::Memory => unreachable!("only for the clouds"),
        StoreUrl::S3 {
            bucket,
            prefix,
            region,
            endpoint,
            options,
        } => {
            let region = region_of(bucket, region.as_deref(), endpoint.is_some())?;
            let mut builder = services::S3::default()
                .bucket(bucket)
                .root(prefix)
                .region(&region)
                // Lets the store reject data that was corrupted in transit.
                .checksum_algorithm("crc32c")
                .skip_signature();
            if let Some(endpoint) = endpoint.clone().or_else(|| endpoint_in_china(&region)) {
                builder = builder.endpoint(&endpoint);
            }
            if credentials.is_some() {
                builder = builder.disable_config_load();
            }
            if options.is_virtual_hosted {
                builder = builder.enable_virtual_host_style();
            }
            let request_signer = reqsign_aws_v4::RequestSigner::new("s3", &region);
            let operator = Operator::new(builder)?;
            let signing =
                signed::with_signing(operator, http, sources::aws(credentials)?, request_signer);
            s3_headers::with_headers(signing, options)?
        }
        StoreUrl::Gcs {
            bucket,
            prefix,
            endpoint,
        } => {
            let builder = services::Gcs::default().bucket(bucket).root(prefix);
            let mut builder = builder.skip_signature();
            if let Some(endpoint) = endpoint {
                builder = builder.endpoint(endpoint);
            }
            let credentials = sources::google(credentials)?;
            let operator = Operator::new(builder)?;
            signed::with_signing(operator, http, credentials, sources::google_signer())
        }
        StoreUrl::Azblob {
            container, prefix, ..
        } => {
            let account = account_of(url, credentials).with_context(|| {
                format!(
                    "tier.url: azblob://{container} names no storage account; add ?account=, put a file account_name \
                     into tier.credentials_dir, or set AZURE_STORAGE_ACCOUNT_NAME"
                )
            })?;
            let endpoint = match url {
                StoreUrl::Azblob {
                    endpoint: Some(endpoint),
                    ..
                } => endpoint.clone(),
                _ => format!("https://{account}.blob.core.windows.net"),
            };
            let builder = services::Azblob::default()
                .container(container)
                .root(prefix)
                .endpoint(&endpoint)
                .skip_signature();
            let credentials = sources::azure(&account, credentials)?;
            let request_signer = reqsign_azure_storage::RequestSigner::new();
            signed::with_signing(Operator::new(builder)?, http, credentials, request_signer)
        }
    })
}

/// Returns the proxy that the environment configures for the store, without user and password.
pub(super) fn proxy(url: &StoreUrl) -> Option<String> {
    let address = address(url).parse().ok()?;
    let proxy = Matcher::from_system().intercept(&address)?;
    Some(proxy.uri().to_string())
}

/// Returns the store's endpoint. If none is configured, returns a typical URL of that cloud
/// service, which is enough to determine the scheme and the proxy.
fn address(url: &StoreUrl) -> &str {
    match url {
        StoreUrl::Fs { .. } | StoreUrl::Memory => "",
        StoreUrl::S3 { endpoint, .. } => endpoint.as_deref().unwrap_or("https://s3.amazonaws.com"),
        StoreUrl::Gcs { endpoint, .. } => endpoint
            .as_deref()
            .unwrap_or("https://storage.googleapis.com"),
        StoreUrl::Azblob { endpoint, .. } => endpoint
            .as_deref()
            .unwrap_or("https://blob.core.windows.net"),
    }
}

fn region_of(bucket: &str, configured: Option<&str>, has_endpoint: bool) -> anyhow::Result<String> {
    let from_environment =
        || std::env::var("AWS_REGION").or_else(|_| std::env::var("AWS_DEFAULT_REGION"));
    // S3-compatible servers accept any region, and most default to this one.
    let from_endpoint = || has_endpoint.then(|| "us-east-1".to_owned());
    configured
        .map(str::to_owned)
        .or_else(|| from_environment().ok())
        .or_else(from_endpoint)
        .with_context(|| {
            format!("tier.url: s3://{bucket} has no region; add ?region=, or set AWS_REGION")
        })
}

/// Amazon's regions in China have their own domain, which opendal does not know.
fn endpoint_in_china(region: &str) -> Option<String> {
    let endpoint = || format!("https://s3.{region}.amazonaws.com.cn");
    region.starts_with("cn-").then(endpoint)
}

fn account_of(url: &StoreUrl, credentials: Option<&Credentials>) -> Option<String> {
    let StoreUrl::Azblob {
        account, endpoint, ..
    } = url
    else {
        return None;
    };
    // https://ACCOUNT.blob.core.windows.net
    let from_endpoint = || {
        let (_, host) = endpoint.as_deref()?.split_once("://")?;
        let (account, _) = host.split_once(".blob.")?;
        Some(account.to_owned())
    };
    account
        .clone()
        .or_else(|| Some(credentials?.get_optional("account_name")?.to_owned()))
        .or_else(|| std::env::var("AZURE_STORAGE_ACCOUNT_NAME").ok())
        .or_else(from_endpoint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_in_china_use_their_own_domain() {
        let beijing = "https://s3.cn-north-1.amazonaws.com.cn";
        assert_eq!(endpoint_in_china("cn-north-1").as_deref(), Some(beijing));
        assert_eq!(endpoint_in_china("eu-central-1"), None);
    }

    #[test]
    fn the_azure_account_can_come_from_the_endpoint() {
        let url = StoreUrl::parse("azblob://c/p?endpoint=https://acme.blob.core.windows.net");
        // The environment variable takes precedence.
        if std::env::var_os("AZURE_STORAGE_ACCOUNT_NAME").is_none() {
            let account = account_of(&url.unwrap(), None);
            assert_eq!(account.as_deref(), Some("acme"));
        }
    }
}
