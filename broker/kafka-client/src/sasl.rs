//! Obtains the credentials of a login, and presents them to a broker.

mod cache;
mod exchange;
mod msk_iam;
mod oauth;

use std::sync::Arc;
use std::time::SystemTime;

use async_trait::async_trait;
use headwater_tls::Pem;
use url::Url;

use self::cache::Cache;
pub(crate) use self::exchange::Presentation;
use crate::config::{Login, MskIam, OAuth, host};

/// The source of credentials that a properties file does not contain. It is a trait, because the
/// quickstart is built without an HTTP client. Errors must not quote a secret.
#[async_trait]
pub trait CredentialProvider: Send + Sync {
    /// Posts a form to an OAuth token endpoint, and follows no redirect.
    async fn request_token(&self, request: TokenRequest<'_>) -> Result<TokenResponse, String>;

    /// Returns the AWS credentials of this process, or those of a named profile.
    async fn aws_credentials(&self, profile: Option<&str>) -> Result<AwsCredentials, String>;
}

pub struct TokenRequest<'a> {
    pub url: &'a Url,
    /// Replaces the public CAs.
    pub ca: Option<&'a Pem>,
    /// The value of the header `Authorization`.
    pub authorization: String,
    /// The URL-encoded body.
    pub form: String,
    pub response_bytes_max: usize,
}

pub struct TokenResponse {
    pub status: u16,
    pub body: Vec<u8>,
}

/// An AWS access key. It has no `Debug`, because it is secret.
#[derive(Clone)]
pub struct AwsCredentials {
    pub access_key_id: String,
    pub secret_access_key: String,
    pub session_token: Option<String>,
    pub expiry: Option<SystemTime>,
}

/// The temporary credentials that all connections to one source share.
#[derive(Default)]
pub struct Credentials {
    provider: Option<Arc<dyn CredentialProvider>>,
    token: Cache<OAuth, String>,
    /// Keyed by the profile's name.
    aws: Cache<Option<String>, AwsCredentials>,
}

impl Credentials {
    /// Without a provider, OAuth and the process's AWS identity fail with a remedy.
    pub fn with_provider(provider: Arc<dyn CredentialProvider>) -> Credentials {
        Credentials {
            provider: Some(provider),
            ..Credentials::default()
        }
    }

    /// Prepares a login at the broker with this `host:port`.
    pub(crate) async fn present<'a>(
        &self,
        login: &'a Login,
        address: &str,
    ) -> Result<Presentation<'a>, String> {
        match login {
            Login::Password(login) => Ok(Presentation::Password(login)),
            Login::OAuth(login) => {
                let provider = self.provider("OAuth", "use a full build")?;
                let request = oauth::request_token(provider, login);
                let token = self.token.get(login, "an OAuth token", request).await?;
                Ok(Presentation::Bearer(oauth::message(login, &token)))
            }
            Login::MskIam(login) => {
                let host = host(address);
                let region = login.region_at(host)?;
                let request = msk_iam::Request {
                    credentials: &self.aws_credentials(login).await?,
                    host,
                    region: &region,
                    time: jiff::Timestamp::now(),
                    validity_seconds: msk_iam::VALIDITY_SECONDS,
                };
                Ok(Presentation::Signed(request.message()))
            }
        }
    }

    /// Records that a broker has rejected a login. Its credentials may have been revoked.
    pub(crate) fn distrust(&self) {
        self.token.shorten();
        self.aws.shorten();
    }

    async fn aws_credentials(&self, login: &MskIam) -> Result<AwsCredentials, String> {
        if let Some(keys) = &login.keys {
            return Ok(keys.clone());
        }
        let remedy =
            "set sasl.aws.access.key.id and sasl.aws.secret.access.key, or use a full build";
        let provider = self.provider("the process's AWS identity", remedy)?;
        let request = async {
            let credentials = provider.aws_credentials(login.profile.as_deref()).await?;
            let remaining = |it: SystemTime| it.duration_since(SystemTime::now());
            let lifetime = credentials
                .expiry
                .map(|it| remaining(it).unwrap_or_default());
            Ok(cache::Issued {
                value: credentials,
                lifetime,
            })
        };
        self.aws
            .get(&login.profile, "AWS credentials", request)
            .await
    }

    fn provider(&self, feature: &str, remedy: &str) -> Result<&dyn CredentialProvider, String> {
        self.provider.as_deref().ok_or_else(|| {
            format!(
                "this build lacks the feature `clouds`, so it cannot use {feature}; {remedy} \
                 (`cargo build --package headwater-cli`)"
            )
        })
    }
}
