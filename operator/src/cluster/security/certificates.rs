//! Pure decision of the certificate and the CAs that the brokers mount. A new CA is trusted by all
//! brokers before any presents its certificate, and the old one stays until none presents its own.

use std::time::{SystemTime, UNIX_EPOCH};

use headwater_crds::Cluster;
use headwater_proto::internal::v1::GetBrokerResponse;
use headwater_tls::{Connector, Pem, ServerCertificate, TlsError};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;

use super::authority::Authorities;
use crate::secrets;

const PEM_BEGIN: &str = "-----BEGIN CERTIFICATE-----\n";
const PEM_END: &str = "-----END CERTIFICATE-----\n";

/// The observed Secrets of the operator.
#[derive(Default)]
pub(in crate::cluster) struct Certificates {
    /// The bundle that the brokers mount. `None` if it is missing or damaged.
    pub(super) published: Option<Bundle>,
    pub(in crate::cluster) authority_secret: Option<Secret>,
    /// PEM certificates from `spec.external.tlsSecret`.
    pub(in crate::cluster) external_ca: Option<String>,
}

impl Certificates {
    /// Returns the PEM certificates that clients and the operator trust.
    pub(in crate::cluster) fn ca(&self) -> Option<&str> {
        self.published.as_ref().map(|it| it.ca.text())
    }

    /// Returns the fingerprints of [`Certificates::ca`].
    pub(in crate::cluster) fn published_cas(&self) -> Option<Vec<String>> {
        self.published.as_ref()?.ca.fingerprints().ok()
    }

    /// Returns the fingerprints of the operator's CA and of its successor.
    pub(in crate::cluster) fn ca_fingerprints(&self) -> (Option<String>, Option<String>) {
        match self.authority_secret.as_ref().map(Authorities::read) {
            Some(Ok(it)) => (
                it.signing.fingerprint(),
                it.next.and_then(|next| next.fingerprint()),
            ),
            _ => (None, None),
        }
    }
}

/// A Secret in cert-manager's form.
#[derive(Clone)]
pub(super) struct Bundle {
    pub(super) certificate: Pem,
    pub(super) key: Pem,
    pub(super) ca: Pem,
}

pub(super) fn read_pem(secret: &Secret, key: &str) -> Result<Pem, TlsError> {
    let origin = format!("key {key} of Secret {}", secret.name_any());
    Pem::new(origin, secrets::bytes(secret, key).unwrap_or_default())
}

/// Returns only the certificates in `pem`, without anything else, such as a private key.
pub(super) fn only_certificates(pem: &Pem) -> String {
    let blocks = pem.text().split_inclusive(PEM_END);
    blocks
        .filter_map(|block| block.get(block.rfind(PEM_BEGIN)?..))
        .collect()
}

impl Bundle {
    pub(super) fn read(secret: &Secret) -> Result<Bundle, TlsError> {
        let bundle = Bundle {
            certificate: read_pem(secret, "tls.crt")?,
            key: read_pem(secret, "tls.key")?,
            ca: read_pem(secret, "ca.crt")?,
        };
        bundle
            .server()
            .and(bundle.ca.fingerprints())
            .map(|_| bundle)
    }

    pub(super) fn data(&self) -> [(&'static str, String); 3] {
        let keys = [
            ("tls.crt", &self.certificate),
            ("tls.key", &self.key),
            ("ca.crt", &self.ca),
        ];
        keys.map(|(key, pem)| (key, pem.text().to_owned()))
    }

    fn server(&self) -> Result<ServerCertificate, TlsError> {
        ServerCertificate::new(&self.certificate, &self.key)
    }

    /// Checks that a client with the bundle's CAs accepts its certificate for each host.
    pub(super) fn verify(&self, hosts: &[String]) -> Result<(), TlsError> {
        let (connector, server) = (Connector::from_pem(Some(&self.ca), None)?, self.server()?);
        let verify = |host: &String| {
            connector.verify(&server, &format!("{}:0", host.replace('*', "any-pod")))
        };
        hosts.iter().try_for_each(verify)
    }

    pub(super) fn is_valid_at(&self, time: SystemTime) -> bool {
        let seconds = time
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .as_secs() as i64;
        self.server().is_ok_and(|it| it.validity.contains(&seconds))
    }

    /// Adds the CAs that the bundle lacks.
    pub(super) fn also_trusting(self, others: &Pem) -> Result<Bundle, TlsError> {
        let mut text = self.ca.text().to_owned();
        for certificate in others.text().split_inclusive(PEM_END) {
            if !text.contains(certificate) {
                text += certificate;
            }
        }
        Ok(Bundle {
            ca: Pem::new("ca.crt", text.as_bytes())?,
            ..self
        })
    }
}

/// Returns the names that a certificate must cover.
pub(super) fn required_hosts(cluster: &Cluster) -> Vec<String> {
    let (name, namespace) = (cluster.name_any(), cluster.namespace().unwrap_or_default());
    let external = cluster
        .spec
        .external
        .as_ref()
        .filter(|it| it.tls_secret.is_none());
    let external = external
        .and_then(|it| it.host_and_port())
        .map(|(host, _)| host.to_owned());
    let services = [
        format!("{name}.{namespace}.svc"),
        format!("*.{name}-brokers.{namespace}.svc"),
    ];
    services.into_iter().chain(external).collect()
}

/// Returns the names in a certificate of the operator's CA.
pub(super) fn issued_hosts(cluster: &Cluster) -> Vec<String> {
    let (name, namespace) = (cluster.name_any(), cluster.namespace().unwrap_or_default());
    let mut hosts = required_hosts(cluster);
    hosts.extend([
        format!("{name}.{namespace}.svc.cluster.local"),
        format!("*.{name}-brokers.{namespace}.svc.cluster.local"),
        format!("{name}.{namespace}"),
        name,
        "localhost".to_owned(),
        "127.0.0.1".to_owned(),
    ]);
    hosts
}

/// Returns the next bundle on the way to `desired`. `brokers` has an entry for each running pod with
/// a certificate, which is `None` if it does not respond.
pub(super) fn next_bundle(
    published: Option<&Bundle>,
    desired: Bundle,
    brokers: &[Option<&GetBrokerResponse>],
    now: SystemTime,
) -> Result<Bundle, TlsError> {
    // Brokers with an expired certificate cannot be asked, and cannot reach each other anyway.
    let Some(published) = published.filter(|it| it.is_valid_at(now)) else {
        return Ok(desired);
    };
    let all =
        |check: &dyn Fn(&GetBrokerResponse) -> bool| brokers.iter().all(|it| it.is_some_and(check));
    let (cas, certificate) = (desired.ca.fingerprints()?, desired.server()?.fingerprint());
    if published.certificate.text() == desired.certificate.text()
        && all(&|it| it.certificate_fingerprint == certificate)
    {
        Ok(desired)
    } else if all(&|it| cas.iter().all(|ca| it.ca_fingerprints.contains(ca))) {
        desired.also_trusting(&published.ca)
    } else {
        published.clone().also_trusting(&desired.ca)
    }
}
