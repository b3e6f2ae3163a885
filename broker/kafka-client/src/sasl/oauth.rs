//! OAuth's grant for client credentials (RFC 6749), and the message of OAUTHBEARER (RFC 7628).

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use url::form_urlencoded::{Serializer, byte_serialize};

use super::cache::Issued;
use super::{CredentialProvider, TokenRequest, TokenResponse};
use crate::config::OAuth;
use crate::limits::TOKEN_RESPONSE_BYTES_MAX;

/// The errors of RFC 6749. No other text of a response is quoted, because it could repeat the secret.
const ERROR_CODES: [&str; 6] = [
    "invalid_request",
    "invalid_client",
    "invalid_grant",
    "unauthorized_client",
    "unsupported_grant_type",
    "invalid_scope",
];

pub(super) async fn request_token(
    provider: &dyn CredentialProvider,
    login: &OAuth,
) -> Result<Issued<String>, String> {
    let response = provider.request_token(request(login)).await;
    let host = login.token_endpoint.host_str().unwrap_or_default();
    response
        .and_then(|it| parse(&it))
        .map_err(|problem| format!("{host}: {problem}"))
}

fn request(login: &OAuth) -> TokenRequest<'_> {
    let encode = |text: &str| {
        if login.encodes_credentials {
            byte_serialize(text.as_bytes()).collect()
        } else {
            text.to_owned()
        }
    };
    let id = encode(&login.client_id);
    let secret = encode(&login.client_secret);
    let mut form = Serializer::new(String::new());
    form.append_pair("grant_type", "client_credentials");
    if let Some(scope) = &login.scope {
        form.append_pair("scope", scope);
    }
    TokenRequest {
        url: &login.token_endpoint,
        ca: login.ca.as_ref(),
        authorization: format!("Basic {}", STANDARD.encode(format!("{id}:{secret}"))),
        form: form.finish(),
        response_bytes_max: TOKEN_RESPONSE_BYTES_MAX,
    }
}

fn parse(response: &TokenResponse) -> Result<Issued<String>, String> {
    let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
    let text = |name| body.get(name).and_then(Value::as_str);
    let status = response.status;
    if status != 200 {
        let code = text("error").filter(|it| ERROR_CODES.contains(it));
        let code = code.map(|it| format!(" and {it}")).unwrap_or_default();
        let remedy = match status {
            400 | 401 | 403 => "check the client's id, secret and scope",
            429 | 500.. => "check the issuer",
            _ => "check sasl.oauthbearer.token.endpoint.url",
        };
        return Err(format!("it responded with status {status}{code}; {remedy}"));
    }
    let is_token = |it: &&str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_graphic());
    let token = text("access_token").filter(is_token).ok_or(
        "its response has no valid access_token; check sasl.oauthbearer.token.endpoint.url",
    )?;
    // Microsoft's older endpoints send the number as a string.
    let seconds = body.get("expires_in").and_then(Value::as_u64);
    let seconds = seconds.or_else(|| text("expires_in")?.parse().ok());
    Ok(Issued {
        value: token.to_owned(),
        lifetime: seconds.map(Duration::from_secs),
    })
}

pub(super) fn message(login: &OAuth, token: &str) -> String {
    let mut message = format!("n,,\x01auth=Bearer {token}\x01");
    for (name, value) in &login.extensions {
        message += &format!("{name}={value}\x01");
    }
    message + "\x01"
}
