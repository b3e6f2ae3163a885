//! The client's side of SCRAM (RFC 5802), without channel binding.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use subtle::ConstantTimeEq as _;

use crate::AuthError::{self, Malformed};
use crate::scram::attribute;
use crate::{ITERATIONS, Mechanism, Verifier, text};

const GS2_HEADER: &str = "n,,";

/// An exchange that waits for the server's challenge.
pub struct ScramClient {
    mechanism: Mechanism,
    /// The first message without its GS2 header.
    bare: String,
    nonce: String,
}

/// An exchange that waits for the server's signature.
pub struct ScramProof {
    message: String,
    server_signature: String,
}

impl ScramClient {
    /// `nonce` must be random, printable and without commas.
    pub fn new(mechanism: Mechanism, user: &str, nonce: &str) -> ScramClient {
        let user = user.replace('=', "=3D").replace(',', "=2C");
        ScramClient {
            mechanism,
            bare: format!("n={user},r={nonce}"),
            nonce: nonce.to_owned(),
        }
    }

    /// Returns the client's first message.
    pub fn message(&self) -> String {
        format!("{GS2_HEADER}{}", self.bare)
    }

    /// Computes the proof, which takes milliseconds. The server's iteration count must be within
    /// [`ITERATIONS`]: fewer would make the password easier to guess from the proof, and more would
    /// let the server occupy this thread.
    pub fn prove(&self, password: &str, server_first: &[u8]) -> Result<ScramProof, AuthError> {
        let server_first = text(server_first)?;
        let mut attributes = server_first.split(',');
        let nonce = attribute(attributes.next(), "r=")?;
        if nonce.strip_prefix(&self.nonce).is_none_or(str::is_empty) {
            return Err(Malformed("the server's nonce does not extend the client's"));
        }
        let salt = STANDARD.decode(attribute(attributes.next(), "s=")?);
        let salt = salt.map_err(|_| Malformed("the salt is not Base64"))?;
        let iterations = attribute(attributes.next(), "i=")?.parse().ok();
        let iterations = iterations
            .filter(|it| ITERATIONS.contains(it))
            .ok_or(Malformed("the server must use 4096 to 16384 iterations"))?;

        let mechanism = self.mechanism;
        let salted = mechanism.salt_password(password.as_bytes(), &salt, iterations);
        let verifier = Verifier::from_salted_password(mechanism, &salted, &salt, iterations);
        let without_proof = format!("c={},r={nonce}", STANDARD.encode(GS2_HEADER));
        let signed = format!("{},{server_first},{without_proof}", self.bare);
        let sign = |key: &[u8]| mechanism.hmac(key, signed.as_bytes());
        let key = mechanism.hmac(&salted, b"Client Key");
        let pairs = key.iter().zip(sign(&verifier.stored_key));
        let proof: Vec<u8> = pairs.map(|(a, b)| a ^ b).collect();
        Ok(ScramProof {
            message: format!("{without_proof},p={}", STANDARD.encode(proof)),
            server_signature: STANDARD.encode(sign(&verifier.server_key)),
        })
    }
}

impl ScramProof {
    /// Returns the client's final message.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Checks that the server knows the password's verifier.
    pub fn finish(&self, server_final: &[u8]) -> Result<(), AuthError> {
        let signature = attribute(text(server_final)?.split(',').next(), "v=")?;
        let is_equal = signature.as_bytes().ct_eq(self.server_signature.as_bytes());
        if bool::from(is_equal) {
            Ok(())
        } else {
            Err(Malformed("the server's signature is wrong"))
        }
    }
}
