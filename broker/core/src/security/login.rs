//! Turns credentials into identities, and decides how long those last.

use headwater_auth::{AuthError, Claims, Expected, PublicKey, Token, Verifier};
use headwater_settings::reason::Reason;

use super::{Issuer, IssuerKind, PrincipalName, Security};
use crate::limits::SERVICE_ACCOUNT_TOKEN_MS_MAX;

/// An authenticated caller, or the anonymous one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    pub name: PrincipalName,
    pub groups: Vec<PrincipalName>,
    pub proof: Proof,
    /// The end of the session, in Unix milliseconds.
    pub expire_time_ms: Option<i64>,
}

/// The credential behind an identity. The session ends when it is no longer accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    None,
    /// The cluster's secret. No rule binds its holder.
    Secret,
    Password(Verifier),
    Token {
        issuer: String,
        audience: String,
        /// From [`Issuer::claim_names`].
        claim_names: [String; 2],
        key: PublicKey,
    },
    Certificate {
        /// Identifies the CA. The list of trusted CAs is not in the metadata, so each broker checks
        /// this against its own list.
        authority: String,
        /// The names that Kafka's ACLs give the certificate, such as `CN=billing,O=Shop`.
        subjects: Vec<PrincipalName>,
    },
}

impl Proof {
    /// Builds the proof for a client certificate. Omits the subjects that are not valid principal
    /// names, because no rule can name them.
    pub fn certificate(authority: &str, subjects: &[String]) -> Proof {
        Proof::Certificate {
            authority: authority.to_owned(),
            subjects: subjects
                .iter()
                .filter_map(|it| PrincipalName::parse(it).ok())
                .collect(),
        }
    }
}

/// A failed login, or an ended session.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoginError {
    #[error("this cluster requires a login")]
    Required,
    #[error("credentials are accepted only over TLS or from the broker's own machine")]
    PlainText,
    #[error(transparent)]
    Credential(#[from] AuthError),
    #[error("{0}")]
    Rejected(String),
    #[error("the session has expired")]
    Expired,
    #[error("the credential has been revoked")]
    Revoked,
}

impl LoginError {
    pub fn reason(&self) -> Reason {
        match self {
            LoginError::Required => Reason::LoginRequired,
            LoginError::PlainText => Reason::TlsRequired,
            LoginError::Credential(_) | LoginError::Rejected(_) => Reason::LoginFailed,
            LoginError::Expired | LoginError::Revoked => Reason::SessionEnded,
        }
    }
}

impl Identity {
    pub fn new(name: PrincipalName, proof: Proof) -> Identity {
        Identity {
            name,
            groups: Vec::new(),
            proof,
            expire_time_ms: None,
        }
    }

    pub fn anonymous() -> Identity {
        Identity::new(PrincipalName::anonymous().clone(), Proof::None)
    }

    /// Returns the identity of a holder of the cluster's secret.
    pub fn system(role: &str) -> Identity {
        Identity::new(PrincipalName::system(role), Proof::Secret)
    }

    /// Returns the identity of a verified client certificate.
    pub fn from_certificate(
        name: &str,
        authority: &str,
        subjects: &[String],
        expire_time_ms: i64,
    ) -> Result<Identity, LoginError> {
        Ok(Identity {
            expire_time_ms: Some(expire_time_ms),
            ..Identity::new(
                principal(format!("cert:{name}"))?,
                Proof::certificate(authority, subjects),
            )
        })
    }

    pub fn is_anonymous(&self) -> bool {
        self.proof == Proof::None
    }
}

impl Security {
    /// Returns the verifiers that a user's password may match, the current ones first.
    pub fn verifiers(&self, user: &PrincipalName, now_ms: i64) -> impl Iterator<Item = &Verifier> {
        let password = self.account(user).and_then(|it| it.password.as_ref());
        password.into_iter().flat_map(move |it| it.accepted(now_ms))
    }

    /// Returns the issuer that a token claims to be from.
    pub fn issuer_of(&self, token: &Token<'_>) -> Result<&Issuer, LoginError> {
        let issuer = self.issuers().find(|it| token.issuer() == Some(&it.url));
        issuer.ok_or_else(|| rejected("the token's iss claim is not the URL of a trusted issuer"))
    }

    pub fn verify_token(&self, token: &Token<'_>, now_ms: i64) -> Result<Identity, LoginError> {
        let issuer = self.issuer_of(token)?;
        let [audience_claim, name_claim] = issuer.claim_names();
        let expected = Expected {
            audiences: &Vec::from_iter(issuer.audiences()),
            audience_claim,
            name_claim,
        };
        let claims = token.verify(&issuer.keys, &expected, now_ms)?;
        let name = match issuer.kind {
            IssuerKind::Kubernetes => self.service_account(&claims)?,
            IssuerKind::Oidc | IssuerKind::Static => {
                principal(format!("oidc:{}/{}", issuer.name, claims.subject))?
            }
        };
        let groups = claims.strings(&issuer.groups_claim);
        let groups = groups.filter(|_| !issuer.groups_claim.is_empty());
        // Keycloak writes a group as a path, such as `/admins`. Match it with and without the
        // leading slash.
        let groups = groups.flat_map(|it| std::iter::once(it).chain(it.strip_prefix('/')));
        let group = |name: &str| principal(format!("group:{}/{name}", issuer.name)).ok();
        Ok(Identity {
            name,
            groups: groups.filter_map(group).collect(),
            proof: Proof::Token {
                issuer: issuer.name.clone(),
                audience: claims.audience.to_owned(),
                claim_names: issuer.claim_names().map(str::to_owned),
                key: claims.key.clone(),
            },
            expire_time_ms: Some(claims.expire_time_ms),
        })
    }

    fn service_account(&self, claims: &Claims<'_>) -> Result<PrincipalName, LoginError> {
        let subject = claims.subject.strip_prefix("system:serviceaccount:");
        let Some((namespace, name)) = subject.and_then(|it| it.split_once(':')) else {
            return Err(rejected("the token's subject is not a ServiceAccount"));
        };
        let issue_time_ms = claims.issue_time_ms.unwrap_or_default();
        if claims.expire_time_ms.saturating_sub(issue_time_ms) > SERVICE_ACCOUNT_TOKEN_MS_MAX {
            return Err(rejected(
                "the token lasts longer than 24 hours; lower expirationSeconds",
            ));
        }
        let name = principal(format!("sa:{namespace}/{name}"))?;
        if !self.has_rules(&name) {
            return Err(rejected(&format!(
                "{name} has no permissions; declare a User for it"
            )));
        }
        Ok(name)
    }

    /// Any pod can obtain a token for any audience. A ServiceAccount without allow rules of its own thus
    /// cannot log in, or it would get those of `*`.
    fn has_rules(&self, name: &PrincipalName) -> bool {
        self.account(name)
            .is_some_and(|it| it.rules.iter().any(|(rule, _)| !rule.is_deny))
    }

    /// Checks that an identity may still make requests.
    pub fn check_session(&self, identity: &Identity, now_ms: i64) -> Result<(), LoginError> {
        let name = &identity.name;
        let is_accepted = match &identity.proof {
            Proof::None if self.is_login_required() => return Err(LoginError::Required),
            Proof::None | Proof::Secret | Proof::Certificate { .. } => true,
            Proof::Password(verifier) => self.verifiers(name, now_ms).any(|it| it == verifier),
            Proof::Token {
                issuer,
                audience,
                claim_names,
                key,
            } => self.issuers.get(issuer).is_some_and(|it| {
                it.audiences().any(|it| it == audience)
                    && it.claim_names() == *claim_names
                    && it.keys.contains(key)
                    && (it.kind != IssuerKind::Kubernetes || self.has_rules(name))
            }),
        };
        if !is_accepted {
            Err(LoginError::Revoked)
        } else if identity.expire_time_ms.is_some_and(|end| now_ms >= end) {
            Err(LoginError::Expired)
        } else {
            Ok(())
        }
    }
}

fn rejected(message: &str) -> LoginError {
    LoginError::Rejected(message.to_owned())
}

fn principal(name: String) -> Result<PrincipalName, LoginError> {
    PrincipalName::parse(&name).map_err(|error| LoginError::Rejected(error.to_string()))
}
