//! The operator's own CA, and the steps that replace it.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use headwater_tls::{Authority, CertificateAndKey, Pem, TlsError};
use k8s_openapi::api::core::v1::Secret;

use super::certificates::{Bundle, read_pem};

const DAY: Duration = Duration::from_secs(86_400);
const CERTIFICATE_LIFETIME: Duration = DAY.saturating_mul(365);
/// Remaining lifetime at which a successor is published, so that clients trust it in time.
const PUBLISH_NEXT_AT: Duration = DAY.saturating_mul(3 * 365);
/// Remaining lifetime at which the successor signs, even without the annotation.
const ACTIVATE_NEXT_AT: Duration = DAY.saturating_mul(366);
pub(super) const REPLACE_ANNOTATION: &str = "headwater.dev/replace-ca";
pub(super) const ACTIVATE_ANNOTATION: &str = "headwater.dev/activate-ca";

#[derive(Clone, PartialEq)]
pub(super) struct Ca {
    pub(super) certificate: Pem,
    key: Pem,
}

impl Ca {
    fn generate(now: SystemTime) -> Result<Ca, TlsError> {
        let (certificate, key) = to_pem(&Authority::generate(now)?.1)?;
        Ok(Ca { certificate, key })
    }

    fn read(secret: &Secret, prefix: &str) -> Result<Ca, TlsError> {
        Ok(Ca {
            certificate: read_pem(secret, &format!("{prefix}.crt"))?,
            key: read_pem(secret, &format!("{prefix}.key"))?,
        })
    }

    fn authority(&self) -> Result<Authority, TlsError> {
        Authority::new(&self.certificate, &self.key)
    }

    pub(super) fn fingerprint(&self) -> Option<String> {
        self.certificate.fingerprints().ok()?.into_iter().next()
    }
}

fn to_pem(files: &CertificateAndKey) -> Result<(Pem, Pem), TlsError> {
    Ok((
        Pem::new("certificate", files.certificate.as_bytes())?,
        Pem::new("key", files.key.as_bytes())?,
    ))
}

/// The contents of the CA's Secret.
#[derive(Clone, PartialEq)]
pub(super) struct Authorities {
    pub(super) signing: Ca,
    /// Published to clients and brokers, but not signing yet.
    pub(super) next: Option<Ca>,
}

impl Authorities {
    pub(super) fn generate(now: SystemTime) -> Result<Authorities, TlsError> {
        Ok(Authorities {
            signing: Ca::generate(now)?,
            next: None,
        })
    }

    pub(super) fn read(secret: &Secret) -> Result<Authorities, TlsError> {
        Ok(Authorities {
            signing: Ca::read(secret, "ca")?,
            next: Ca::read(secret, "next").ok(),
        })
    }

    pub(super) fn data(&self) -> [(&'static str, String); 4] {
        let next = |pem: fn(&Ca) -> &Pem| {
            self.next
                .as_ref()
                .map_or("", |it| pem(it).text())
                .to_owned()
        };
        [
            ("ca.crt", self.signing.certificate.text().to_owned()),
            ("ca.key", self.signing.key.text().to_owned()),
            ("next.crt", next(|it| &it.certificate)),
            ("next.key", next(|it| &it.key)),
        ]
    }

    /// Takes the step that the Cluster's annotations or the CA's age call for. An annotation names a
    /// fingerprint, so it has no further effect once it is carried out.
    pub(super) fn advance(
        &self,
        annotations: &BTreeMap<String, String>,
        now: SystemTime,
    ) -> Result<Authorities, TlsError> {
        let remaining = self
            .signing
            .authority()?
            .not_after()
            .duration_since(now)
            .unwrap_or_default();
        let names = |key: &str, ca: &Ca| {
            annotations
                .get(key)
                .is_some_and(|it| Some(it) == ca.fingerprint().as_ref())
        };
        let mut next = self.next.clone();
        if next.is_none()
            && (remaining < PUBLISH_NEXT_AT || names(REPLACE_ANNOTATION, &self.signing))
        {
            next = Some(Ca::generate(now)?);
        }
        let activated =
            next.take_if(|next| remaining < ACTIVATE_NEXT_AT || names(ACTIVATE_ANNOTATION, next));
        Ok(Authorities {
            signing: activated.unwrap_or_else(|| self.signing.clone()),
            next,
        })
    }

    /// Keeps the published certificate while it is this CA's, covers `hosts` and has over half of
    /// its lifetime left.
    pub(super) fn bundle(
        &self,
        published: Option<&Bundle>,
        hosts: &[String],
        now: SystemTime,
    ) -> Result<Bundle, TlsError> {
        let ca = self.signing.certificate.clone();
        let kept = published.map(|it| Bundle {
            ca: ca.clone(),
            ..it.clone()
        });
        let kept = kept.filter(|it| {
            it.verify(hosts).is_ok() && it.is_valid_at(now + CERTIFICATE_LIFETIME / 2)
        });
        let bundle = match kept {
            Some(kept) => kept,
            None => {
                let issued = self
                    .signing
                    .authority()?
                    .issue(hosts, now, CERTIFICATE_LIFETIME)?;
                let (certificate, key) = to_pem(&issued)?;
                Bundle {
                    certificate,
                    key,
                    ca,
                }
            }
        };
        match &self.next {
            Some(next) => bundle.also_trusting(&next.certificate),
            None => Ok(bundle),
        }
    }
}
