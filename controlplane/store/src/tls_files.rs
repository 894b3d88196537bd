//! The files that `sslrootcert`, `sslcert` and `sslkey` name in the address of the database.
//!
//! sqlx reads them at each connection, so that a renewal needs no restart, but skips in silence what is not strict PEM.
//! It gets such a file in a repaired form, which holds until the next start.

use sqlx::ConnectOptions as _;
use sqlx::postgres::PgConnectOptions;
use sqlx_core::Url;
use sqlx_core::net::tls::CertificateInput;
use tessera_pem::{PemError, certificates, encode_certificates, is_strict};

/// The spellings of each parameter that sqlx accepts.
const AUTHORITIES: &[&str] = &["sslrootcert", "ssl-root-cert", "ssl-ca"];
const CHAIN: &[&str] = &["sslcert", "ssl-cert"];
const KEY: &[&str] = &["sslkey", "ssl-key"];

/// The files as sqlx finds them, which does not give them out. A variable may hold a key itself, so there is no `Debug`.
pub(crate) struct TlsFiles {
    pub(crate) authorities: Option<CertificateInput>,
    pub(crate) chain: Option<CertificateInput>,
    pub(crate) key: Option<CertificateInput>,
}

impl TlsFiles {
    #[expect(
        clippy::disallowed_methods,
        reason = "sqlx reads these variables, and both must use the same files"
    )]
    pub(crate) fn of(url: &Url) -> Self {
        let find = |names: &[&str], variable: &str| {
            let given = url
                .query_pairs()
                .filter(|(name, _)| names.contains(&&**name));
            let given = given.map(|(_, path)| CertificateInput::File(path.into_owned().into()));
            let of_variable = || std::env::var(variable).ok().map(CertificateInput::from);
            given.last().or_else(of_variable)
        };
        Self {
            authorities: find(AUTHORITIES, "PGSSLROOTCERT"),
            chain: find(CHAIN, "PGSSLCERT"),
            key: find(KEY, "PGSSLKEY"),
        }
    }
}

/// The options of an address. Reads the files in it, which blocks.
pub(crate) fn options_of(url: &Url) -> Result<PgConnectOptions, sqlx::Error> {
    let mut options = PgConnectOptions::from_url(url)?;
    for (name, path) in url.query_pairs() {
        let repair = match &*name {
            name if AUTHORITIES.contains(&name) => authorities,
            name if CHAIN.contains(&name) => chain,
            name if KEY.contains(&name) => key,
            _ => continue,
        };
        // sqlx reports a file that cannot be read, if it needs it.
        if let Ok(file) = std::fs::read(&*path) {
            match repair(options.clone(), &file) {
                Ok(repaired) => options = repaired,
                Err(fault) => tracing::warn!("{name} of the database: {path} {fault}"),
            }
        }
    }
    Ok(options)
}

fn authorities(options: PgConnectOptions, file: &[u8]) -> Result<PgConnectOptions, PemError> {
    let found = certificates(file)?;
    if is_strict(file, &found) {
        return Ok(options);
    }
    Ok(options.ssl_root_cert_from_pem(encode_certificates(&found).into_bytes()))
}

fn chain(options: PgConnectOptions, file: &[u8]) -> Result<PgConnectOptions, PemError> {
    let mut found = certificates(file)?;
    let own = tessera_pem::end_entity(&found).cloned();
    found.sort_by_key(|certificate| Some(certificate) != own.as_ref());
    if is_strict(file, &found) {
        return Ok(options);
    }
    Ok(options.ssl_client_cert_from_pem(encode_certificates(&found)))
}

fn key(options: PgConnectOptions, file: &[u8]) -> Result<PgConnectOptions, PemError> {
    let found = tessera_pem::private_key(file)?;
    if tessera_pem::is_strict_key(file) {
        return Ok(options);
    }
    Ok(options.ssl_client_key_from_pem(tessera_pem::encode_private_key(&found)))
}
