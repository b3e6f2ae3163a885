//! Credential providers for the cloud stores.

use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};

use reqsign_aws_v4 as aws;
use reqsign_azure_storage as azure;
use reqsign_core::{Context, Error, ProvideCredential, ProvideCredentialDyn, Result};
use reqsign_google as google;

use super::super::credentials::Credentials;

/// The OAuth scope that the tier needs for Google Cloud Storage.
const GOOGLE_SCOPE: &str = "https://www.googleapis.com/auth/devstorage.read_write";

/// An ordered chain of credential providers. If a provider is configured but fails, the error is
/// returned and later providers are not tried. Falling back would make the broker use another
/// identity for hours, until those credentials expire.
#[derive(Debug)]
pub(crate) struct Sources<C>(Vec<Source<C>>);

type Source<C> = Box<dyn ProvideCredentialDyn<Credential = C>>;

impl<C: Debug + Send + Sync + Unpin + 'static> ProvideCredential for Sources<C> {
    type Credential = C;

    async fn provide_credential(&self, context: &Context) -> Result<Option<C>> {
        for source in &self.0 {
            if let Some(found) = source.provide_credential_dyn(context).await? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }
}

/// Provides the credentials of the machine's role, from the cloud's instance metadata service.
/// Machines outside a cloud usually have no such service, so a failure counts as "no credentials"
/// unless the service has responded before.
#[derive(Debug)]
struct MachineRole<P> {
    role: P,
    /// Environment variables that configure an identity for the pod. If one is set, falling back to
    /// the machine's role is an error.
    pod_identity_vars: &'static [&'static str],
    has_responded: AtomicBool,
}

fn machine_role<P: ProvideCredential>(
    role: P,
    pod_identity_vars: &'static [&'static str],
) -> Source<P::Credential> {
    Box::new(MachineRole {
        role,
        pod_identity_vars,
        has_responded: AtomicBool::new(false),
    })
}

impl<P: ProvideCredential> ProvideCredential for MachineRole<P> {
    type Credential = P::Credential;

    async fn provide_credential(&self, context: &Context) -> Result<Option<P::Credential>> {
        let is_set = |name: &&&str| context.env_var(name).is_some_and(|value| !value.is_empty());
        if let Some(name) = self.pod_identity_vars.iter().find(is_set) {
            return Err(Error::credential_invalid(format!(
                "{name} is set, but provides no credentials"
            )));
        }
        match self.role.provide_credential(context).await {
            Err(error) if !self.has_responded.load(Ordering::Relaxed) => {
                tracing::debug!(%error, "no credentials from the machine's role");
                Ok(None)
            }
            result => {
                self.has_responded.store(true, Ordering::Relaxed);
                result
            }
        }
    }
}

/// Returns the providers of this process's own AWS credentials.
pub(crate) fn aws_identity() -> Sources<aws::Credential> {
    let pod_identity_vars = &[
        "AWS_WEB_IDENTITY_TOKEN_FILE",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI",
        "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
    ];
    Sources(vec![
        Box::new(aws::EnvCredentialProvider::new()),
        Box::new(aws::ProfileCredentialProvider::default()),
        Box::new(aws::SSOCredentialProvider::default()),
        Box::new(aws::AssumeRoleWithWebIdentityCredentialProvider::default()),
        Box::new(aws::ProcessCredentialProvider::default()),
        Box::new(aws::ECSCredentialProvider::default()),
        machine_role(aws::IMDSv2CredentialProvider::default(), pod_identity_vars),
    ])
}

/// Returns the credential providers for S3.
pub(super) fn aws(files: Option<&Credentials>) -> anyhow::Result<Sources<aws::Credential>> {
    let Some(files) = files else {
        return Ok(aws_identity());
    };
    let (id, secret) = (files.get("access_key_id")?, files.get("secret_access_key")?);
    let mut provider = aws::StaticCredentialProvider::new(id, secret);
    if let Some(token) = files.get_optional("session_token") {
        provider = provider.with_session_token(token);
    }
    Ok(Sources(vec![Box::new(provider)]))
}

/// Exchanges a service account's key for an access token, which the request signer caches until it
/// expires. Given the key itself, the signer would repeat the exchange for every request.
#[derive(Debug)]
struct GoogleTokens(Sources<google::Credential>);

impl ProvideCredential for GoogleTokens {
    type Credential = google::Credential;

    async fn provide_credential(&self, context: &Context) -> Result<Option<google::Credential>> {
        let credential = self.0.provide_credential(context).await?;
        let Some(account) = credential
            .as_ref()
            .and_then(|it| it.service_account.clone())
        else {
            return Ok(credential);
        };
        let tokens = google::ServiceAccountTokenCredentialProvider::new(account);
        tokens
            .with_scope(GOOGLE_SCOPE)
            .provide_credential(context)
            .await
    }
}

/// Returns the credential providers for Google Cloud Storage.
pub(super) fn google(files: Option<&Credentials>) -> anyhow::Result<Sources<google::Credential>> {
    Ok(Sources(vec![Box::new(GoogleTokens(google_keys(files)?))]))
}

fn google_keys(files: Option<&Credentials>) -> anyhow::Result<Sources<google::Credential>> {
    let Some(files) = files else {
        let role = google::VmMetadataCredentialProvider::new().with_scope(GOOGLE_SCOPE);
        return Ok(Sources(vec![
            Box::new(google::EnvCredentialProvider::new().with_scope(GOOGLE_SCOPE)),
            Box::new(google::WellKnownCredentialProvider::new().with_scope(GOOGLE_SCOPE)),
            machine_role(role, &["GOOGLE_APPLICATION_CREDENTIALS"]),
        ]));
    };
    let provider = google::StaticCredentialProvider::new(files.google_json()?);
    Ok(Sources(vec![Box::new(provider.with_scope(GOOGLE_SCOPE))]))
}

pub(super) fn google_signer() -> google::RequestSigner {
    google::RequestSigner::new("storage").with_scope(GOOGLE_SCOPE)
}

/// Returns the credential providers for Azure Blob Storage.
pub(super) fn azure(
    account: &str,
    files: Option<&Credentials>,
) -> anyhow::Result<Sources<azure::Credential>> {
    let Some(files) = files else {
        return Ok(Sources(vec![
            Box::new(azure::EnvCredentialProvider::new()),
            Box::new(azure::ClientCertificateCredentialProvider::new()),
            Box::new(azure::ClientSecretCredentialProvider::new()),
            Box::new(azure::WorkloadIdentityCredentialProvider::new()),
            machine_role(
                azure::ImdsCredentialProvider::new(),
                &["AZURE_FEDERATED_TOKEN_FILE"],
            ),
        ]));
    };
    let provider =
        azure::StaticCredentialProvider::new_shared_key(account, files.get("account_key")?);
    Ok(Sources(vec![Box::new(provider)]))
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;
    use std::sync::atomic::AtomicUsize;
    use std::sync::{Arc, Mutex};

    use bytes::Bytes;
    use http::{Request, Response};
    use reqsign_core::{FileRead, HttpSend, Signer, StaticEnv};
    use rsa::pkcs8::{EncodePrivateKey as _, LineEnding};
    use rsa::{BigUint, RsaPrivateKey};

    use super::*;
    use crate::tier::store::url::StoreUrl;

    /// A mock cloud whose role service fails, and whose metadata service would grant credentials to
    /// any caller.
    #[derive(Clone, Debug, Default)]
    struct Cloud {
        requested_hosts: Arc<Mutex<Vec<String>>>,
    }

    impl HttpSend for Cloud {
        async fn http_send(&self, request: Request<Bytes>) -> Result<Response<Bytes>> {
            let host = request.uri().host().unwrap_or_default();
            self.requested_hosts.lock().unwrap().push(host.to_owned());
            let status = if host.starts_with("169.254") {
                200
            } else {
                500
            };
            let body = Bytes::from_static(b"role");
            Ok(Response::builder().status(status).body(body).unwrap())
        }
    }

    impl FileRead for Cloud {
        async fn file_read(&self, path: &str) -> Result<Vec<u8>> {
            match path {
                "/token" => Ok(b"token".to_vec()),
                _ => Err(Error::config_invalid("no such file")),
            }
        }
    }

    fn context(cloud: &Cloud, variables: &[(&str, &str)]) -> Context {
        let variables = variables.iter();
        let envs = variables.map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Context::new()
            .with_http_send(cloud.clone())
            .with_file_read(cloud.clone())
            .with_env(StaticEnv {
                home_dir: None,
                envs: HashMap::from_iter(envs),
            })
    }

    #[tokio::test]
    async fn an_unavailable_pod_role_does_not_fall_back_to_the_machine_role() {
        let cloud = Cloud::default();
        let variables = [
            ("AWS_ROLE_ARN", "arn:aws:iam::1:role/pod"),
            ("AWS_WEB_IDENTITY_TOKEN_FILE", "/token"),
        ];
        let provided = aws(None).unwrap();
        let provided = provided
            .provide_credential(&context(&cloud, &variables))
            .await;
        assert!(provided.unwrap_err().is_retryable());
        assert_eq!(
            *cloud.requested_hosts.lock().unwrap(),
            ["sts.amazonaws.com"]
        );
    }

    #[tokio::test]
    async fn an_unreadable_configured_identity_does_not_fall_back_to_the_machine_role() {
        let variables = [
            ("AZURE_TENANT_ID", "tenant"),
            ("AZURE_CLIENT_ID", "pod"),
            ("AZURE_FEDERATED_TOKEN_FILE", "/missing"),
        ];
        let cloud = Cloud::default();
        let provided = azure("acme", None).unwrap();
        let provided = provided
            .provide_credential(&context(&cloud, &variables))
            .await;
        let error = provided.unwrap_err().to_string();
        assert!(error.contains("AZURE_FEDERATED_TOKEN_FILE"), "{error}");
        let provided = google(None).unwrap();
        let variables = [("GOOGLE_APPLICATION_CREDENTIALS", "/missing")];
        provided
            .provide_credential(&context(&cloud, &variables))
            .await
            .unwrap_err();
        assert!(cloud.requested_hosts.lock().unwrap().is_empty());
    }

    /// A token endpoint that is unavailable for its first request.
    #[derive(Clone, Debug, Default)]
    struct TokenEndpoint(Arc<AtomicUsize>);

    impl HttpSend for TokenEndpoint {
        async fn http_send(&self, _: Request<Bytes>) -> Result<Response<Bytes>> {
            let status = if self.0.fetch_add(1, Ordering::Relaxed) == 0 {
                503
            } else {
                200
            };
            let body = Bytes::from(r#"{"access_token": "t", "expires_in": 3600}"#);
            Ok(Response::builder().status(status).body(body).unwrap())
        }
    }

    #[tokio::test]
    async fn a_google_key_file_is_exchanged_once_and_an_outage_is_retried() {
        let mersenne_prime = |bits: usize| (BigUint::from(1_u32) << bits) - 1_u32;
        let key =
            RsaPrivateKey::from_p_q(mersenne_prime(607), mersenne_prime(521), 65_537_u32.into());
        let pem = key.unwrap().to_pkcs8_pem(LineEnding::LF).unwrap();
        let file = serde_json::json!({"type": "service_account", "client_email": "a@example.com", "private_key": *pem});
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("credential.json"), file.to_string()).unwrap();
        let files = Credentials::read(dir.path(), &StoreUrl::parse("gcs://b").unwrap()).unwrap();
        let endpoint = TokenEndpoint::default();
        let context = Context::new().with_http_send(endpoint.clone());
        let signer = Signer::new(context, google(Some(&files)).unwrap(), google_signer());
        let request = || {
            Request::get("http://127.0.0.1/b")
                .body(())
                .unwrap()
                .into_parts()
                .0
        };
        assert!(
            signer
                .sign(&mut request(), None)
                .await
                .unwrap_err()
                .is_retryable()
        );
        for _ in 0..3 {
            signer.sign(&mut request(), None).await.unwrap();
        }
        assert_eq!(endpoint.0.load(Ordering::Relaxed), 2);
    }

    /// Returns the scripted results, last first.
    #[derive(Debug)]
    struct Role(Mutex<Vec<Option<&'static str>>>);

    impl ProvideCredential for Role {
        type Credential = &'static str;

        async fn provide_credential(&self, _: &Context) -> Result<Option<&'static str>> {
            let scripted = self.0.lock().unwrap().pop().unwrap();
            let unavailable = || Error::unexpected("no answer").set_retryable(true);
            scripted.map(Some).ok_or_else(unavailable)
        }
    }

    #[tokio::test]
    async fn a_machine_role_failure_is_an_error_only_after_an_earlier_success() {
        let role = Role(Mutex::new(vec![None, Some("role"), None]));
        let machine = machine_role(role, &[]);
        let context = context(&Cloud::default(), &[]);
        let provide = async || machine.provide_credential_dyn(&context).await;
        assert_eq!(provide().await.unwrap(), None);
        assert_eq!(provide().await.unwrap(), Some("role"));
        assert!(provide().await.unwrap_err().is_retryable());
    }
}
