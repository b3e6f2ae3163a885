//! Trusted issuers of tokens.

use headwater_auth::PublicKey;

use super::Owner;
use super::error::{SecurityError, invalid};
use crate::limits::{
    ISSUER_AUDIENCES_MAX, ISSUER_CA_BYTES_MAX, ISSUER_KEYS_MAX, ISSUER_KEYS_REFRESH_MS,
    SECURITY_TEXT_BYTES_MAX,
};
use crate::names::is_namespace;

numbered! {
    /// The source of an issuer's keys.
    IssuerKind {
        /// Brokers fetch the keys.
        Oidc = 1 "oidc",
        /// An administrator supplies the keys.
        Static = 2 "static",
        /// The operator supplies the keys, and the subjects are ServiceAccounts.
        Kubernetes = 3 "kubernetes",
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issuer {
    pub name: String,
    pub kind: IssuerKind,
    /// The `iss` claim.
    pub url: String,
    pub audience: String,
    /// Empty if tokens have no groups.
    pub groups_claim: String,
    pub claims: Box<ClaimMapping>,
    /// PEM certificates to trust when fetching the keys. If it is empty, the usual roots are.
    pub ca: String,
    pub keys: Vec<PublicKey>,
    /// Lags by up to [`ISSUER_KEYS_REFRESH_MS`], so that unchanged keys rarely change the metadata.
    pub keys_time_ms: i64,
    pub owner: Owner,
}

/// The settings for an issuer whose tokens do not have the usual claims: the name in `sub`, and one
/// expected audience in `aud`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClaimMapping {
    /// Accepted besides [`Issuer::audience`].
    pub extra_audiences: Vec<String>,
    /// The claim that holds the audience. Empty means `aud`.
    pub audience_claim: String,
    /// The claim that holds the caller's name. Empty means `sub`.
    pub name_claim: String,
}

impl Issuer {
    pub fn audiences(&self) -> impl Iterator<Item = &str> {
        let extra = self.claims.extra_audiences.iter();
        std::iter::once(&self.audience)
            .chain(extra)
            .map(String::as_str)
    }

    /// Returns the claims that hold the audience and the name.
    pub fn claim_names(&self) -> [&str; 2] {
        [
            (&self.claims.audience_claim, "aud"),
            (&self.claims.name_claim, "sub"),
        ]
        .map(|(chosen, default)| if chosen.is_empty() { default } else { chosen })
    }

    /// Whether the keys should be confirmed again.
    pub fn is_refresh_due(&self, now_ms: i64) -> bool {
        // A time in the future comes from a wrong clock, and must not postpone the refresh.
        let distance_ms = now_ms.saturating_sub(self.keys_time_ms).saturating_abs();
        self.keys.is_empty() || distance_ms >= ISSUER_KEYS_REFRESH_MS
    }

    pub(super) fn set_keys(
        &mut self,
        keys: &[PublicKey],
        now_ms: i64,
    ) -> Result<(), SecurityError> {
        if !(1..=ISSUER_KEYS_MAX).contains(&keys.len()) {
            let allowed = format!("specify 1 to {ISSUER_KEYS_MAX} keys");
            return Err(invalid(
                "issuer.key_set",
                &format!("{} keys", keys.len()),
                allowed,
            ));
        }
        if self.keys != keys || self.is_refresh_due(now_ms) {
            (self.keys, self.keys_time_ms) = (keys.to_vec(), now_ms);
        }
        Ok(())
    }

    /// Whether keys may be fetched from a URL: with TLS, or from this machine.
    pub fn is_safe_url(url: &str) -> bool {
        let is_loopback = |rest: &str| {
            let authority = rest.split('/').next().unwrap_or_default();
            let (host, port) = authority.rsplit_once(':').unwrap_or((authority, "80"));
            ["localhost", "127.0.0.1", "[::1]"].contains(&host) && port.parse::<u16>().is_ok()
        };
        url.starts_with("https://") || url.strip_prefix("http://").is_some_and(is_loopback)
    }

    pub(super) fn validate(&self) -> Result<(), SecurityError> {
        let texts = [
            ("issuer.url", &self.url, 1),
            ("issuer.audience", &self.audience, 1),
            ("issuer.groups_claim", &self.groups_claim, 0),
            ("issuer.audience_claim", &self.claims.audience_claim, 0),
            ("issuer.name_claim", &self.claims.name_claim, 0),
        ];
        let extra = self.claims.extra_audiences.iter();
        for (field, text, min) in texts
            .into_iter()
            .chain(extra.map(|it| ("issuer.extra_audiences", it, 1)))
        {
            let max = SECURITY_TEXT_BYTES_MAX;
            if !(min..=max).contains(&text.len()) || text.contains(char::is_control) {
                return Err(invalid(
                    field,
                    text,
                    format!("use {min} to {max} printable bytes"),
                ));
            }
        }
        if !is_namespace(&self.name) {
            Err(invalid("issuer.name", &self.name, "use a DNS label"))
        } else if self.kind == IssuerKind::Oidc && !Issuer::is_safe_url(&self.url) {
            Err(invalid(
                "issuer.url",
                &self.url,
                "use https, or supply the keys",
            ))
        } else if self.audiences().count() > ISSUER_AUDIENCES_MAX {
            let given = format!("{} audiences", self.audiences().count());
            Err(invalid(
                "issuer.extra_audiences",
                &given,
                format!("use at most {ISSUER_AUDIENCES_MAX} in all"),
            ))
        } else if self.ca.len() > ISSUER_CA_BYTES_MAX {
            let allowed = format!("use at most {ISSUER_CA_BYTES_MAX} bytes");
            Err(invalid(
                "issuer.ca",
                &format!("{} bytes", self.ca.len()),
                allowed,
            ))
        } else {
            Ok(())
        }
    }
}
