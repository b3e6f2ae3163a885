//! SCRAM exchanges and verifiers.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use proptest::prelude::*;

use super::mutated;
use crate::AuthError::{self, Impersonation, Malformed, WrongPassword};
use crate::scram::{Challenge, ClientFirst};
use crate::{Mechanism, SALT_BYTES, ScramClient, Verifier};

// RFC 7677, section 3.
const SALT: &str = "W22ZaJ0SNY7soEsUEjb6gQ==";
const CLIENT_NONCE: &str = "rOprNGfwEbeRWgbNEkqO";
const SERVER_NONCE: &str = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
const CLIENT_FIRST: &str = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
const SERVER_FIRST: &str =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
const CLIENT_FINAL: &str = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,\
    p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
const SERVER_FINAL: &str = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

/// A client that skips PBKDF2.
struct Client {
    mechanism: Mechanism,
    salted_password: &'static [u8],
}

const CLIENT: Client = Client {
    mechanism: Mechanism::Sha256,
    salted_password: b"current",
};

impl Client {
    fn verifier(&self) -> Verifier {
        Verifier::from_salted_password(self.mechanism, self.salted_password, b"salt", 4_096)
    }

    /// Returns a final message with a correct proof for whatever `attributes` contain.
    fn sign(&self, challenge: &Challenge, attributes: &str) -> String {
        let bare = CLIENT_FIRST.trim_start_matches("n,,");
        let signed = format!("{bare},{},{attributes}", challenge.message());
        let key = self.mechanism.hmac(self.salted_password, b"Client Key");
        let stored_key = self.mechanism.hash(&key);
        let signature = self.mechanism.hmac(&stored_key, signed.as_bytes());
        let proof: Vec<u8> = key.iter().zip(signature).map(|(a, b)| a ^ b).collect();
        format!("{attributes},p={}", STANDARD.encode(proof))
    }

    fn final_message(&self, challenge: &Challenge) -> String {
        self.sign(challenge, &format!("c=biws,r={CLIENT_NONCE}{SERVER_NONCE}"))
    }
}

fn challenge(verifier: &Verifier) -> Challenge {
    let first = ClientFirst::parse(CLIENT_FIRST.as_bytes()).unwrap();
    first.challenge(verifier, SERVER_NONCE)
}

fn finish(challenge: &Challenge, message: impl AsRef<[u8]>) -> Result<(), AuthError> {
    let verifier = CLIENT.verifier();
    challenge.finish(message.as_ref(), [&verifier]).map(drop)
}

fn user(message: &str) -> Result<String, AuthError> {
    ClientFirst::parse(message.as_bytes()).map(|it| it.user().to_owned())
}

#[test]
fn the_client_follows_rfc_7677_and_checks_the_signature() {
    let client = ScramClient::new(Mechanism::Sha256, "user", CLIENT_NONCE);
    assert_eq!(client.message(), CLIENT_FIRST);
    let proof = client.prove("pencil", SERVER_FIRST.as_bytes()).unwrap();
    assert_eq!(proof.message(), CLIENT_FINAL);
    assert_eq!(proof.finish(SERVER_FINAL.as_bytes()), Ok(()));
    for wrong in ["", "v=", "e=other-error", &SERVER_FINAL.replace('6', "7")] {
        assert!(proof.finish(wrong.as_bytes()).is_err(), "{wrong}");
    }
}

#[test]
fn the_client_rejects_a_weak_costly_or_replayed_challenge() {
    let client = ScramClient::new(Mechanism::Sha512, "a=,b", CLIENT_NONCE);
    assert_eq!(user(&client.message()).unwrap(), "a=,b");
    for (from, to) in [
        ("i=4096", "i=4095"),
        ("i=4096", "i=16385"),
        (CLIENT_NONCE, "other"),
        (SERVER_NONCE, ""),
        (SALT, "?"),
    ] {
        let challenge = SERVER_FIRST.replace(from, to);
        let proof = client.prove("pencil", challenge.as_bytes());
        assert!(proof.is_err(), "{challenge}");
    }
}

#[test]
fn the_exchange_of_rfc_7677_succeeds() {
    let salt = STANDARD.decode(SALT).unwrap();
    let verifier = Verifier::derive(Mechanism::Sha256, b"pencil", &salt, 4_096);
    let challenge = challenge(&verifier);
    assert_eq!(challenge.user(), "user");
    assert_eq!(challenge.message(), SERVER_FIRST);
    let finished = challenge.finish(CLIENT_FINAL.as_bytes(), [&verifier]);
    assert_eq!(finished, Ok((&verifier, SERVER_FINAL.to_owned())));
}

/// No RFC has a vector for SHA-512. These are the inputs of RFC 7677 under Python's `hashlib`.
#[test]
fn sha_512_agrees_with_another_implementation() {
    let proof = "gMGXRcevScNtxZ6/8lQYpGtnsNAc3mGcmNomv+xnoOMw+3R2xNJdMNnzMlTN\
        8PPC6wdp6dybEmDYXYTxwnYPJQ==";
    let signature = "ZQnYEgWQMFmmsM8aQMF0nDDCy/AgCzkwk8CmMZYcMg0vSVlKDanekLtifDSe\
        VGT4+5ZxXnJq199RVG2rR7N7Zw==";
    let salt = STANDARD.decode(SALT).unwrap();
    let verifier = Verifier::derive(Mechanism::Sha512, b"pencil", &salt, 4_096);
    let message = format!("c=biws,r={CLIENT_NONCE}{SERVER_NONCE},p={proof}");
    let finished = challenge(&verifier).finish(message.as_bytes(), [&verifier]);
    assert_eq!(finished, Ok((&verifier, format!("v={signature}"))));
}

#[test]
fn only_the_nonce_and_the_form_of_old_librdkafka_are_accepted() {
    let challenge = challenge(&CLIENT.verifier());
    let finish = |nonce: &str| {
        let message = CLIENT.sign(&challenge, &format!("c=biws,r={nonce}"));
        finish(&challenge, message)
    };
    let nonce = format!("{CLIENT_NONCE}{SERVER_NONCE}");
    assert_eq!(finish(&nonce), Ok(()));
    assert_eq!(finish(&format!("{CLIENT_NONCE}{nonce}")), Ok(()));
    for wrong in [
        "",
        CLIENT_NONCE,
        SERVER_NONCE,
        &format!("x{nonce}"),
        &format!("{nonce}x"),
        &format!("{CLIENT_NONCE}{CLIENT_NONCE}{nonce}"),
    ] {
        let expected = Malformed("the nonce differs from the server's");
        assert_eq!(finish(wrong), Err(expected), "{wrong}");
    }
}

#[test]
fn a_proof_from_another_exchange_is_rejected() {
    let verifier = CLIENT.verifier();
    let recorded = CLIENT.final_message(&challenge(&verifier));
    let first = ClientFirst::parse(CLIENT_FIRST.as_bytes()).unwrap();
    let second = first.challenge(&verifier, "fresh");
    assert!(matches!(finish(&second, &recorded), Err(Malformed(_))));
    let edited = recorded.replace(SERVER_NONCE, "fresh");
    assert_eq!(finish(&second, edited), Err(WrongPassword));
}

#[test]
fn the_final_message_must_repeat_the_header() {
    let challenge = challenge(&CLIENT.verifier());
    let header = STANDARD.encode("y,,");
    let attributes = format!("c={header},r={CLIENT_NONCE}{SERVER_NONCE}");
    let result = finish(&challenge, CLIENT.sign(&challenge, &attributes));
    assert!(matches!(result, Err(Malformed(_))), "{result:?}");
}

#[test]
fn a_proof_of_another_length_is_rejected() {
    let challenge = challenge(&CLIENT.verifier());
    let message = CLIENT.final_message(&challenge);
    let (attributes, proof) = message.split_once(",p=").unwrap();
    for length in [0, 31, 33, 64] {
        let mut proof = STANDARD.decode(proof).unwrap();
        proof.resize(length, 0);
        let message = format!("{attributes},p={}", STANDARD.encode(proof));
        assert_eq!(finish(&challenge, message), Err(WrongPassword), "{length}");
    }
}

#[test]
fn the_result_names_the_verifier_that_matches() {
    let client = |salted_password| Client {
        salted_password,
        ..CLIENT
    };
    let (current, previous) = (CLIENT.verifier(), client(b"previous").verifier());
    let challenge = challenge(&current);
    let matching = |password| {
        let message = client(password).final_message(&challenge);
        let finished = challenge.finish(message.as_bytes(), [&current, &previous]);
        finished.map(|(verifier, _)| verifier)
    };
    assert_eq!(matching(b"current"), Ok(&current));
    assert_eq!(matching(b"previous"), Ok(&previous));
    assert_eq!(matching(b"other"), Err(WrongPassword));
}

#[test]
fn user_names_are_unescaped_once() {
    assert_eq!(user("n,,n=a=2Cb=3Dc,r=x").unwrap(), "a,b=c");
    assert_eq!(user("n,,n==3D2C,r=x").unwrap(), "=2C");
    assert_eq!(user("y,,n=shop/é,r=x,extension=1").unwrap(), "shop/é");
}

#[test]
fn an_authorization_id_must_be_the_user() {
    assert_eq!(user("n,a=a=2Cb,n=a=2Cb,r=x").unwrap(), "a,b");
    assert_eq!(user("n,a=admin,n=alice,r=x"), Err(Impersonation));
}

#[test]
fn malformed_first_messages_are_rejected() {
    for message in [
        "",
        "n,,",
        "n,,n=,r=x",
        "n,,n=a=b,r=x",
        "n,,n=a,r=",
        "n,,n=a,r=x y",
        "n,,r=x,n=a",
        "n,,m=mandatory,n=a,r=x",
        "n,a,n=a,r=x",
        "p=tls-unique,,n=a,r=x",
        "n,,n=a,r=x,tokenauth=true",
        &format!("n,,n=a,r={}", "x".repeat(2_048)),
    ] {
        assert!(matches!(user(message), Err(Malformed(_))), "{message}");
    }
}

#[test]
fn passwords_are_not_normalised() {
    // SASLprep maps all three to `IX` (RFC 4013, section 3).
    let verifier = Verifier::derive(Mechanism::Sha256, "I\u{ad}X".as_bytes(), b"salt", 4_096);
    assert!(verifier.matches("I\u{ad}X".as_bytes()));
    assert!(!verifier.matches("\u{2168}".as_bytes()));
    assert!(!verifier.matches(b"IX"));
}

#[test]
fn a_verifier_has_the_limits_of_kafka() {
    let is_usable = |change: fn(&mut Verifier)| {
        let mut verifier = CLIENT.verifier();
        change(&mut verifier);
        verifier.find_problem().is_none()
    };
    assert!(is_usable(|it| it.iterations = 4_096));
    assert!(is_usable(|it| it.iterations = 16_384));
    assert!(!is_usable(|it| it.iterations = 4_095));
    assert!(!is_usable(|it| it.iterations = 16_385));
    assert!(!is_usable(|it| it.salt.clear()));
    assert!(!is_usable(|it| it.stored_key.clear()));
    assert!(!is_usable(|it| it.mechanism = Mechanism::Sha512));
}

#[test]
fn a_decoy_has_a_stable_salt_and_matches_no_proof() {
    let salt = |user, secret| Verifier::decoy(Mechanism::Sha256, user, secret).salt;
    assert_eq!(salt("alice", b"one").len(), SALT_BYTES);
    assert_eq!(salt("alice", b"one"), salt("alice", b"one"));
    assert_ne!(salt("alice", b"one"), salt("bob", b"one"));
    assert_ne!(salt("alice", b"one"), salt("alice", b"two"));
    let other_mechanism = Verifier::decoy(Mechanism::Sha512, "alice", b"one");
    assert_ne!(salt("alice", b"one"), other_mechanism.salt);

    let decoy = Verifier::decoy(Mechanism::Sha256, "user", b"one");
    assert!(!decoy.matches(b""));
    let challenge = challenge(&decoy);
    let empty_proof = format!("c=biws,r={CLIENT_NONCE}{SERVER_NONCE},p=");
    for message in [CLIENT.final_message(&challenge), empty_proof] {
        let result = challenge.finish(message.as_bytes(), [&decoy]);
        assert_eq!(result, Err(WrongPassword));
    }
}

#[test]
fn a_printed_verifier_has_no_keys() {
    let printed = format!("{:?}", CLIENT.verifier());
    assert_eq!(printed, "Verifier { mechanism: Sha256, .. }");
}

fn valid_final_message() -> String {
    CLIENT.final_message(&challenge(&CLIENT.verifier()))
}

proptest! {
    #[test]
    fn a_changed_first_message_invalidates_the_proof(message in mutated(CLIENT_FIRST)) {
        if let Ok(first) = ClientFirst::parse(&message) {
            let challenge = first.challenge(&CLIENT.verifier(), SERVER_NONCE);
            prop_assert!(finish(&challenge, valid_final_message()).is_err());
        }
    }

    #[test]
    fn a_changed_final_message_is_rejected(message in mutated(valid_final_message())) {
        prop_assert!(finish(&challenge(&CLIENT.verifier()), message).is_err());
    }
}
