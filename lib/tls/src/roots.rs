//! The public CAs, which a client trusts unless it is given a CA.

use std::sync::{Arc, LazyLock};

use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;

/// Mozilla's root certificates, for machines that have none. Our image holds only our programs.
pub const MOZILLA_ROOTS: &[CertificateDer<'static>] = webpki_root_certs::TLS_SERVER_ROOT_CERTS;

pub(crate) static PUBLIC_ROOTS: LazyLock<Arc<RootCertStore>> =
    LazyLock::new(|| Arc::new(or_mozilla(rustls_native_certs::load_native_certs().certs)));

/// Never adds to the system's roots, because an administrator may have removed some on purpose.
fn or_mozilla(system: Vec<CertificateDer<'static>>) -> RootCertStore {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(system);
    if roots.is_empty() {
        roots.add_parsable_certificates(MOZILLA_ROOTS.iter().cloned());
    }
    roots
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_machine_without_roots_trusts_mozillas() {
        let roots = or_mozilla(Vec::new()).roots;
        let subjects = roots.iter().map(|it| String::from_utf8_lossy(&it.subject));
        let subjects: String = subjects.collect();
        // The issuers of Amazon MSK and of Confluent Cloud.
        assert!(subjects.contains("Amazon Root CA 1") && subjects.contains("ISRG Root X1"));
        assert_eq!(or_mozilla(MOZILLA_ROOTS[..1].to_vec()).len(), 1);
    }
}
