//! PLAIN and OAUTHBEARER messages.

use proptest::prelude::*;

use super::mutated;
use crate::AuthError::{Impersonation, Malformed, TooLarge};
use crate::CREDENTIAL_BYTES_MAX;
use crate::sasl::{parse_bearer, parse_plain};

#[test]
fn a_plain_authorization_id_must_be_empty_or_the_user() {
    assert_eq!(parse_plain(b"\0alice\0a b"), Ok(("alice", "a b")));
    assert_eq!(parse_plain(b"alice\0alice\0x"), Ok(("alice", "x")));
    assert_eq!(parse_plain(b"admin\0alice\0x"), Err(Impersonation));
}

#[test]
fn malformed_plain_messages_are_rejected() {
    let long = format!("\0alice\0{}", "x".repeat(CREDENTIAL_BYTES_MAX));
    for message in [b"", &b"alice\0x"[..], b"\0alice\0x\0", b"\0alice\0\xff"] {
        assert!(matches!(parse_plain(message), Err(Malformed(_))));
    }
    let bytes = long.len();
    assert_eq!(parse_plain(long.as_bytes()), Err(TooLarge { bytes }));
}

#[test]
fn a_bearer_message_yields_its_authorization_id_and_its_token() {
    for (message, authorization) in [
        ("n,,\x01auth=Bearer a.b.c\x01\x01", None),
        ("n,a=,\x01auth=bearer  a.b.c\n\x01\x01", None),
        ("n,,\x01auth=Bearer a.b.c\x01traceId=1\x01\x01", None),
        (
            "n,a=sa:shop/a,\x01host=h\x01port=1\x01auth=Bearer a.b.c\x01\x01",
            Some("sa:shop/a"),
        ),
    ] {
        let parsed = parse_bearer(message.as_bytes());
        assert_eq!(parsed, Ok((authorization, "a.b.c")), "{message:?}");
    }
}

#[test]
fn malformed_bearer_messages_are_rejected() {
    for message in [
        "",
        "\x01",
        "n,,\x01\x01",
        "n,,\x01auth=\x01\x01",
        "n,,\x01auth=Basic a\x01\x01",
        "n,alice,\x01auth=Bearer a\x01\x01",
        "p=tls-unique,,\x01auth=Bearer a\x01\x01",
    ] {
        let parsed = parse_bearer(message.as_bytes());
        assert!(matches!(parsed, Err(Malformed(_))), "{message:?}");
    }
}

proptest! {
    #[test]
    fn an_accepted_plain_message_has_one_user(message in mutated("alice\0alice\0secret")) {
        match parse_plain(&message) {
            Ok((user, password)) => {
                let forms = ["", user].map(|id| format!("{id}\0{user}\0{password}").into_bytes());
                prop_assert!(forms.contains(&message));
            }
            Err(error) => prop_assert!(!error.to_string().contains("secret")),
        }
    }

    #[test]
    fn an_accepted_token_is_one_value(
        message in mutated("n,a=alice,\x01auth=Bearer secret\x01port=1\x01\x01"),
    ) {
        match parse_bearer(&message) {
            Ok((_, token)) => prop_assert!(!token.contains('\x01')),
            Err(error) => prop_assert!(!error.to_string().contains("secret")),
        }
    }
}
