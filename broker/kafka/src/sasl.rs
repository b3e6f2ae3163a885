//! The state of a connection's SASL exchanges.

use std::time::Duration;

use bytes::Bytes;
use headwater_auth::scram::{Challenge, ClientFirst};
use headwater_auth::{AuthError, Mechanism, sasl};
use headwater_broker_service::facade::{Broker, Credential};
use headwater_broker_service::runtime::auth::{ClientInfo, ConnectionPermit, Principal};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::security::{Identity, LoginError};
use headwater_kafka::messages::{SaslAuthenticateResponse, SaslHandshakeResponse};
use headwater_kafka::{ErrorCode, Request, Response, Str};

#[derive(Clone, Copy, PartialEq, Eq)]
enum SaslMechanism {
    Scram(Mechanism),
    Plain,
    Bearer,
}

pub(super) const MECHANISM_NAMES: [&str; 4] =
    ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "OAUTHBEARER"];
const MECHANISMS: [SaslMechanism; 4] = [
    SaslMechanism::Scram(Mechanism::Sha512),
    SaslMechanism::Scram(Mechanism::Sha256),
    SaslMechanism::Plain,
    SaslMechanism::Bearer,
];

/// The message that the broker waits for.
enum Expected {
    Handshake,
    First(SaslMechanism),
    Proof(Mechanism, Box<Challenge>),
}

pub(super) struct Sasl {
    client: ClientInfo,
    expected: Expected,
    /// A second login must use the mechanism of the first.
    mechanism: Option<SaslMechanism>,
    session: Option<(Principal, Vec<ConnectionPermit>)>,
    /// Set if the credential is right, but its holder has too many connections.
    pub(super) is_over_quota: bool,
}

/// A response, and whether the connection closes after it.
pub(super) struct SaslReply {
    pub(super) response: Response,
    pub(super) is_failure: bool,
}

impl Sasl {
    pub(super) fn new(client: ClientInfo) -> Sasl {
        Sasl {
            client,
            expected: Expected::Handshake,
            mechanism: None,
            session: None,
            is_over_quota: false,
        }
    }

    /// Whether an exchange has begun, so that no other request is allowed.
    pub(super) fn is_in_progress(&self) -> bool {
        !matches!(self.expected, Expected::Handshake)
    }

    pub(super) fn principal(&self) -> Option<&Principal> {
        self.session.as_ref().map(|(principal, _)| principal)
    }

    /// Starts the session of a client that uses no SASL, by its certificate or as anonymous.
    pub(super) async fn skip(&mut self, broker: &Broker) -> Result<(), BrokerError> {
        let identity = broker
            .authenticate(&self.client, Credential::Connection)
            .await?;
        self.start_session(broker, identity)
    }

    /// Handles a SASL request. Returns `None` for any other.
    pub(super) async fn handle(&mut self, broker: &Broker, request: &Request) -> Option<SaslReply> {
        let (response, error_code) = match request {
            Request::SaslHandshake(request) => {
                let error = self.handshake(broker, &request.mechanism).err();
                let error_code = error.map_or(0, i16::from);
                let offered = MECHANISM_NAMES
                    .into_iter()
                    .filter(|_| error != Some(ErrorCode::IllegalSaslState))
                    .filter(|_| broker.accepts_credentials(&self.client));
                let mechanisms = offered.map(Str::from_static).collect();
                (
                    Response::SaslHandshake(SaslHandshakeResponse {
                        error_code,
                        mechanisms,
                    }),
                    error_code,
                )
            }
            Request::SaslAuthenticate(request) => {
                let response = self.respond(broker, &request.auth_bytes).await;
                let error_code = response.error_code;
                (Response::SaslAuthenticate(response), error_code)
            }
            _ => return None,
        };
        Some(SaslReply {
            response,
            is_failure: error_code != 0,
        })
    }

    fn handshake(&mut self, broker: &Broker, name: &str) -> Result<(), ErrorCode> {
        if self.is_in_progress() {
            return Err(ErrorCode::IllegalSaslState);
        }
        let index = MECHANISM_NAMES.iter().position(|it| *it == name);
        // Offering none keeps a client from sending its password in plain text.
        let index = index.filter(|_| broker.accepts_credentials(&self.client));
        let mechanism = MECHANISMS[index.ok_or(ErrorCode::UnsupportedSaslMechanism)?];
        if self.session.is_some() && self.mechanism != Some(mechanism) {
            return Err(ErrorCode::IllegalSaslState);
        }
        (self.mechanism, self.expected) = (Some(mechanism), Expected::First(mechanism));
        Ok(())
    }

    /// Processes the client's next message.
    pub(super) async fn respond(
        &mut self,
        broker: &Broker,
        message: &[u8],
    ) -> SaslAuthenticateResponse {
        let failure = |code: ErrorCode, message: String| SaslAuthenticateResponse {
            error_code: code.into(),
            error_message: Some(message.into()),
            ..Default::default()
        };
        if !self.is_in_progress() {
            return failure(
                ErrorCode::IllegalSaslState,
                "send SaslHandshake first".to_owned(),
            );
        }
        match self.step(broker, message).await {
            Ok(reply) => {
                let principal = self.principal().filter(|_| !self.is_in_progress());
                let remaining = principal.and_then(|it| broker.session_remaining(it));
                // To Kafka clients, 0 means unlimited.
                let milliseconds =
                    |it: Duration| i64::try_from(it.as_millis()).unwrap_or_default().max(1);
                SaslAuthenticateResponse {
                    auth_bytes: Bytes::from(reply),
                    session_lifetime_ms: remaining.map_or(0, milliseconds),
                    ..Default::default()
                }
            }
            Err(error) => failure(ErrorCode::SaslAuthenticationFailed, error.message()),
        }
    }

    /// Fails the exchange because of a message of this size, which is too large to be read.
    pub(super) async fn reject_size(
        &self,
        broker: &Broker,
        bytes: usize,
    ) -> SaslAuthenticateResponse {
        let credential = Credential::Malformed(AuthError::TooLarge { bytes });
        // This audits, counts and delays the failure like that of any other login.
        let outcome = broker.authenticate(&self.client, credential).await;
        SaslAuthenticateResponse {
            error_code: ErrorCode::SaslAuthenticationFailed.into(),
            error_message: outcome.err().map(|error| error.message().into()),
            ..Default::default()
        }
    }

    async fn step(&mut self, broker: &Broker, message: &[u8]) -> Result<String, BrokerError> {
        let (expected, mut reply) = (
            std::mem::replace(&mut self.expected, Expected::Handshake),
            String::new(),
        );
        let credential = match &expected {
            Expected::First(SaslMechanism::Scram(mechanism)) => match ClientFirst::parse(message) {
                Ok(first) => {
                    let challenge = broker.scram_challenge(*mechanism, first);
                    let reply = challenge.message().to_owned();
                    self.expected = Expected::Proof(*mechanism, Box::new(challenge));
                    return Ok(reply);
                }
                Err(error) => Err(error),
            },
            Expected::First(SaslMechanism::Plain) => {
                sasl::parse_plain(message).map(|(user, password)| {
                    let password = password.as_bytes();
                    Credential::Password { user, password }
                })
            }
            Expected::First(SaslMechanism::Bearer) => {
                sasl::parse_bearer(message).map(|(authorization, token)| {
                    let token = token.as_bytes();
                    Credential::Token {
                        token,
                        authorization,
                    }
                })
            }
            Expected::Proof(mechanism, challenge) => Ok(Credential::Scram {
                mechanism: *mechanism,
                challenge,
                message,
                reply: &mut reply,
            }),
            Expected::Handshake => Err(AuthError::Malformed("no mechanism was chosen")),
        };
        let credential = credential.unwrap_or_else(Credential::Malformed);
        let identity = broker.authenticate(&self.client, credential).await?;
        self.start_session(broker, identity)?;
        Ok(reply)
    }

    fn start_session(&mut self, broker: &Broker, identity: Identity) -> Result<(), BrokerError> {
        match self.principal() {
            Some(principal) if principal.identity().name == identity.name => {
                principal.renew(identity)
            }
            Some(_) => {
                let message = "a connection cannot change its principal".to_owned();
                return Err(LoginError::Rejected(message).into());
            }
            None => {
                let principal = broker.start_session(identity, self.client.clone());
                let permits = broker
                    .count_connection(&principal)
                    .inspect_err(|_| self.is_over_quota = true)?;
                self.session = Some((principal, permits));
            }
        }
        Ok(())
    }
}
