//! A token issuer for tests, named `corp`.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use headwater_auth::parse_key_set;
use headwater_core::security::{Issuer, IssuerKind, Owner};
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::{Value, json};

pub const ISSUER_URL: &str = "https://id.example.com";

pub const AUDIENCE: &str = "headwater";

pub struct SigningKey {
    id: &'static str,
    pair: Ed25519KeyPair,
}

impl SigningKey {
    pub fn new(id: &'static str) -> SigningKey {
        let pair = Ed25519KeyPair::from_seed_unchecked(&rand::random::<[u8; 32]>()).unwrap();
        SigningKey { id, pair }
    }

    pub fn sign(&self, claims: &Value) -> String {
        let encode = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let header = json!({"alg": "EdDSA", "kid": self.id});
        let signed = format!("{}.{}", encode(&header), encode(claims));
        let signature = URL_SAFE_NO_PAD.encode(self.pair.sign(signed.as_bytes()));
        format!("{signed}.{signature}")
    }
}

pub fn key_set(keys: &[&SigningKey]) -> String {
    let keys = keys.iter().map(|key| {
        let x = URL_SAFE_NO_PAD.encode(key.pair.public_key());
        json!({"kty": "OKP", "crv": "Ed25519", "kid": key.id, "x": x})
    });
    json!({"keys": keys.collect::<Value>()}).to_string()
}

/// Returns the issuer `corp` with a new key.
pub fn static_issuer() -> Issuer {
    issuer_with(&SigningKey::new("first"))
}

pub fn issuer_with(key: &SigningKey) -> Issuer {
    Issuer {
        keys: parse_key_set(key_set(&[key]).as_bytes()).unwrap(),
        ..issuer("corp", IssuerKind::Static, ISSUER_URL)
    }
}

pub fn issuer(name: &str, kind: IssuerKind, url: &str) -> Issuer {
    Issuer {
        name: name.to_owned(),
        kind,
        url: url.to_owned(),
        audience: AUDIENCE.to_owned(),
        claims: Box::default(),
        groups_claim: "groups".to_owned(),
        ca: String::new(),
        keys: Vec::new(),
        keys_time_ms: 0,
        owner: Owner::default(),
    }
}
