//! Declares a Cluster's login switch, issuers, rules and quotas to its brokers.

use headwater_crds::{
    ClusterGrant, Login, Readiness, Reason, Role, SecuritySpec, admin_account_name, token_audience,
};
use headwater_proto::v1::security_change::Change;
use headwater_proto::v1::{Issuer, IssuerKind, SecurityChange, SecurityOptions};
use serde::Deserialize;

use crate::access::changes::{self, change};
use crate::brokers::{BrokerEndpoint, BrokerError};
use crate::cluster::validate::ValidCluster;
use crate::context::Context;

/// The three declarations have different owners, so that one cannot block the others.
pub(super) async fn declare(
    context: &Context,
    valid: &ValidCluster,
    spec: &SecuritySpec,
    endpoint: &BrokerEndpoint,
) -> Result<(), Readiness> {
    let declare =
        async |owner: &str, changes: Vec<SecurityChange>, options: SecurityOptions| match context
            .brokers
            .declare_security(endpoint, owner.to_owned(), changes, options)
            .await
        {
            Ok(_) => Ok(()),
            Err(BrokerError::Rejected { message, .. }) => Err(Readiness::Stalled {
                reason: Reason::Refused,
                message: format!("the brokers reject spec.security: {message}"),
            }),
            Err(error) => Err(Readiness::Reconciling {
                reason: Reason::Securing,
                message: error.to_string(),
            }),
        };
    let built_in = declare("the Cluster", built_in(valid, spec), Default::default()).await;
    let tokens = match kubernetes_issuer(context, valid).await {
        Ok(issuer) => {
            declare(
                "the operator",
                vec![change("", Change::SetIssuer(issuer))],
                Default::default(),
            )
            .await
        }
        Err(error) => Err(Readiness::Stalled {
            reason: Reason::Refused,
            message: format!(
                "cannot read the keys of ServiceAccount tokens: {error}; bind the ClusterRole \
                 system:service-account-issuer-discovery to the operator"
            ),
        }),
    };
    let declared = match (changes::of_cluster(spec), changes::options_of_cluster(spec)) {
        (Ok(changes), Ok(options)) => {
            declare("the Cluster's spec.security", changes, options).await
        }
        (Err(message), _) | (_, Err(message)) => Err(Readiness::Stalled {
            reason: Reason::InvalidSpec,
            message,
        }),
    };
    built_in.and(declared).and(tokens)
}

/// Returns the changes that give the administrator its rules, and that switch the login requirement
/// on or off. Only an explicit `login: Optional` switches it off.
fn built_in(valid: &ValidCluster, spec: &SecuritySpec) -> Vec<SecurityChange> {
    let mut changes = changes::of_cluster_grant(&ClusterGrant {
        principal: format!("sa:{}/{}", valid.namespace, admin_account_name(&valid.name)),
        role: Role::Admin,
        namespace: None,
        topics: Vec::new(),
        groups: Vec::new(),
    });
    let requires_login = valid.security.as_ref().is_some_and(|it| it.requires_login);
    if requires_login || spec.login == Some(Login::Optional) {
        changes.push(change("", Change::RequireLogin(requires_login)));
    }
    changes
}

/// Takes the keys from the API server's own path, because its `jwks_uri` may be unreachable.
async fn kubernetes_issuer(context: &Context, valid: &ValidCluster) -> anyhow::Result<Issuer> {
    #[derive(Deserialize)]
    struct Discovery {
        issuer: String,
    }
    let get = async |path: &str| {
        let request = http::Request::get(path).body(Vec::new())?;
        anyhow::Ok(context.client.request_text(request).await?)
    };
    let discovery: Discovery =
        serde_json::from_str(&get("/.well-known/openid-configuration").await?)?;
    Ok(Issuer {
        name: "kubernetes".to_owned(),
        kind: IssuerKind::Kubernetes.into(),
        url: discovery.issuer,
        audience: token_audience(&valid.namespace, &valid.name),
        key_set: get("/openid/v1/jwks").await?,
        ..Issuer::default()
    })
}
