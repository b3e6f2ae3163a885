//! The session cookie. It is signed with the cluster's secret, so that every broker accepts it, and
//! names the credential behind it, so that it ends with that credential.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use headwater_core::security::{Identity, PrincipalName, Proof};
use http::header::COOKIE;
use http::request::Parts;
use ring::hmac;
use serde::{Deserialize, Serialize};

use super::Console;
use crate::runtime::secret::Secret;

const LIFETIME_MS: i64 = 8 * 3_600_000;

pub(super) enum CookieKey {
    Cluster(Arc<Secret>),
    /// For a broker without peers. Its sessions end with its process.
    Random([u8; 32]),
}

impl CookieKey {
    pub(super) fn new(secret: Option<Arc<Secret>>) -> CookieKey {
        secret.map_or_else(|| CookieKey::Random(rand::random()), CookieKey::Cluster)
    }

    fn key(&self) -> hmac::Key {
        match self {
            CookieKey::Cluster(secret) => hmac::Key::new(
                hmac::HMAC_SHA256,
                format!("console {}", secret.text()).as_bytes(),
            ),
            CookieKey::Random(bytes) => hmac::Key::new(hmac::HMAC_SHA256, bytes),
        }
    }

    /// Identifies a verifier or a key without revealing it.
    fn fingerprint(&self, bytes: &[u8]) -> String {
        BASE64.encode(hmac::sign(&self.key(), &[b"credential ", bytes].concat()))
    }
}

#[derive(Serialize, Deserialize)]
struct Claims {
    name: String,
    groups: Vec<String>,
    end_ms: i64,
    credential: CredentialRef,
}

#[derive(Serialize, Deserialize)]
enum CredentialRef {
    Password(String),
    Token {
        issuer: String,
        audience: String,
        key: String,
    },
    Certificate,
}

impl Console {
    /// Browsers share cookies between the ports of a host, so the name includes the cluster.
    fn cookie_name(&self) -> String {
        format!("headwater-{}", self.broker.cluster_id())
    }

    /// Returns the `Set-Cookie` value that starts a session, or that ends it if there is no identity.
    pub(super) fn set_cookie(&self, identity: Option<&Identity>, is_encrypted: bool) -> String {
        let value = identity.and_then(|it| self.sign(it));
        let expiry = if value.is_some() { "" } else { "; Max-Age=0" };
        let secure = if is_encrypted { "; Secure" } else { "" };
        format!(
            "{}={}; Path=/; HttpOnly; SameSite=Strict{secure}{expiry}",
            self.cookie_name(),
            value.unwrap_or_default()
        )
    }

    fn sign(&self, identity: &Identity) -> Option<String> {
        let credential = match identity.proof.clone() {
            Proof::Password(verifier) => {
                CredentialRef::Password(self.cookie_key.fingerprint(&verifier.stored_key))
            }
            Proof::Token {
                issuer,
                audience,
                key,
            } => CredentialRef::Token {
                issuer,
                audience,
                key: self.cookie_key.fingerprint(&key.key),
            },
            Proof::Certificate => CredentialRef::Certificate,
            Proof::None | Proof::Secret => return None,
        };
        let claims = Claims {
            name: identity.name.to_string(),
            groups: identity.groups.iter().map(ToString::to_string).collect(),
            end_ms: identity
                .expire_time_ms
                .unwrap_or(i64::MAX)
                .min(self.broker.wall_ms() + LIFETIME_MS),
            credential,
        };
        let claims = serde_json::to_vec(&claims).ok()?;
        Some(format!(
            "{}.{}",
            BASE64.encode(&claims),
            BASE64.encode(hmac::sign(&self.cookie_key.key(), &claims))
        ))
    }

    /// Returns the identity of the request's cookie, if that is still valid.
    pub(super) fn identity_of(&self, request: &Parts) -> Option<Identity> {
        let (prefix, headers) = (self.cookie_name() + "=", request.headers.get_all(COOKIE));
        let cookies = headers
            .iter()
            .filter_map(|it| it.to_str().ok())
            .flat_map(|it| it.split(';'));
        cookies
            .filter_map(|it| it.trim().strip_prefix(&prefix))
            .find_map(|it| self.verify(it))
    }

    fn verify(&self, cookie: &str) -> Option<Identity> {
        let (claims, signature) = cookie.split_once('.')?;
        let claims = BASE64.decode(claims).ok()?;
        hmac::verify(
            &self.cookie_key.key(),
            &claims,
            &BASE64.decode(signature).ok()?,
        )
        .ok()?;
        let claims: Claims = serde_json::from_slice(&claims).ok()?;
        let (image, now_ms) = (self.broker.image(), self.broker.wall_ms());
        let (security, name) = (image.security(), PrincipalName::parse(&claims.name).ok()?);
        let proof = match claims.credential {
            CredentialRef::Password(wanted) => {
                let mut verifiers = security.verifiers(&name, now_ms);
                Proof::Password(
                    verifiers
                        .find(|it| self.cookie_key.fingerprint(&it.stored_key) == wanted)?
                        .clone(),
                )
            }
            CredentialRef::Token {
                issuer,
                audience,
                key,
            } => {
                let mut keys = security.issuers().find(|it| it.name == issuer)?.keys.iter();
                let key = keys
                    .find(|it| self.cookie_key.fingerprint(&it.key) == key)?
                    .clone();
                Proof::Token {
                    issuer,
                    audience,
                    key,
                }
            }
            CredentialRef::Certificate => Proof::Certificate,
        };
        let groups = claims
            .groups
            .iter()
            .map(|it| PrincipalName::parse(it).ok())
            .collect::<Option<_>>()?;
        let identity = Identity {
            name,
            groups,
            proof,
            expire_time_ms: Some(claims.end_ms),
        };
        security
            .check_session(&identity, now_ms)
            .is_ok()
            .then_some(identity)
    }
}
