//! Tokens and key sets.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use proptest::prelude::*;
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::{Value, json};

use super::mutated;
use crate::AuthError::{self, Expired, Malformed, NotYetValid, UnknownKey, WrongSignature};
use crate::{Algorithm, KEY_SET_BYTES_MAX, Mechanism, PublicKey, Token, parse_key_set};

// RFC 7515, appendices A.2 and A.3.
const PAYLOAD: &str = "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFt\
    cGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
const RSA_MODULUS: &str = "ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp\
    -Vaw-4qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOW\
    vG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpaSHSXndS5z5rexMdbBYUs\
    LA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9k\
    G4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2\
    PAcDTW9gb54h4FRWyuXpoQ";
const RSA_SIGNATURE: &str = "cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7\
    AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4\
    BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L07Qe7K\
    0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqv\
    hJ1phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrB\
    p0igcN_IoypGlUPQGe77Rw";
const EC_X: &str = "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU";
const EC_Y: &str = "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0";
const EC_SIGNATURE: &str = "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSA\
    pmWQxfKTUJqPP3-Kg6NU1Q";

// RFC 8037, appendices A.2 and A.4.
const ED25519_X: &str = "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo";
const ED25519_SIGNED: &str = "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc";
const ED25519_SIGNATURE: &str = "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5B\
    hVsPt9g7sVvpAr_MuM0KAg";

const EXPECTED: crate::Expected = crate::Expected {
    audiences: &["headwater"],
    audience_claim: "aud",
    name_claim: "sub",
};

const NOW_MS: i64 = 1_000_000;

fn encode(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

fn parse(keys: &[Value]) -> Result<Vec<PublicKey>, &'static str> {
    parse_key_set(json!({"keys": keys}).to_string().as_bytes())
}

/// Sets a member of an object, or removes it if `value` is null.
fn with(mut object: Value, name: &str, value: impl Into<Value>) -> Value {
    let members = object.as_object_mut().unwrap();
    members.insert(name.to_owned(), value.into());
    members.retain(|_, it| !it.is_null());
    object
}

fn rsa_key() -> Value {
    json!({"kty": "RSA", "n": RSA_MODULUS, "e": "AQAB"})
}

fn ec_key() -> Value {
    json!({"kty": "EC", "crv": "P-256", "x": EC_X, "y": EC_Y})
}

fn ed25519_key(x: &str) -> Value {
    json!({"kty": "OKP", "crv": "Ed25519", "x": x})
}

fn key_pair(seed: u8) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[seed; 32]).unwrap()
}

fn public_key(seed: u8) -> Value {
    let key = ed25519_key(&encode(key_pair(seed).public_key()));
    with(key, "kid", seed.to_string())
}

fn header() -> Value {
    json!({"alg": "EdDSA", "kid": "1"})
}

fn claims() -> Value {
    json!({"iss": "https://id.example.com", "sub": "alice", "aud": "headwater", "exp": 2_000})
}

fn unsigned(header: &Value, claims: &Value) -> String {
    [header, claims].map(|it| encode(it.to_string())).join(".")
}

fn sign(seed: u8, header: &Value, claims: &Value) -> String {
    let signed = unsigned(header, claims);
    let signature = key_pair(seed).sign(signed.as_bytes());
    format!("{signed}.{}", encode(signature))
}

/// Verifies a token against keys 1 and 2. Returns the id of the key that signed it.
fn verify(token: impl AsRef<[u8]>) -> Result<String, AuthError> {
    let keys = parse(&[public_key(1), public_key(2)]).unwrap();
    let token = Token::parse(token.as_ref())?;
    Ok(token.verify(&keys, &EXPECTED, NOW_MS)?.key.id.clone())
}

fn verify_claim(name: &str, value: impl Into<Value>) -> Result<(), AuthError> {
    verify(sign(1, &header(), &with(claims(), name, value))).map(drop)
}

#[test]
fn the_signatures_of_rfc_7515_are_verified() {
    let keys = parse(&[rsa_key(), ec_key()]).unwrap();
    for (header, signature) in [
        ("eyJhbGciOiJSUzI1NiJ9", RSA_SIGNATURE),
        ("eyJhbGciOiJFUzI1NiJ9", EC_SIGNATURE),
    ] {
        let error = |payload: &str| {
            let text = format!("{header}.{payload}.{signature}");
            let token = Token::parse(text.as_bytes()).unwrap();
            assert_eq!(token.issuer(), Some("joe"));
            token.verify(&keys, &EXPECTED, NOW_MS).err()
        };
        // Claims are read only after the signature has been accepted.
        let no_subject = AuthError::MissingClaim("sub".into());
        assert_eq!(error(PAYLOAD), Some(no_subject));
        assert_eq!(error(&encode(r#"{"iss":"joe"}"#)), Some(WrongSignature));
    }
}

#[test]
fn the_signature_of_rfc_8037_is_verified() {
    let key = parse(&[ed25519_key(ED25519_X)]).unwrap().remove(0);
    let signature = URL_SAFE_NO_PAD.decode(ED25519_SIGNATURE).unwrap();
    assert!(key.verifies(ED25519_SIGNED.as_bytes(), &signature));
    assert!(!key.verifies(PAYLOAD.as_bytes(), &signature));
}

#[test]
fn a_token_needs_the_signature_of_the_key_that_it_names() {
    let named = |id: Value| with(header(), "kid", id);
    let verify = |seed, id| verify(sign(seed, &named(id), &claims()));
    assert_eq!(verify(2, json!("2")).unwrap(), "2");
    assert_eq!(verify(2, Value::Null).unwrap(), "2");
    assert_eq!(verify(2, json!("1")), Err(WrongSignature));
    assert_eq!(verify(3, Value::Null), Err(WrongSignature));
    assert_eq!(verify(3, json!("3")), Err(UnknownKey));
}

#[test]
fn the_algorithm_comes_from_the_key() {
    for algorithm in [json!("none"), json!("HS256"), json!("ES256"), Value::Null] {
        let header = with(header(), "alg", algorithm);
        let signed = unsigned(&header, &claims());
        let mac = Mechanism::Sha256.hmac(key_pair(1).public_key().as_ref(), signed.as_bytes());
        for token in [
            format!("{signed}."),
            format!("{signed}.{}", encode(mac)),
            sign(1, &header, &claims()),
        ] {
            assert_eq!(verify(token), Err(AuthError::WrongAlgorithm), "{header}");
        }
    }
}

#[test]
fn keys_in_the_header_are_ignored_and_critical_extensions_are_rejected() {
    let embedding = with(header(), "jwk", public_key(3));
    let embedding = with(embedding, "jku", "https://other.example.com/keys");
    assert_eq!(verify(sign(3, &embedding, &claims())), Err(WrongSignature));
    assert_eq!(verify(sign(1, &embedding, &claims())).unwrap(), "1");
    let critical = sign(1, &with(header(), "crit", json!(["b64"])), &claims());
    assert!(matches!(verify(critical), Err(Malformed(_))));
}

#[test]
fn the_audience_must_be_listed_exactly() {
    assert_eq!(verify_claim("aud", json!(["other", "headwater"])), Ok(()));
    for audience in [Value::Null, json!([])] {
        assert_eq!(
            verify_claim("aud", audience),
            Err(AuthError::MissingClaim("aud".into()))
        );
    }
    for audience in [json!("headwater2"), json!("*")] {
        let expected = "headwater".to_owned();
        let result = verify_claim("aud", audience);
        assert_eq!(result, Err(AuthError::WrongAudience { expected }));
    }
}

#[test]
fn a_token_must_have_an_expiry_in_the_future() {
    assert_eq!(verify_claim("exp", 1_000.5), Ok(()));
    assert_eq!(verify_claim("exp", 1e300), Ok(()));
    assert_eq!(verify_claim("exp", 1_000), Err(Expired));
    assert_eq!(verify_claim("exp", -1e300), Err(Expired));
    for time in [Value::Null, json!("2000")] {
        assert!(matches!(verify_claim("exp", time), Err(Malformed(_))));
    }
}

#[test]
fn the_clock_of_an_issuer_may_be_a_minute_ahead() {
    assert_eq!(verify_claim("nbf", 1_060), Ok(()));
    assert_eq!(verify_claim("nbf", 1_061), Err(NotYetValid));
}

#[test]
fn a_claim_is_found_by_its_name_before_its_path() {
    let payload = with(claims(), "realm", json!({"roles": ["a", 1, "b"], "x": "c"}));
    let payload = with(
        with(payload, "kubernetes.io", json!({"namespace": "e"})),
        "scope",
        "f g",
    );
    let text = sign(1, &header(), &with(payload, "realm.x", "d"));
    let token = Token::parse(text.as_bytes()).unwrap();
    let keys = parse(&[public_key(1)]).unwrap();
    let claims = token.verify(&keys, &EXPECTED, NOW_MS).unwrap();
    let strings = |name| claims.strings(name).collect::<String>();
    let names = ["realm.roles", "realm.x", "realm", "missing.x"];
    assert_eq!(names.map(strings), ["ab", "d", "", ""]);
    assert_eq!(
        ["kubernetes.io.namespace", "scope"].map(strings),
        ["e", "fg"]
    );
}

#[test]
fn an_rsa_key_without_an_algorithm_allows_each() {
    let algorithms =
        |key| Vec::from_iter(parse(&[key]).unwrap().iter().map(|it| it.algorithm.name()));
    assert_eq!(algorithms(rsa_key()), ["RS256", "RS384", "RS512", "PS256"]);
    assert_eq!(algorithms(with(rsa_key(), "alg", "RS512")), ["RS512"]);
}

#[test]
fn malformed_tokens_are_rejected() {
    let valid = sign(1, &header(), &claims());
    let nested = format!("{{\"a\":{}{}}}", "[".repeat(5_000), "]".repeat(5_000));
    for token in [
        String::new(),
        unsigned(&header(), &claims()),
        format!("{valid}.e30"),
        format!("{valid}=="),
        format!("e30.{}.", encode(nested)),
        sign(1, &header(), &json!([])),
    ] {
        assert!(matches!(verify(&token), Err(Malformed(_))), "{token}");
    }
    let large = sign(1, &header(), &with(claims(), "x", "x".repeat(12_000)));
    let bytes = large.len();
    assert_eq!(verify(&large).err(), Some(AuthError::TooLarge { bytes }));
}

#[test]
fn keys_that_cannot_verify_signatures_are_skipped() {
    let unusable = [
        json!({"kty": "oct", "k": "c2VjcmV0"}),
        with(rsa_key(), "use", "enc"),
        with(rsa_key(), "alg", "HS256"),
        with(rsa_key(), "alg", "ES256"),
        with(rsa_key(), "n", "*"),
        with(ec_key(), "crv", "P-521"),
        with(ec_key(), "y", Value::Null),
        with(ec_key(), "kid", "k".repeat(257)),
    ];
    assert!(parse(&unusable).is_err());
    let keys = parse(&[&unusable[..], &[with(rsa_key(), "alg", "PS256")]].concat());
    let algorithms: Vec<_> = keys.unwrap().iter().map(|it| it.algorithm).collect();
    assert_eq!(algorithms, [Algorithm::Ps256]);
}

#[test]
fn the_spelling_of_a_key_set_does_not_change_its_keys() {
    let modulus = URL_SAFE_NO_PAD.decode(RSA_MODULUS).unwrap();
    let padded = format!("{}=", encode([&[0], &modulus[..]].concat()));
    let set = json!({"keys": [public_key(1), with(rsa_key(), "n", padded)]});
    let keys = parse_key_set(format!("\u{feff}{set}").as_bytes()).unwrap();
    assert_eq!(keys, parse(&[rsa_key(), public_key(1)]).unwrap());
}

#[test]
fn a_key_set_has_a_maximum_size() {
    let large = with(rsa_key(), "x5c", "x".repeat(KEY_SET_BYTES_MAX));
    assert_eq!(parse(&[large]), Err("it is larger than 256 KiB"));
}

proptest! {
    #[test]
    fn a_changed_token_is_rejected(token in mutated(sign(1, &header(), &claims()))) {
        prop_assert!(verify(token).is_err());
    }

    #[test]
    fn signed_claims_are_accepted_only_with_the_audience(
        payload in mutated(claims().to_string()),
    ) {
        let signed = format!("{}.{}", encode(header().to_string()), encode(&payload));
        let signature = encode(key_pair(1).sign(signed.as_bytes()));
        if verify(format!("{signed}.{signature}")).is_ok() {
            prop_assert!(String::from_utf8(payload).unwrap().contains("\"headwater\""));
        }
    }

    #[test]
    fn a_changed_key_set_accepts_no_other_signer(
        set in mutated(json!({"keys": [public_key(1), ec_key(), rsa_key()]}).to_string()),
    ) {
        let keys = parse_key_set(&set).unwrap_or_default();
        for algorithm in ["EdDSA", "ES256", "RS256"] {
            let text = sign(3, &json!({"alg": algorithm}), &claims());
            let token = Token::parse(text.as_bytes()).unwrap();
            prop_assert!(token.verify(&keys, &EXPECTED, NOW_MS).is_err());
        }
    }
}
