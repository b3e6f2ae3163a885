//! The SASL messages of a login.

use std::time::Duration;

use bytes::Bytes;
use headwater_auth::{AuthError, ScramClient};
use headwater_kafka::messages::{SaslAuthenticateRequest, SaslHandshakeRequest};
use headwater_kafka::{ApiKey, ErrorCode};
use tokio::task::spawn_blocking;
use tokio::time::Instant;
use uuid::Uuid;

use crate::config::Password;
use crate::connection::Connection;
use crate::error::{CallError, check_code, quoted, unavailable};

const PASSWORD_REMEDY: &str = "check the user name, the password and sasl.mechanism";
const TOKEN_REMEDY: &str = "check that the source trusts the token's issuer and audience, and \
                            check the scope and sasl.oauthbearer.extensions";
const IAM_REMEDY: &str = "allow the AWS identity kafka-cluster:Connect on the cluster, and check \
                          its access key, the region and this machine's clock";

/// The credentials for one connection.
pub(crate) enum Presentation<'a> {
    Password(&'a Password),
    /// The message of OAUTHBEARER.
    Bearer(String),
    /// The message of AWS_MSK_IAM.
    Signed(String),
}

impl Presentation<'_> {
    pub(crate) async fn log_in(
        self,
        connection: &mut Connection,
        mechanism: &'static str,
    ) -> Result<(), CallError> {
        choose_mechanism(connection, mechanism).await?;
        match self {
            Presentation::Password(login) => send_password(connection, login).await,
            Presentation::Signed(message) => authenticate(connection, message, IAM_REMEDY)
                .await
                .map(drop),
            Presentation::Bearer(message) => {
                // A broker rejects a token with a challenge, and not with an error code.
                let challenge = authenticate(connection, message, TOKEN_REMEDY).await?;
                if challenge.is_empty() {
                    return Ok(());
                }
                Err(CallError::Rejected(TOKEN_REMEDY))
            }
        }
    }
}

async fn choose_mechanism(
    connection: &mut Connection,
    name: &'static str,
) -> Result<(), CallError> {
    let mechanism = name.into();
    let offer = connection
        .handshake(SaslHandshakeRequest { mechanism })
        .await?;
    if offer.error_code == 0 {
        return Ok(());
    }
    let offered: Vec<&str> = offer.mechanisms.iter().map(|it| &**it).collect();
    Err(unavailable(format!(
        "the listener rejected {name} and offers [{}]; correct sasl.mechanism or security.protocol",
        quoted(&offered.join(", "))
    )))
}

async fn send_password(connection: &mut Connection, login: &Password) -> Result<(), CallError> {
    let Some(mechanism) = login.scram else {
        let message = format!("\0{}\0{}", login.username, login.password);
        return authenticate(connection, message, PASSWORD_REMEDY)
            .await
            .map(drop);
    };
    let rejected = |error: AuthError| {
        let name = mechanism.name();
        unavailable(format!("the broker's {name} message was rejected: {error}"))
    };
    let nonce = Uuid::new_v4().simple().to_string();
    let client = ScramClient::new(mechanism, &login.username, &nonce);
    let challenge = authenticate(connection, client.message(), PASSWORD_REMEDY).await?;
    let password = login.password.clone();
    let proof = spawn_blocking(move || client.prove(&password, &challenge)).await;
    let proof = proof.map_err(unavailable)?.map_err(rejected)?;
    let message = proof.message().to_owned();
    let signature = authenticate(connection, message, PASSWORD_REMEDY).await?;
    proof.finish(&signature).map_err(rejected)
}

async fn authenticate(
    connection: &mut Connection,
    message: String,
    remedy: &'static str,
) -> Result<Bytes, CallError> {
    let start = Instant::now();
    let auth_bytes = message.into();
    let response = connection
        .handshake(SaslAuthenticateRequest { auth_bytes })
        .await?;
    // The broker's own message is dropped, because it could repeat the credentials.
    if response.error_code == i16::from(ErrorCode::SaslAuthenticationFailed) {
        return Err(CallError::Rejected(remedy));
    }
    check_code(ApiKey::SaslAuthenticate, response.error_code)?;
    // A new connection replaces this one before the session ends, and logs in with the
    // credentials of that time.
    if let Ok(lifetime_ms @ 1..) = u64::try_from(response.session_lifetime_ms) {
        connection.expiry = start.checked_add(Duration::from_millis(lifetime_ms / 5 * 4));
    }
    Ok(response.auth_bytes)
}
