//! Requests short-lived tokens for a Cluster's administrator. Kubernetes permissions decide who may
//! obtain one.

use std::time::Duration;

use headwater_client::Credentials;
use headwater_crds::{INTERNAL_TLS_ANNOTATION, admin_account_name, token_audience};
use k8s_openapi::api::authentication::v1::{TokenRequest, TokenRequestSpec};
use k8s_openapi::api::core::v1::{Pod, ServiceAccount};
use kube::ResourceExt as _;
use tokio::sync::watch;

use super::brokers::Brokers;
use crate::failure::{Failure, Outcome};

/// The shortest lifetime that Kubernetes grants.
const LIFETIME_MIN: Duration = Duration::from_secs(600);
const RENEW_AFTER: Duration = Duration::from_secs(120);

/// Whether the pod belongs to a Cluster with `spec.security`.
pub(crate) fn is_secured(pod: &Pod) -> bool {
    pod.annotations().contains_key(INTERNAL_TLS_ANNOTATION)
}

impl Brokers {
    /// Returns credentials that are renewed for as long as they are in use.
    pub(crate) async fn admin_credentials(&self, lifetime: Duration) -> Outcome<Credentials> {
        let (sender, token) = watch::channel(self.request_token(lifetime).await?);
        let brokers = self.clone();
        tokio::spawn(async move {
            while tokio::time::timeout(RENEW_AFTER, sender.closed())
                .await
                .is_err()
            {
                // Ignore a failed renewal. The previous token stays valid long enough for further
                // attempts.
                if let Ok(token) = brokers.request_token(lifetime).await {
                    sender.send_replace(token);
                }
            }
        });
        Ok(Credentials::token_source(move || token.borrow().clone()))
    }

    async fn request_token(&self, lifetime: Duration) -> Outcome<String> {
        let request = TokenRequest {
            spec: TokenRequestSpec {
                audiences: vec![token_audience(&self.namespace, &self.cluster)],
                expiration_seconds: Some(lifetime.max(LIFETIME_MIN).as_secs() as i64),
                bound_object_ref: None,
            },
            ..TokenRequest::default()
        };
        let (name, parameters) = (admin_account_name(&self.cluster), Default::default());
        let accounts = self.kubernetes.api::<ServiceAccount>(Some(&self.namespace));
        let action = format!("request a token of ServiceAccount {name}");
        let response = self.kubernetes.call(
            &action,
            accounts.create_token_request(&name, &parameters, &request),
        );
        let response = response.await.map_err(|error| {
            Failure::from(error).fix("ask for `create` on serviceaccounts/token, or log in with --user and --password-file")
        })?;
        Ok(response.status.map(|it| it.token).unwrap_or_default())
    }
}
