//! The session cookie. It is signed with the cluster's secret, so that every broker accepts it, and
//! names the credential behind it, so that it ends with that credential.

use std::collections::BTreeSet;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::secret::Secret;
use headwater_core::security::{Identity, PrincipalName, Proof};
use http::header::COOKIE;
use http::request::Parts;
use ring::hmac;
use serde::{Deserialize, Serialize};

use super::Console;

const GROUP_HASH_CHARS: usize = 8;
/// Maximum size of one cookie's value. Browsers drop a cookie of more than 4,096 bytes, so longer
/// session data is split over two cookies.
const COOKIE_BYTES: usize = 3_900;
const COOKIE_SUFFIXES: [&str; 2] = ["", "-2"];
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

    /// Returns a short hash of a group's name, for the session cookie. The hash uses a secret key,
    /// so a user cannot choose a name that has the same hash as another group.
    fn group_hash(&self, group: &PrincipalName) -> String {
        self.fingerprint(group.as_str().as_bytes())[..GROUP_HASH_CHARS].to_owned()
    }

    /// Identifies a verifier or a key without revealing it.
    fn fingerprint(&self, bytes: &[u8]) -> String {
        BASE64.encode(hmac::sign(&self.key(), &[b"credential ", bytes].concat()))
    }
}

#[derive(Serialize, Deserialize)]
struct Claims {
    name: String,
    /// The user's groups, as the concatenated results of [`CookieKey::group_hash`]. Their names
    /// would not fit into a cookie.
    group_hashes: String,
    end_ms: i64,
    credential: CredentialRef,
}

#[derive(Serialize, Deserialize)]
enum CredentialRef {
    Password(String),
    Token {
        issuer: String,
        audience: String,
        claim_names: [String; 2],
        key: String,
    },
    Certificate {
        authority: String,
        subjects: Vec<String>,
    },
}

impl Console {
    /// Browsers share cookies between the ports of a host, so the name includes the cluster.
    fn cookie_name(&self) -> String {
        format!("headwater-{}", self.broker.cluster_id())
    }

    /// Returns the `Set-Cookie` values that start a session, or that end it if there is no identity.
    pub(super) fn set_cookies(
        &self,
        identity: Option<&Identity>,
        is_encrypted: bool,
    ) -> Result<Vec<String>, BrokerError> {
        let value = identity.and_then(|it| self.sign(it)).unwrap_or_default();
        if value.len() > COOKIE_SUFFIXES.len() * COOKIE_BYTES {
            let message = "a console session holds about 650 groups; have the issuer send fewer";
            return Err(BrokerError::invalid("token", message));
        }
        let expiry = if value.is_empty() { "; Max-Age=0" } else { "" };
        let secure = if is_encrypted { "; Secure" } else { "" };
        let parts: [&str; 2] = value.split_at(value.len().min(COOKIE_BYTES)).into();
        let parts = COOKIE_SUFFIXES
            .iter()
            .zip(parts)
            .take(value.len().div_ceil(COOKIE_BYTES).max(1));
        let name = self.cookie_name();
        Ok(parts
            .map(|(suffix, part)| {
                format!("{name}{suffix}={part}; Path=/; HttpOnly; SameSite=Strict{secure}{expiry}")
            })
            .collect())
    }

    fn sign(&self, identity: &Identity) -> Option<String> {
        let credential = match identity.proof.clone() {
            Proof::Password(verifier) => {
                CredentialRef::Password(self.cookie_key.fingerprint(&verifier.stored_key))
            }
            Proof::Token {
                issuer,
                audience,
                claim_names,
                key,
            } => CredentialRef::Token {
                issuer,
                audience,
                claim_names,
                key: self.cookie_key.fingerprint(&key.key),
            },
            Proof::Certificate {
                authority,
                subjects,
            } => CredentialRef::Certificate {
                authority,
                subjects: subjects.iter().map(ToString::to_string).collect(),
            },
            Proof::None | Proof::Secret => return None,
        };
        let claims = Claims {
            name: identity.name.to_string(),
            group_hashes: identity
                .groups
                .iter()
                .map(|it| self.cookie_key.group_hash(it))
                .collect(),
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
        let [mut first, mut second] = COOKIE_SUFFIXES.map(|suffix| {
            let prefix = format!("{}{suffix}=", self.cookie_name());
            let headers = request
                .headers
                .get_all(COOKIE)
                .into_iter()
                .filter_map(|it| it.to_str().ok());
            headers
                .flat_map(|it| it.split(';'))
                .filter_map(move |it| it.trim().strip_prefix(&prefix))
        });
        // Long session data is split over two cookies, but the second cookie may be left over from
        // an earlier session. So try the first cookie alone before joining the two.
        let rest = second.next();
        first.find_map(|it| {
            self.verify(it)
                .or_else(|| self.verify(&[it, rest?].concat()))
        })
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
                claim_names,
                key,
            } => {
                let mut keys = security.issuers().find(|it| it.name == issuer)?.keys.iter();
                let key = keys
                    .find(|it| self.cookie_key.fingerprint(&it.key) == key)?
                    .clone();
                Proof::Token {
                    issuer,
                    audience,
                    claim_names,
                    key,
                }
            }
            CredentialRef::Certificate {
                authority,
                subjects,
            } => Proof::certificate(&authority, &subjects),
        };
        // The cookie has only hashes of the user's groups. Recover the names by hashing every group
        // that has an account here. A group without an account has no rules, so it does not matter.
        let hashes: BTreeSet<&[u8]> = claims
            .group_hashes
            .as_bytes()
            .chunks(GROUP_HASH_CHARS)
            .collect();
        let names = security
            .accounts()
            .take_while(|_| !hashes.is_empty())
            .map(|(name, _)| name);
        let groups = names.filter(|it| {
            it.as_str().starts_with("group:")
                && hashes.contains(self.cookie_key.group_hash(it).as_bytes())
        });
        let groups = groups.cloned().collect();
        let identity = Identity {
            name,
            groups,
            proof,
            expire_time_ms: Some(claims.end_ms),
        };
        self.broker
            .check_identity(&identity)
            .is_ok()
            .then_some(identity)
    }
}
