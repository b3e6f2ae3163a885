//! Reads PEM files.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use crate::TlsError;

/// Several times the size of an operating system's bundle of root certificates.
const FILE_BYTES_MAX: u64 = 4 << 20;

/// Returns the file's text without byte order marks and indentation, which would make the parser
/// skip a section.
pub(crate) fn read_text(path: &Path) -> Result<String, TlsError> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes))
        .map_err(|error| TlsError::file(path, error))?;
    let problem = match bytes.as_slice() {
        [] => "is empty",
        _ if bytes.len() as u64 > FILE_BYTES_MAX => "is larger than 4 MiB",
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => "is UTF-16; save it as UTF-8",
        [0x30, 0x80..=0xff, ..] => "is DER or PKCS#12; convert it to PEM",
        _ => {
            let text = String::from_utf8_lossy(&bytes).replace('\u{feff}', "");
            return Ok(text.lines().flat_map(|line| [line.trim(), "\n"]).collect());
        }
    };
    Err(TlsError::file(path, problem))
}

/// Returns at least one certificate.
pub(crate) fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let text = read_text(path)?;
    let certificates: Vec<_> = CertificateDer::pem_slice_iter(text.as_bytes())
        .collect::<Result<_, _>>()
        .map_err(|_| TlsError::file(path, "has a truncated or malformed PEM section"))?;
    if certificates.is_empty() {
        return Err(TlsError::file(path, "has no BEGIN CERTIFICATE section"));
    }
    Ok(certificates)
}

/// Errors never quote the file, which is secret.
#[cfg(feature = "server")]
pub(crate) fn read_key(path: &Path) -> Result<rustls::pki_types::PrivateKeyDer<'static>, TlsError> {
    let text = read_text(path)?;
    if text.contains("ENCRYPTED PRIVATE KEY") || text.contains("4,ENCRYPTED") {
        let problem = "is encrypted; remove its password with `openssl pkey`";
        return Err(TlsError::file(path, problem));
    }
    rustls::pki_types::PrivateKeyDer::from_pem_slice(text.as_bytes())
        .map_err(|_| TlsError::file(path, "has no intact BEGIN PRIVATE KEY section"))
}
