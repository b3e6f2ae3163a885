//! Checks credentials, and starts and ends sessions.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures::future::OptionFuture;
use headwater_auth::scram::{Challenge, ClientFirst};
use headwater_auth::{AuthError, Mechanism, Token, Verifier};
use headwater_boxed::boxed;
use headwater_core::security::{Identity, LoginError, PrincipalName, Proof};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, sleep_until};

use super::{Broker, blocking};
use crate::runtime::auth::{AuditEvent, AuditKind, ClientInfo, Principal};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{LOGIN_FAILURE_DELAY, PASSWORD_CHECKS_MAX};

/// A client's proof of its identity.
pub enum Credential<'a> {
    /// The connection's client certificate, if it has one.
    Connection,
    Password {
        user: &'a str,
        password: &'a [u8],
    },
    /// The client's final message of a SCRAM exchange. The server's is written to `reply`.
    Scram {
        mechanism: Mechanism,
        challenge: &'a Challenge,
        message: &'a [u8],
        reply: &'a mut String,
    },
    Token {
        token: &'a [u8],
        /// SASL's authorization identity. It must equal the token's principal or subject.
        authorization: Option<&'a str>,
    },
    Malformed(AuthError),
}

pub(super) struct PasswordPermits(Arc<Semaphore>);

impl Default for PasswordPermits {
    fn default() -> PasswordPermits {
        PasswordPermits(Arc::new(Semaphore::new(PASSWORD_CHECKS_MAX)))
    }
}

impl Broker {
    /// Checks a credential and audits the result. A wrong one never yields the anonymous identity.
    #[boxed]
    pub async fn authenticate(
        &self,
        client: &ClientInfo,
        credential: Credential<'_>,
    ) -> Result<Identity, BrokerError> {
        let earliest_rejection = Instant::now() + LOGIN_FAILURE_DELAY;
        let (method, user) = match &credential {
            Credential::Connection if client.status.certificate().is_some() => ("certificate", ""),
            Credential::Connection | Credential::Malformed(_) => ("none", ""),
            Credential::Password { user, .. } => ("password", *user),
            Credential::Scram {
                mechanism,
                challenge,
                ..
            } => (mechanism.name(), challenge.user()),
            Credential::Token { .. } => ("token", ""),
        };
        let claimed = claimed_identity(client, &credential);
        let verified = self.verify_credential(client, credential).await;
        let (image, now_ms) = (self.image(), self.now().wall_ms);
        let security = image.security();
        let verified = verified.and_then(|it| self.check_identity(&it).map(|()| it));
        let event = |principal: String| {
            AuditEvent::new(AuditKind::Login, principal, client, method.to_owned())
        };
        let mut identity = match verified {
            Ok(identity) if identity.is_anonymous() => return Ok(identity),
            Ok(identity) => identity,
            Err(error) => {
                // An unknown name may be a password that was typed into the wrong field.
                let user = PrincipalName::parse(user)
                    .ok()
                    .filter(|it| security.account(it).is_some());
                self.audit(security, || AuditEvent {
                    allowed: false,
                    resource: claimed,
                    reason: error.to_string(),
                    ..event(user.map(|it| it.to_string()).unwrap_or_default())
                });
                self.metrics.security.failed_logins.inc();
                sleep_until(earliest_rejection).await;
                return Err(error.into());
            }
        };
        self.audit(security, || event(identity.name.to_string()));
        let session_max = self.settings.security.session_max;
        let end_ms = session_max.map(|it| now_ms.saturating_add(it.as_millis() as i64));
        identity.expire_time_ms = end_ms.into_iter().chain(identity.expire_time_ms).min();
        client.status.log_in();
        Ok(identity)
    }

    /// Whether an observer of the network cannot have read the connection.
    pub fn accepts_credentials(&self, client: &ClientInfo) -> bool {
        client.status.is_encrypted()
            || client
                .address
                .is_some_and(|it| it.ip().to_canonical().is_loopback())
            || self.settings.security.is_tls_terminated_elsewhere
    }

    pub fn is_tls_terminated_elsewhere(&self) -> bool {
        self.settings.security.is_tls_terminated_elsewhere
    }

    async fn verify_credential(
        &self,
        client: &ClientInfo,
        credential: Credential<'_>,
    ) -> Result<Identity, LoginError> {
        match credential {
            Credential::Connection => connection_identity(client),
            _ if !self.accepts_credentials(client) => Err(LoginError::PlainText),
            Credential::Malformed(error) => Err(error.into()),
            Credential::Password { user, password } => self.verify_password(user, password).await,
            Credential::Scram {
                mechanism,
                challenge,
                message,
                reply,
            } => {
                let verifiers = self.verifiers(challenge.user(), Some(mechanism));
                let (verifier, server_final) = challenge.finish(message, &verifiers)?;
                *reply = server_final;
                password_identity(challenge.user(), Some(verifier.clone()))
            }
            Credential::Token {
                token,
                authorization,
            } => {
                let token = Token::parse(token)?;
                let identity = self.verify_token(&token).await?;
                let name = identity.name.as_str();
                let own_names = [
                    None,
                    Some(name),
                    name.split_once('/').map(|it| it.1),
                    token.subject(),
                ];
                if !own_names.contains(&authorization) {
                    return Err(AuthError::Impersonation.into());
                }
                Ok(identity)
            }
        }
    }

    /// Responds to the first message of a SCRAM exchange, in the same way for an unknown user.
    pub fn scram_challenge(&self, mechanism: Mechanism, first: ClientFirst) -> Challenge {
        let verifiers = self.verifiers(first.user(), Some(mechanism));
        first.challenge(
            &verifiers[0],
            &URL_SAFE_NO_PAD.encode(rand::random::<[u8; 24]>()),
        )
    }

    /// Returns a user's valid verifiers, or else a decoy.
    fn verifiers(&self, user: &str, mechanism: Option<Mechanism>) -> Vec<Verifier> {
        let (image, name) = (self.image(), PrincipalName::parse(user).ok());
        let all = name
            .iter()
            .flat_map(|name| image.security().verifiers(name, self.now().wall_ms));
        let usable = all.filter(|it| mechanism.is_none_or(|wanted| it.mechanism == wanted));
        let mut verifiers: Vec<Verifier> = usable.cloned().collect();
        if verifiers.is_empty() {
            // All brokers know this id, and no client does before it has logged in.
            let secret = image
                .cluster()
                .map(|it| it.first_storage.0)
                .unwrap_or_default();
            let mechanism = mechanism.unwrap_or(Mechanism::Sha256);
            verifiers.push(Verifier::decoy(mechanism, user, secret.as_bytes()));
        }
        verifiers
    }

    async fn verify_password(&self, user: &str, password: &[u8]) -> Result<Identity, LoginError> {
        let permit = self.shared.password_permits.0.clone().acquire_owned().await;
        let (verifiers, password) = (self.verifiers(user, None), password.to_vec());
        let matching = blocking(move || {
            let _permit = permit;
            verifiers.into_iter().find(|it| it.matches(&password))
        });
        password_identity(user, matching.await)
    }

    /// An unknown key may be a new one, so the issuer's keys are fetched again.
    async fn verify_token(&self, token: &Token<'_>) -> Result<Identity, LoginError> {
        let verify = || {
            self.image()
                .security()
                .verify_token(token, self.now().wall_ms)
        };
        match verify() {
            Err(LoginError::Credential(AuthError::UnknownKey)) => {
                self.refresh_keys(self.image().security().issuer_of(token)?)
                    .await;
                verify()
            }
            verified => verified,
        }
    }

    /// Starts the session of an authenticated identity.
    pub fn start_session(&self, identity: Identity, client: ClientInfo) -> Principal {
        let now_ms = self.now().monotonic_ms;
        let image = self.image();
        let subjects = image.security().quota_subjects(&identity);
        let tenant = subjects
            .last()
            .filter(|_| image.security().has_accounts())
            .cloned();
        let usage = subjects.into_iter().map(|name| {
            let usage = self.shared.usage.get(&name, now_ms);
            (name, usage)
        });
        let usage = usage.collect();
        Principal::new(identity, client, usage, tenant)
    }

    /// Checks that a principal may still make requests.
    pub fn check_session(&self, principal: &Principal) -> Result<(), LoginError> {
        self.check_identity(&principal.identity())
    }

    pub fn check_identity(&self, identity: &Identity) -> Result<(), LoginError> {
        if let Proof::Certificate { authority, .. } = &identity.proof
            && !self.tls.as_ref().is_some_and(|it| it.trusts(authority))
        {
            return Err(LoginError::Revoked);
        }
        self.image()
            .security()
            .check_session(identity, self.now().wall_ms)
    }

    /// Writes an audit entry for a client certificate that has failed the TLS handshake, even if
    /// the cluster has no users.
    pub fn audit_rejected_certificate(&self, address: SocketAddr, reason: String) {
        self.metrics.security.failed_logins.inc();
        let client = ClientInfo {
            address: Some(address),
            protocol: "tls",
            status: Arc::default(),
        };
        if self.audit.is_on(true) {
            let event = AuditEvent::new(
                AuditKind::Login,
                String::new(),
                &client,
                "certificate".to_owned(),
            );
            self.audit.record(AuditEvent {
                allowed: false,
                reason,
                ..event
            });
        }
    }

    /// Completes when the principal's credential is no longer accepted. Ignores its expiry.
    pub async fn wait_for_revocation(&self, principal: &Principal) -> LoginError {
        let mut changes = self.metadata.watch_security();
        let mut reloads = self.tls.as_ref().map(|it| it.watch_reloads());
        loop {
            match self.check_session(principal) {
                Ok(()) | Err(LoginError::Expired) => {}
                Err(error) => return error,
            }
            tokio::select! {
                Ok(()) = changes.changed() => {}
                Some(Ok(())) = OptionFuture::from(reloads.as_mut().map(|it| it.changed())) => {}
                else => return std::future::pending().await,
            }
        }
    }

    /// Completes when the principal's session is revoked or expires.
    pub async fn wait_for_session_end(&self, principal: &Principal) -> LoginError {
        let remaining = self.session_remaining(principal);
        tokio::select! {
            error = self.wait_for_revocation(principal) => error,
            () = sleep(remaining.unwrap_or_default()), if remaining.is_some() => LoginError::Expired,
        }
    }

    /// Returns the time until the session expires, if it does.
    pub fn session_remaining(&self, principal: &Principal) -> Option<Duration> {
        let remaining_ms = principal
            .identity()
            .expire_time_ms?
            .saturating_sub(self.now().wall_ms);
        Some(Duration::from_millis(remaining_ms.max(0) as u64))
    }
}

/// Describes an unverified token or certificate for the audit log.
fn claimed_identity(client: &ClientInfo, credential: &Credential<'_>) -> String {
    let described = match credential {
        Credential::Token { token, .. } => Token::parse(token).ok().map(|token| {
            let [subject, issuer] =
                [token.subject(), token.issuer()].map(|it| it.unwrap_or("(none)"));
            format!("token with sub {subject:.200} and iss {issuer:.200}")
        }),
        Credential::Connection => {
            let subject = client
                .status
                .certificate()
                .and_then(|it| it.subjects.first());
            subject.map(|it| format!("certificate {it:.400}"))
        }
        _ => None,
    };
    described.unwrap_or_default()
}

fn connection_identity(client: &ClientInfo) -> Result<Identity, LoginError> {
    let Some(certificate) = client.status.certificate() else {
        let anonymous = (!client.status.is_external()).then(Identity::anonymous);
        return anonymous.ok_or(LoginError::Required);
    };
    let ambiguous =
        "a client certificate needs one URI name, or none and a common name or a DNS name";
    let name = certificate
        .name
        .as_ref()
        .ok_or_else(|| LoginError::Rejected(ambiguous.to_owned()))?;
    Identity::from_certificate(
        name,
        &certificate.authority,
        &certificate.subjects,
        certificate.not_after.saturating_mul(1_000),
    )
}

fn password_identity(user: &str, matching: Option<Verifier>) -> Result<Identity, LoginError> {
    let found = PrincipalName::parse(user).ok().zip(matching);
    let (name, verifier) = found.ok_or(AuthError::WrongPassword)?;
    Ok(Identity::new(name, Proof::Password(verifier)))
}
