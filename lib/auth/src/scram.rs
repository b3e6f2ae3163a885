//! The server's side of SCRAM (RFC 5802), without channel binding.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use subtle::ConstantTimeEq as _;

use crate::AuthError::{self, Malformed};
use crate::{Verifier, text};

/// Bounds the state of an unfinished exchange.
const FIRST_MESSAGE_BYTES_MAX: usize = 2_048;

/// The client's first message.
pub struct ClientFirst {
    user: String,
    gs2_header: String,
    /// The message without its GS2 header.
    bare: String,
    nonce: String,
}

/// An exchange that waits for the client's proof.
pub struct Challenge {
    first: ClientFirst,
    /// The client's nonce, followed by the server's.
    nonce: String,
    server_first: String,
}

impl ClientFirst {
    pub fn parse(message: &[u8]) -> Result<ClientFirst, AuthError> {
        if message.len() > FIRST_MESSAGE_BYTES_MAX {
            return Err(Malformed("the first SCRAM message is larger than 2 KiB"));
        }
        let mut parts = text(message)?.splitn(3, ',');
        let (Some(binding @ ("n" | "y")), Some(authorization), Some(bare)) =
            (parts.next(), parts.next(), parts.next())
        else {
            return Err(Malformed("expected SCRAM without channel binding"));
        };
        let mut attributes = bare.split(',');
        let user = unescape(attribute(attributes.next(), "n=")?)?;
        let nonce = attribute(attributes.next(), "r=")?;
        if nonce.is_empty() || !nonce.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(Malformed("the nonce must be printable ASCII"));
        }
        if attributes.any(|it| it == "tokenauth=true") {
            return Err(Malformed("delegation tokens are not supported"));
        }
        if !authorization.is_empty() && unescape(attribute(Some(authorization), "a=")?)? != user {
            return Err(AuthError::Impersonation);
        }
        Ok(ClientFirst {
            user,
            gs2_header: format!("{binding},{authorization},"),
            bare: bare.to_owned(),
            nonce: nonce.to_owned(),
        })
    }

    pub fn user(&self) -> &str {
        &self.user
    }

    /// `server_nonce` must be random, printable and without commas.
    pub fn challenge(self, verifier: &Verifier, server_nonce: &str) -> Challenge {
        let nonce = format!("{}{server_nonce}", self.nonce);
        let (salt, iterations) = (STANDARD.encode(&verifier.salt), verifier.iterations);
        Challenge {
            server_first: format!("r={nonce},s={salt},i={iterations}"),
            first: self,
            nonce,
        }
    }
}

impl Challenge {
    pub fn user(&self) -> &str {
        self.first.user()
    }

    /// Returns the server's first message.
    pub fn message(&self) -> &str {
        &self.server_first
    }

    /// Checks the client's final message. Returns the verifier that its proof matches, and the
    /// server's final message.
    pub fn finish<'a>(
        &self,
        message: &[u8],
        verifiers: impl IntoIterator<Item = &'a Verifier>,
    ) -> Result<(&'a Verifier, String), AuthError> {
        let split = text(message)?.rsplit_once(",p=");
        let (without_proof, proof) = split.ok_or(Malformed("the proof is missing"))?;
        let mut attributes = without_proof.split(',');
        if attribute(attributes.next(), "c=")? != STANDARD.encode(&self.first.gs2_header) {
            return Err(Malformed(
                "the channel binding differs from the first message",
            ));
        }
        let nonce = attribute(attributes.next(), "r=")?;
        // librdkafka before 2.6.1 repeats its own nonce in front.
        if nonce != self.nonce && nonce.strip_prefix(&self.first.nonce) != Some(&self.nonce) {
            return Err(Malformed("the nonce differs from the server's"));
        }
        let proof = STANDARD.decode(proof);
        let proof = proof.map_err(|_| Malformed("the proof is not Base64"))?;
        let signed = format!("{},{},{without_proof}", self.first.bare, self.server_first);
        let mut verifiers = verifiers.into_iter();
        let verifier = verifiers.find(|it| is_proof(it, &signed, &proof));
        let verifier = verifier.ok_or(AuthError::WrongPassword)?;
        let (mechanism, key) = (verifier.mechanism, &verifier.server_key);
        let signature = STANDARD.encode(mechanism.hmac(key, signed.as_bytes()));
        Ok((verifier, format!("v={signature}")))
    }
}

fn is_proof(verifier: &Verifier, signed: &str, proof: &[u8]) -> bool {
    let mechanism = verifier.mechanism;
    let signature = mechanism.hmac(&verifier.stored_key, signed.as_bytes());
    let client_key: Vec<u8> = proof.iter().zip(&signature).map(|(a, b)| a ^ b).collect();
    let is_equal = mechanism.hash(&client_key).ct_eq(&verifier.stored_key);
    proof.len() == signature.len() && is_equal.into()
}

pub(crate) fn attribute<'a>(part: Option<&'a str>, prefix: &str) -> Result<&'a str, AuthError> {
    part.and_then(|it| it.strip_prefix(prefix))
        .ok_or(Malformed("a SCRAM attribute is missing or out of order"))
}

fn unescape(name: &str) -> Result<String, AuthError> {
    let is_escape = |rest: &str| rest.starts_with("2C") || rest.starts_with("3D");
    if name.is_empty() || !name.split('=').skip(1).all(is_escape) {
        return Err(Malformed("the user name is empty or has an unescaped ="));
    }
    Ok(name.replace("=2C", ",").replace("=3D", "="))
}
