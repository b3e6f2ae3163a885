//! Client certificates: their CAs, and the name that one stands for.

use std::io;
use std::sync::Arc;

use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::{CertificateError, RootCertStore};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::GeneralName;

use crate::subject::kafka_names;
use crate::{Pem, TlsError, fingerprint, provider};

/// The CAs that vouch for clients.
#[derive(Clone)]
pub struct ClientAuthorities {
    pem: Pem,
    pub(crate) verifier: Arc<dyn ClientCertVerifier>,
    /// A separate verifier for each CA, to find out which one has issued a certificate. Each is
    /// paired with a fingerprint of the CA's name and key, which stays the same if the CA is
    /// renewed.
    single: Vec<(String, Arc<dyn ClientCertVerifier>)>,
    /// The subject of each CA.
    pub subjects: Vec<String>,
    /// Whether one of them has issued another. All that the first has issued is then trusted too.
    pub has_chain: bool,
}

impl ClientAuthorities {
    pub fn new(pem: Pem) -> Result<ClientAuthorities, TlsError> {
        let builder = WebPkiClientVerifier::builder_with_provider(pem.roots()?, provider());
        let verifier = builder.allow_unauthenticated().build();
        let certificates = pem.certificates()?;
        let parsed = certificates
            .iter()
            .filter_map(|it| x509_parser::parse_x509_certificate(it).ok());
        let parsed: Vec<X509Certificate<'_>> = parsed.map(|(_, it)| it).collect();
        let has_parent = |child: &X509Certificate<'_>| {
            child.issuer() != child.subject()
                && parsed.iter().any(|it| it.subject() == child.issuer())
        };
        let mut single = Vec::new();
        for root in &pem.roots()?.roots {
            let roots = Arc::new(RootCertStore {
                roots: vec![root.clone()],
            });
            let verifier = WebPkiClientVerifier::builder_with_provider(roots, provider()).build();
            let id = fingerprint(&[&*root.subject, &*root.subject_public_key_info].concat());
            single.push((id, verifier.map_err(|error| pem.error(error))?));
        }
        Ok(ClientAuthorities {
            single,
            verifier: verifier.map_err(|error| pem.error(error))?,
            subjects: parsed.iter().map(|it| it.subject().to_string()).collect(),
            has_chain: parsed.iter().any(has_parent),
            pem,
        })
    }

    /// Describes a chain that a handshake has verified.
    pub fn identify(&self, chain: &[CertificateDer<'_>]) -> Option<ClientCertificate> {
        let (leaf, intermediates) = chain.split_first()?;
        let issuer = self.single.iter().find(|(_, verifier)| {
            self.single.len() == 1
                || verifier
                    .verify_client_cert(leaf, intermediates, UnixTime::now())
                    .is_ok()
        });
        Some(ClientCertificate {
            authority: issuer.map(|(id, _)| id.clone()).unwrap_or_default(),
            ..ClientCertificate::parse(leaf)
        })
    }

    /// Whether one of the CAs has this fingerprint; see [`ClientCertificate::authority`].
    pub fn contains(&self, authority: &str) -> bool {
        self.single.iter().any(|(id, _)| id == authority)
    }
}

/// If a handshake has failed because of the client's certificate, describes what is wrong with it.
pub fn certificate_rejection(error: &io::Error) -> Option<String> {
    use CertificateError as E;
    let rustls::Error::InvalidCertificate(error) = error.get_ref()?.downcast_ref()? else {
        return None;
    };
    let cause = match error {
        E::Expired | E::ExpiredContext { .. } => "has expired",
        E::NotValidYet | E::NotValidYetContext { .. } => "is not valid yet",
        E::UnknownIssuer | E::BadSignature => "is not signed by a CA in tls.client_ca_file",
        E::InvalidPurpose | E::InvalidPurposeContext { .. } => {
            "lacks the extended key usage clientAuth"
        }
        E::UnsupportedSignatureAlgorithmContext { .. }
        | E::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            "has an unsupported signature algorithm; sign it with SHA-256 or SHA-384"
        }
        // rustls has no error variants for the following cases, so match their text.
        E::Other(other) if other.to_string().contains("UnsupportedCertVersion") => {
            "is not X.509 version 3; issue it with extensions"
        }
        E::Other(other) if other.to_string().contains("CaUsedAsEndEntity") => {
            "is a CA's certificate"
        }
        other => &format!("is invalid: {other}"),
    };
    Some(format!("the client certificate {cause}"))
}

impl PartialEq for ClientAuthorities {
    fn eq(&self, other: &ClientAuthorities) -> bool {
        self.pem == other.pem
    }
}

/// The facts of a verified client certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientCertificate {
    /// The client's name, taken from the first of these that the certificate has: its URI name, its
    /// common name, or its first DNS name. Several URI names give `None`, and several common names
    /// give the whole subject.
    pub name: Option<String>,
    /// The names by which Kafka's ACLs may refer to this client.
    pub subjects: Vec<String>,
    /// The fingerprint of the CA that vouches for the certificate.
    pub authority: String,
    /// Seconds since the Unix epoch.
    pub not_after: i64,
}

impl ClientCertificate {
    pub fn parse(der: &[u8]) -> ClientCertificate {
        let parsed = x509_parser::parse_x509_certificate(der).ok();
        ClientCertificate {
            name: parsed.as_ref().and_then(|(_, it)| name(it)),
            subjects: parsed
                .iter()
                .flat_map(|(_, it)| kafka_names(it.subject()))
                .collect(),
            authority: String::new(),
            not_after: parsed.map_or(0, |(_, it)| it.validity().not_after.timestamp()),
        }
    }
}

fn name(certificate: &X509Certificate<'_>) -> Option<String> {
    let extension = certificate.subject_alternative_name().ok()?;
    let alternatives = extension.iter().flat_map(|it| &it.value.general_names);
    let mut names: Vec<Option<&str>> = alternatives
        .clone()
        .filter_map(|name| match name {
            GeneralName::URI(uri) => Some(Some(*uri)),
            _ => None,
        })
        .collect();
    if names.is_empty() {
        let common_names = certificate.subject().iter_common_name();
        names.extend(common_names.map(|it| it.as_str().ok()));
        if names.len() > 1 {
            return kafka_names(certificate.subject()).into_iter().next();
        }
    }
    match names[..] {
        [Some(name)] => Some(name.to_owned()),
        [] => alternatives.into_iter().find_map(|name| match name {
            GeneralName::DNSName(name) => Some((*name).to_owned()),
            _ => None,
        }),
        _ => None,
    }
}
