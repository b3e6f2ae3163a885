//! The reasons for which a credential is rejected.

/// A rejected credential. The text is safe to log and to return to the client.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AuthError {
    #[error("the credential is malformed: {0}")]
    Malformed(&'static str),
    #[error(
        "the login has {bytes} bytes, and the limit is {}; use a shorter credential, such as a token with fewer groups",
        crate::CREDENTIAL_BYTES_MAX
    )]
    TooLarge { bytes: usize },
    /// Does not reveal whether the user exists.
    #[error("the user name or the password is wrong")]
    WrongPassword,
    #[error("the authorization id differs from the user name; leave it empty")]
    Impersonation,
    #[error("the token is signed with a key that its issuer has not published")]
    UnknownKey,
    #[error("the token's signature is wrong")]
    WrongSignature,
    #[error("the token's alg is not the algorithm of its key")]
    WrongAlgorithm,
    #[error("the token has no {0} claim; the issuer's settings can name another claim")]
    MissingClaim(String),
    #[error("the token's email address is not verified")]
    UnverifiedEmail,
    #[error("the token is for another audience; request one for {expected}")]
    WrongAudience { expected: String },
    #[error("the token has expired")]
    Expired,
    #[error("the token is not valid yet; check the clocks of the broker and the issuer")]
    NotYetValid,
}
