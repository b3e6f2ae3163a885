//! Login credentials: SCRAM verifiers, SASL messages and signed tokens.
//!
//! Time and randomness are arguments. Untrusted input never causes a panic, and no error quotes it.

#![deny(clippy::indexing_slicing)]

mod error;
#[cfg(feature = "tokens")]
mod keys;
pub mod sasl;
pub mod scram;
mod scram_client;
#[cfg(test)]
mod tests;
#[cfg(feature = "tokens")]
mod token;
mod verifier;

pub use error::AuthError;
#[cfg(feature = "tokens")]
pub use keys::{Algorithm, KEY_SET_BYTES_MAX, PublicKey, parse_key_set};
pub use scram_client::{ScramClient, ScramProof};
#[cfg(feature = "tokens")]
pub use token::{Claims, Expected, Token};
pub use verifier::{ITERATIONS, Mechanism, SALT_BYTES, Verifier};

/// Maximum size of a SASL message or a token.
pub const CREDENTIAL_BYTES_MAX: usize = 15 << 10;

fn text(bytes: &[u8]) -> Result<&str, AuthError> {
    if bytes.len() > CREDENTIAL_BYTES_MAX {
        return Err(AuthError::TooLarge { bytes: bytes.len() });
    }
    str::from_utf8(bytes).map_err(|_| AuthError::Malformed("it is not UTF-8"))
}
