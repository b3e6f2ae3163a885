//! Obtains OAuth tokens and AWS credentials for the login to a mirror's source.

use std::error::Error;

use async_trait::async_trait;
use headwater_kafka_client::{AwsCredentials, CredentialProvider, TokenRequest, TokenResponse};
use headwater_tls::Pem;
use http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE};
use opendal::HttpTransporter;
use opendal_http_transport_reqwest::ReqwestTransport;
use reqsign_aws_v4::{Credential, ProfileCredentialProvider};
use reqsign_core::{Context, OsEnv, ProvideCredential as _, ProvideCredentialDyn};
use reqsign_file_read_tokio::TokioFileRead;
use reqwest::{Certificate, Client};
use tokio::task::spawn_blocking;

use crate::tier::store::aws_identity;

pub(super) struct Provider {
    /// The same chain as the tier's, so a failed pod identity never falls back to the node's.
    aws: Box<dyn ProvideCredentialDyn<Credential = Credential>>,
}

impl Default for Provider {
    fn default() -> Provider {
        Provider {
            aws: Box::new(aws_identity()),
        }
    }
}

#[async_trait]
impl CredentialProvider for Provider {
    async fn request_token(&self, request: TokenRequest<'_>) -> Result<TokenResponse, String> {
        let sent = client(request.ca)
            .await?
            .post(request.url.clone())
            .header(AUTHORIZATION, request.authorization)
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .header(ACCEPT, "application/json")
            .body(request.form)
            .send();
        let mut response = sent.await.map_err(describe)?;
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(describe)? {
            let max = request.response_bytes_max;
            if body.len() + chunk.len() > max {
                return Err(format!(
                    "its response is larger than {max} bytes; check sasl.oauthbearer.token.endpoint.url"
                ));
            }
            body.extend_from_slice(&chunk);
        }
        let status = response.status().as_u16();
        Ok(TokenResponse { status, body })
    }

    async fn aws_credentials(&self, profile: Option<&str>) -> Result<AwsCredentials, String> {
        let http = HttpTransporter::new(ReqwestTransport::new(client(None).await?));
        let context = Context::new()
            .with_file_read(TokioFileRead)
            .with_http_send(http)
            .with_env(OsEnv);
        let (result, absence) = match profile {
            Some(name) => {
                let provider = ProfileCredentialProvider::new().with_profile(name);
                let absence = "the profile in awsProfileName has no access key; add one to it";
                (provider.provide_credential(&context).await, absence)
            }
            None => {
                let absence = "this process has no AWS identity; give it a role, or give the \
                               source an access key";
                (self.aws.provide_credential_dyn(&context).await, absence)
            }
        };
        // Only the error's own message is kept. Its causes can quote the credentials.
        let credential = result.map_err(|it| format!("{it:.200}", it = it.to_string()))?;
        let credential = credential.ok_or(absence)?;
        Ok(AwsCredentials {
            access_key_id: credential.access_key_id,
            secret_access_key: credential.secret_access_key,
            session_token: credential.session_token,
            expiry: credential.expires_in.map(|it| it.as_system_time()),
        })
    }
}

/// Credentials last for minutes or hours, so no client is kept between requests.
async fn client(ca: Option<&Pem>) -> Result<Client, String> {
    let roots = ca.map(|it| Certificate::from_pem_bundle(it.text().as_bytes()));
    let roots = roots.transpose().map_err(describe)?;
    let built = spawn_blocking(|| crate::runtime::http::client(roots)).await;
    built.map_err(|it| it.to_string())?.map_err(describe)
}

/// Returns the innermost cause. The outer errors contain the URL, whose query may be secret.
fn describe(error: reqwest::Error) -> String {
    let error = error.without_url();
    let mut cause: &dyn Error = &error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    format!("{cause}; check the address, and https.ca.location for a private CA")
}
