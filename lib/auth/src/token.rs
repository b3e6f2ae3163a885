//! Verifies JSON Web Tokens (RFC 7519) offline.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Map, Value};

use crate::AuthError::{self, Malformed};
use crate::{PublicKey, text};

/// The issuer's clock may be this far ahead.
const CLOCK_SKEW_MS: i64 = 60_000;

/// A token whose signature is not checked yet.
pub struct Token<'a> {
    /// The encoded header and payload.
    signed: &'a str,
    signature: Vec<u8>,
    header: Map<String, Value>,
    payload: Map<String, Value>,
}

/// The claims that an issuer's tokens must have.
pub struct Expected<'a> {
    /// The accepted audiences. A token needs only one of them.
    pub audiences: &'a [&'a str],
    pub audience_claim: &'a str,
    pub name_claim: &'a str,
}

/// The contents of a verified token.
pub struct Claims<'a> {
    /// The value of [`Expected::name_claim`].
    pub subject: &'a str,
    /// The first of the token's audiences that is accepted.
    pub audience: &'a str,
    pub expire_time_ms: i64,
    pub issue_time_ms: Option<i64>,
    pub key: &'a PublicKey,
    payload: &'a Map<String, Value>,
}

impl<'a> Token<'a> {
    pub fn parse(token: &'a [u8]) -> Result<Token<'a>, AuthError> {
        let malformed = || Malformed("the token is not a signed JWT");
        let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).map_err(|_| malformed());
        let object = |part: &str| serde_json::from_slice(&decode(part)?).map_err(|_| malformed());
        let (signed, signature) = text(token)?.rsplit_once('.').ok_or_else(malformed)?;
        let (header, payload) = signed.split_once('.').ok_or_else(malformed)?;
        Ok(Token {
            signed,
            signature: decode(signature)?,
            header: object(header)?,
            payload: object(payload)?,
        })
    }

    /// Returns the claimed issuer, whose keys must verify the token.
    pub fn issuer(&self) -> Option<&str> {
        self.payload.get("iss")?.as_str()
    }

    /// Returns the `sub` claim, which is not verified.
    pub fn subject(&self) -> Option<&str> {
        self.payload.get("sub")?.as_str()
    }

    /// Checks the signature, the audience, `exp` and `nbf`. Only `keys` are trusted: token headers
    /// that supply a key or its URL, such as `jwk` and `jku`, are ignored.
    pub fn verify(
        &'a self,
        keys: &'a [PublicKey],
        expected: &Expected<'_>,
        now_ms: i64,
    ) -> Result<Claims<'a>, AuthError> {
        let key = self.signing_key(keys)?;
        let time_ms = |name: &str| Some((self.payload.get(name)?.as_f64()? * 1_000.0) as i64);
        let expire_time_ms = time_ms("exp").ok_or(Malformed("the token has no exp claim"))?;
        let missing = |claim: &str| AuthError::MissingClaim(claim.to_owned());
        let subject = find_claim(&self.payload, expected.name_claim).and_then(Value::as_str);
        let subject = subject.ok_or_else(|| missing(expected.name_claim))?;
        // Reject an unverified email address, because many providers let a user enter any address.
        let is_unverified = |it: &Value| *it != true && *it != "true";
        if expected.name_claim == "email"
            && self
                .payload
                .get("email_verified")
                .is_some_and(is_unverified)
        {
            return Err(AuthError::UnverifiedEmail);
        }
        let mut audiences = strings(&self.payload, expected.audience_claim).peekable();
        audiences
            .peek()
            .ok_or_else(|| missing(expected.audience_claim))?;
        let Some(audience) = audiences.find(|it| expected.audiences.contains(it)) else {
            let expected = expected.audiences.join(" or ");
            return Err(AuthError::WrongAudience { expected });
        };
        if now_ms >= expire_time_ms {
            return Err(AuthError::Expired);
        }
        if time_ms("nbf").is_some_and(|start| start > now_ms.saturating_add(CLOCK_SKEW_MS)) {
            return Err(AuthError::NotYetValid);
        }
        Ok(Claims {
            subject,
            audience,
            expire_time_ms,
            issue_time_ms: time_ms("iat"),
            key,
            payload: &self.payload,
        })
    }

    fn signing_key(&self, keys: &'a [PublicKey]) -> Result<&'a PublicKey, AuthError> {
        if self.header.contains_key("crit") {
            return Err(Malformed("the token has critical header extensions"));
        }
        let header = |name: &str| self.header.get(name).and_then(Value::as_str);
        let is_named = |key: &&PublicKey| header("kid").is_none_or(|id| id == key.id);
        let mut named = keys.iter().filter(is_named).peekable();
        named.peek().ok_or(AuthError::UnknownKey)?;
        let mut usable = named
            .filter(|key| header("alg") == Some(key.algorithm.name()))
            .peekable();
        usable.peek().ok_or(AuthError::WrongAlgorithm)?;
        usable
            .find(|key| key.verifies(self.signed.as_bytes(), &self.signature))
            .ok_or(AuthError::WrongSignature)
    }
}

impl<'a> Claims<'a> {
    /// Returns the strings of a claim. Unless a claim has that very name, dots select nested ones.
    pub fn strings(&self, claim: &str) -> impl Iterator<Item = &'a str> + use<'a> {
        strings(self.payload, claim)
    }
}

/// Finds a nested claim by its dotted path. A name at any level may itself contain dots, as in
/// `kubernetes.io.namespace`.
fn find_claim<'a>(object: &'a Map<String, Value>, path: &str) -> Option<&'a Value> {
    let nested = |(name, value): (&String, &'a Value)| {
        find_claim(
            value.as_object()?,
            path.strip_prefix(name)?.strip_prefix('.')?,
        )
    };
    object.get(path).or_else(|| object.iter().find_map(nested))
}

/// Reads a claim that is a string or an array of strings. Spaces separate scopes (RFC 8693).
fn strings<'a>(
    payload: &'a Map<String, Value>,
    claim: &str,
) -> impl Iterator<Item = &'a str> + use<'a> {
    let values = match find_claim(payload, claim) {
        Some(Value::Array(values)) => values.as_slice(),
        Some(value) => std::slice::from_ref(value),
        None => &[],
    };
    let is_scope = matches!(claim, "scope" | "scp");
    let texts = values.iter().filter_map(Value::as_str);
    texts.flat_map(move |text| text.split(move |it| is_scope && it == ' '))
}
