//! Client certificates: their CAs, and the name that one stands for.

use std::sync::Arc;

use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::GeneralName;

use crate::{Pem, TlsError, provider};

/// The CAs that vouch for clients.
#[derive(Clone)]
pub struct ClientAuthorities {
    pem: Pem,
    pub(crate) verifier: Arc<dyn ClientCertVerifier>,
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
        Ok(ClientAuthorities {
            verifier: verifier.map_err(|error| pem.error(error))?,
            subjects: parsed.iter().map(|it| it.subject().to_string()).collect(),
            has_chain: parsed.iter().any(has_parent),
            pem,
        })
    }
}

impl PartialEq for ClientAuthorities {
    fn eq(&self, other: &ClientAuthorities) -> bool {
        self.pem == other.pem
    }
}

/// The facts of a verified client certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientCertificate {
    /// Its only URI name, or else its only common name. `None` if that is ambiguous.
    pub name: Option<String>,
    /// Seconds since the Unix epoch.
    pub not_after: i64,
}

impl ClientCertificate {
    pub fn parse(der: &[u8]) -> ClientCertificate {
        let parsed = x509_parser::parse_x509_certificate(der).ok();
        ClientCertificate {
            name: parsed.as_ref().and_then(|(_, it)| name(it)),
            not_after: parsed.map_or(0, |(_, it)| it.validity().not_after.timestamp()),
        }
    }
}

fn name(certificate: &X509Certificate<'_>) -> Option<String> {
    let extension = certificate.subject_alternative_name().ok()?;
    let alternatives = extension.iter().flat_map(|it| &it.value.general_names);
    let mut names: Vec<Option<&str>> = alternatives
        .filter_map(|name| match name {
            GeneralName::URI(uri) => Some(Some(*uri)),
            _ => None,
        })
        .collect();
    if names.is_empty() {
        let common_names = certificate.subject().iter_common_name();
        names.extend(common_names.map(|it| it.as_str().ok()));
    }
    match names[..] {
        [Some(name)] => Some(name.to_owned()),
        _ => None,
    }
}
