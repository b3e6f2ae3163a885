//! The public keys of token issuers (RFC 7517).

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{self, RsaPublicKeyComponents, UnparsedPublicKey};
use serde_json::Value;

/// Maximum size of a JSON Web Key Set.
pub const KEY_SET_BYTES_MAX: usize = 256 << 10;
/// An RSA key without `alg` is normally stored once for each RSA algorithm. For a large key set,
/// those copies would exceed the limit on keys per issuer. So if a set has more keys than this
/// number, each RSA key without `alg` is stored only for RS256.
const EXPANDED_KEYS_MAX: usize = 25;
const KEY_ID_BYTES_MAX: usize = 256;
/// The modulus of RSA with 8,192 bits.
const KEY_BYTES_MAX: usize = 1_024;

/// A signature algorithm. `none` and HMAC are absent on purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Algorithm {
    Rs256,
    Rs384,
    Rs512,
    Ps256,
    Es256,
    Es384,
    EdDsa,
}

impl Algorithm {
    /// Returns the name in RFC 7518, which is persisted.
    pub fn name(self) -> &'static str {
        match self {
            Algorithm::Rs256 => "RS256",
            Algorithm::Rs384 => "RS384",
            Algorithm::Rs512 => "RS512",
            Algorithm::Ps256 => "PS256",
            Algorithm::Es256 => "ES256",
            Algorithm::Es384 => "ES384",
            Algorithm::EdDsa => "EdDSA",
        }
    }

    pub fn from_name(name: &str) -> Option<Algorithm> {
        use Algorithm::{EdDsa, Es256, Es384, Ps256, Rs256, Rs384, Rs512};
        let all = [Rs256, Rs384, Rs512, Ps256, Es256, Es384, EdDsa];
        all.into_iter().find(|it| it.name() == name)
    }
}

/// A key that verifies tokens with exactly one algorithm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicKey {
    /// The `kid`; empty if the key has none.
    pub id: String,
    pub algorithm: Algorithm,
    /// The RSA modulus, or the encoded point.
    pub key: Vec<u8>,
    /// Empty except for RSA.
    pub exponent: Vec<u8>,
}

impl PublicKey {
    pub(crate) fn verifies(&self, message: &[u8], signed: &[u8]) -> bool {
        let (n, e) = (&self.key, &self.exponent);
        let rsa = |parameters| RsaPublicKeyComponents { n, e }.verify(parameters, message, signed);
        let curve = |curve| UnparsedPublicKey::new(curve, &self.key).verify(message, signed);
        let result = match self.algorithm {
            Algorithm::EdDsa => curve(&signature::ED25519 as &dyn signature::VerificationAlgorithm),
            Algorithm::Es256 => curve(&signature::ECDSA_P256_SHA256_FIXED),
            Algorithm::Es384 => curve(&signature::ECDSA_P384_SHA384_FIXED),
            Algorithm::Rs256 => rsa(&signature::RSA_PKCS1_2048_8192_SHA256),
            Algorithm::Rs384 => rsa(&signature::RSA_PKCS1_2048_8192_SHA384),
            Algorithm::Rs512 => rsa(&signature::RSA_PKCS1_2048_8192_SHA512),
            Algorithm::Ps256 => rsa(&signature::RSA_PSS_2048_8192_SHA256),
        };
        result.is_ok()
    }
}

/// Returns the usable signature keys of a JSON Web Key Set, sorted by id. There is at least one.
pub fn parse_key_set(json: &[u8]) -> Result<Vec<PublicKey>, &'static str> {
    if json.len() > KEY_SET_BYTES_MAX {
        return Err("it is larger than 256 KiB");
    }
    let json = json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json);
    let set: Value = serde_json::from_slice(json).map_err(|_| "it is not JSON in UTF-8")?;
    let keys = set.get("keys").and_then(Value::as_array);
    let keys = keys.ok_or("it is not a JSON Web Key Set: the array `keys` is missing")?;
    let algorithms = if keys.len() <= EXPANDED_KEYS_MAX {
        usize::MAX
    } else {
        1
    };
    let parsed = keys.iter().filter_map(parse_key);
    let mut keys: Vec<PublicKey> = parsed
        .flat_map(|it| it.into_iter().take(algorithms))
        .collect();
    if keys.is_empty() {
        return Err(
            "it has no signature key for RS256, RS384, RS512, PS256, ES256, ES384 or EdDSA",
        );
    }
    keys.sort_by(|a, b| (&a.id, &a.key).cmp(&(&b.id, &b.key)));
    Ok(keys)
}

/// Returns one key for each algorithm that the JWK allows, the most common one first.
fn parse_key(jwk: &Value) -> Option<Vec<PublicKey>> {
    use Algorithm::{EdDsa, Es256, Es384, Ps256, Rs256, Rs384, Rs512};
    let text = |name: &str| jwk.get(name).and_then(Value::as_str);
    let bytes = |name: &str| {
        let decoded = URL_SAFE_NO_PAD.decode(text(name)?.trim_end_matches('='));
        decoded.ok().filter(|it| it.len() <= KEY_BYTES_MAX + 1)
    };
    // Some issuers write a leading zero, which ring rejects.
    let integer = |name: &str| Some(bytes(name)?.into_iter().skip_while(|it| *it == 0).collect());
    let point = || Some([vec![4], bytes("x")?, bytes("y")?].concat());
    let (allowed, key, exponent): (&[Algorithm], Vec<u8>, Vec<u8>) =
        match (text("kty")?, text("crv")) {
            ("RSA", _) => (&[Rs256, Rs384, Rs512, Ps256], integer("n")?, integer("e")?),
            ("EC", Some("P-256")) => (&[Es256], point()?, Vec::new()),
            ("EC", Some("P-384")) => (&[Es384], point()?, Vec::new()),
            ("OKP", Some("Ed25519")) => (&[EdDsa], bytes("x")?, Vec::new()),
            _ => return None,
        };
    let id = text("kid").unwrap_or_default();
    let named = allowed
        .iter()
        .filter(|it| text("alg").is_none_or(|name| name == it.name()));
    let keys = named.map(|algorithm| PublicKey {
        id: id.to_owned(),
        algorithm: *algorithm,
        key: key.clone(),
        exponent: exponent.clone(),
    });
    (text("use").is_none_or(|it| it == "sig") && id.len() <= KEY_ID_BYTES_MAX)
        .then(|| keys.collect())
}
