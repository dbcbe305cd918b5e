//! The cryptography behind TLS connections over HTTP, and the authorities that they trust.

use std::sync::LazyLock;

use rustls::pki_types::{CertificateDer, pem::PemObject as _};

/// The variables in which users of Python, curl and AWS name their authorities. The TLS library reads `SSL_CERT_FILE`
/// and `SSL_CERT_DIR` itself.
const BUNDLE_VARIABLES: [&str; 3] = ["REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "AWS_CA_BUNDLE"];

/// What to do about a certificate that is not trusted.
pub const CERTIFICATE_ADVICE: &str = "to trust a private certificate authority, put the path of its certificate into SSL_CERT_FILE or REQUESTS_CA_BUNDLE";

/// Chooses the library `ring`, which lapin uses as well. Must be called before an HTTP client is built; further calls
/// do nothing.
#[expect(deprecated, reason = "ring lacks post-quantum key exchange, but AWS-LC is a large C library to build")]
pub fn use_ring() {
    let _ = rustls::crypto::ring::default_provider().install_default(); // fails if there is a provider already
}

/// The certificates that an HTTP client trusts besides those of the system, in the format DER.
pub fn further_authorities() -> &'static [CertificateDer<'static>] {
    static ALL: LazyLock<Vec<CertificateDer>> = LazyLock::new(|| BUNDLE_VARIABLES.map(read_bundle).concat());
    &ALL
}

/// Reads the certificates in the file that an environment variable names. A wrong file causes only a warning, because
/// the variable may be meant for another program.
fn read_bundle(variable: &str) -> Vec<CertificateDer<'static>> {
    let Some(path) = std::env::var_os(variable).filter(|path| !path.is_empty()) else { return Vec::new() };
    let mut certificates = match CertificateDer::pem_file_iter(&path) {
        Ok(certificates) => Vec::from_iter(certificates.map_while(Result::ok)),
        Err(error) => {
            tracing::warn!("{variable}={} is not used: {error}", path.display());
            return Vec::new();
        }
    };

    // One certificate that the library cannot read would keep a client from being built.
    certificates.retain(|certificate| rustls::RootCertStore::empty().add(certificate.clone()).is_ok());
    if certificates.is_empty() {
        tracing::warn!("{variable}={} is not used: it has no certificate in the format PEM", path.display());
    }
    certificates
}

/// Whether an error was caused by a server's certificate.
pub fn is_about_certificate(error: &(dyn std::error::Error + 'static)) -> bool {
    if let Some(rustls::Error::InvalidCertificate(_)) = error.downcast_ref() {
        return true;
    }

    // The method `source` of an I/O error skips the error that it wraps, so that error is taken with `get_ref`.
    match error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref) {
        Some(wrapped) => is_about_certificate(wrapped),
        None => error.source().is_some_and(is_about_certificate),
    }
}
