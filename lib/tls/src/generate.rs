//! Generates a private CA and certificates, with the default key type of rcgen.

use std::path::Path;
use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, PublicKeyData as _,
};
use rustls::pki_types::ServerName;
use time::OffsetDateTime;

use crate::{Pem, TlsError};

const AUTHORITY_LIFETIME: Duration = Duration::from_secs(3_650 * 86_400);
const LIFETIME_MIN: Duration = Duration::from_secs(60);
/// Certificates are backdated by this much, for clients whose clocks are behind.
const CLOCK_SKEW: Duration = Duration::from_secs(3_600);

/// The text of two PEM files.
pub struct CertificateAndKey {
    pub certificate: String,
    pub key: String,
}

/// A CA that signs certificates.
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    not_after: OffsetDateTime,
}

impl Authority {
    /// Generates a CA that is valid for ten years, and returns it with its files.
    pub fn generate(now: SystemTime) -> Result<(Authority, CertificateAndKey), TlsError> {
        let key = KeyPair::generate().map_err(failed)?;
        let mut params = CertificateParams::default();
        // Some clients cannot tell two CAs of the same name apart while one replaces the other.
        let id = params.key_identifier(&key);
        let id: String = id.iter().take(4).map(|it| format!("{it:02x}")).collect();
        params.distinguished_name = common_name(&format!("Headwater CA {id}"));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        params.not_before = (now - CLOCK_SKEW).into();
        params.not_after = (now + AUTHORITY_LIFETIME).into();
        let files = CertificateAndKey {
            certificate: params.self_signed(&key).map_err(failed)?.pem(),
            key: key.serialize_pem(),
        };
        let authority = Authority {
            not_after: params.not_after,
            issuer: Issuer::new(params, key),
        };
        Ok((authority, files))
    }

    /// Reads an existing CA. Blocking.
    pub fn read(cert_file: &Path, key_file: &Path) -> Result<Authority, TlsError> {
        Authority::new(&Pem::read(cert_file)?, &Pem::read(key_file)?)
    }

    pub fn new(cert_pem: &Pem, key_pem: &Pem) -> Result<Authority, TlsError> {
        let certificate = cert_pem.certificates()?.swap_remove(0);
        let key = KeyPair::try_from(&key_pem.key()?)
            .map_err(|_| key_pem.error("is not a supported PKCS#8 key"))?;
        let (_, parsed) = x509_parser::parse_x509_certificate(&certificate)
            .ok()
            .filter(|(_, parsed)| parsed.is_ca())
            .ok_or_else(|| cert_pem.error("does not start with a CA certificate"))?;
        if *parsed.public_key().subject_public_key.data != *key.der_bytes() {
            return Err(key_pem.key_mismatch(cert_pem));
        }
        Ok(Authority {
            not_after: parsed.validity().not_after.to_datetime(),
            issuer: Issuer::from_ca_cert_der(&certificate, key).map_err(failed)?,
        })
    }

    pub fn not_after(&self) -> SystemTime {
        self.not_after.into()
    }

    /// Issues a certificate for DNS names, which may start with `*.`, and IP addresses.
    pub fn issue(
        &self,
        hosts: &[String],
        now: SystemTime,
        lifetime: Duration,
    ) -> Result<CertificateAndKey, TlsError> {
        let is_invalid =
            |host: &&String| ServerName::try_from(host.strip_prefix("*.").unwrap_or(host)).is_err();
        if let Some(host) = hosts.iter().find(is_invalid) {
            return Err(failed(format!(
                "`{host}` is neither a DNS name nor an IP address; leave out scheme and port"
            )));
        }
        let mut params = CertificateParams::new(hosts).map_err(failed)?;
        params.distinguished_name = common_name("Headwater broker");
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        self.sign(params, now, lifetime)
    }

    /// Issues a client certificate with a common name.
    pub fn issue_client(
        &self,
        name: &str,
        now: SystemTime,
        lifetime: Duration,
    ) -> Result<CertificateAndKey, TlsError> {
        let mut params = CertificateParams::default();
        params.distinguished_name = common_name(name);
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        self.sign(params, now, lifetime)
    }

    fn sign(
        &self,
        mut params: CertificateParams,
        now: SystemTime,
        lifetime: Duration,
    ) -> Result<CertificateAndKey, TlsError> {
        if lifetime < LIFETIME_MIN {
            return Err(failed("its lifetime must be at least a minute"));
        }
        let not_after = now.checked_add(lifetime);
        let Some(not_after) = not_after.filter(|it| *it <= SystemTime::from(self.not_after)) else {
            return Err(failed(format!(
                "it would outlive its CA, which expires on {}; shorten it or replace the CA",
                self.not_after.date()
            )));
        };
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        params.not_before = (now - CLOCK_SKEW).into();
        params.not_after = not_after.into();
        let key = KeyPair::generate().map_err(failed)?;
        Ok(CertificateAndKey {
            certificate: params.signed_by(&key, &self.issuer).map_err(failed)?.pem(),
            key: key.serialize_pem(),
        })
    }
}

fn common_name(name: &str) -> DistinguishedName {
    let mut distinguished = DistinguishedName::new();
    distinguished.push(DnType::CommonName, name);
    distinguished
}

fn failed(error: impl ToString) -> TlsError {
    TlsError::Generate(error.to_string())
}
