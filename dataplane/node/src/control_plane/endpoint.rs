//! Where the control plane is, and which certificate it must show.

use std::error::Error;
use std::io;
use std::path::{Path, PathBuf};

use reqwest::{Certificate, ClientBuilder, Url};
use tessera_pem::PemError;

/// Why the control plane's address cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ControlPlaneError {
    /// It is no URL, or of another kind.
    #[error(
        "`{0}` is no address of a control plane: expected https://HOST:PORT or http://HOST:PORT"
    )]
    Address(String),
    /// The file with the authorities cannot be read.
    #[error("cannot read {}: {source}", path.display())]
    ReadAuthorities {
        /// Which file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// The file has no certificate.
    #[error("{} {}", .0.display(), .1)]
    NoAuthorities(PathBuf, PemError),
}

/// The control plane's address, and the authorities that its certificate is checked against.
#[derive(Debug, Clone)]
pub(crate) struct Endpoint {
    /// Without a slash at its end.
    url: String,
    /// The only authorities that are trusted. None: those of the system.
    authorities: Option<Vec<Certificate>>,
}

impl Endpoint {
    /// Reads the file with the authorities, if one is named.
    pub(crate) fn new(url: &str, ca_file: Option<&Path>) -> Result<Self, ControlPlaneError> {
        let invalid = || ControlPlaneError::Address(url.to_owned());
        let parsed = Url::parse(url).map_err(|_not_a_url| invalid())?;
        let authorities = match parsed.scheme() {
            "https" => ca_file.map(read_authorities).transpose()?,
            // Nothing is verified, so the system's authorities need not be there.
            "http" => Some(Vec::new()),
            _ => return Err(invalid()),
        };
        Ok(Self {
            url: url.trim_end_matches('/').to_owned(),
            authorities,
        })
    }

    /// The URL of a path of its API.
    pub(super) fn at(&self, path: &str) -> String {
        format!("{}{path}", self.url)
    }

    /// For the connections to it.
    pub(super) fn http(&self) -> ClientBuilder {
        // The environment's proxies are for the internet; the control plane is named exactly.
        let builder = reqwest::Client::builder().no_proxy().http1_only();
        match &self.authorities {
            Some(authorities) => builder.tls_certs_only(authorities.clone()),
            None => builder,
        }
    }
}

/// What is wrong with TLS, if that is why a request failed: an operator must solve it.
pub(super) fn tls_problem(error: &reqwest::Error) -> Option<String> {
    let mut cause: Option<&(dyn Error + 'static)> = Some(error);
    while let Some(found) = cause {
        cause = match found.downcast_ref::<io::Error>() {
            Some(error) if error.kind() == io::ErrorKind::InvalidData => {
                return Some(error.to_string());
            }
            // Its `source` is the one of the error that it holds, and passes over that error.
            Some(error) => error.get_ref().map(|inner| inner as &(dyn Error + 'static)),
            None => found.source(),
        };
    }
    None
}

fn read_authorities(path: &Path) -> Result<Vec<Certificate>, ControlPlaneError> {
    let pem = std::fs::read(path).map_err(|source| ControlPlaneError::ReadAuthorities {
        path: path.to_owned(),
        source,
    })?;
    let found = tessera_pem::certificates(&pem);
    let found = found.map_err(|fault| ControlPlaneError::NoAuthorities(path.to_owned(), fault))?;
    // With rustls, this only copies the bytes.
    Ok(found
        .iter()
        .flat_map(|der| Certificate::from_der(der))
        .collect())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;
    use tokio_rustls::TlsAcceptor;
    use tokio_rustls::rustls::ServerConfig;
    use tokio_rustls::rustls::crypto::aws_lc_rs;
    use tokio_rustls::rustls::pki_types::PrivateKeyDer;

    use super::*;

    /// A server that answers each request over TLS with 204. Returns its URL and its certificate.
    async fn start(folder: &Path) -> (String, PathBuf) {
        let ca_file = folder.join("ca.pem");
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        std::fs::write(&ca_file, made.cert.pem()).unwrap();
        let key = PrivateKeyDer::try_from(made.signing_key.serialize_der()).unwrap();
        let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], key)
            .unwrap();
        let acceptor = TlsAcceptor::from(Arc::new(config));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let Ok(mut stream) = acceptor.accept(stream).await else {
                    continue;
                };
                let mut request = [0; 4096];
                assert!(stream.read(&mut request).await.unwrap() > 0);
                let response = b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n";
                stream.write_all(response).await.unwrap();
                stream.shutdown().await.unwrap();
            }
        });
        (format!("https://localhost:{port}/"), ca_file)
    }

    #[tokio::test]
    async fn only_the_authorities_of_the_file_are_trusted() {
        let (folder, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let (url, ca_file) = start(folder.path()).await;
        let (_, other_ca_file) = start(other.path()).await;
        let get = async |ca_file: &Path| {
            let endpoint = Endpoint::new(&url, Some(ca_file)).unwrap();
            let http = endpoint.http().build().unwrap();
            http.get(endpoint.at("/readyz")).send().await
        };
        assert_eq!(get(&ca_file).await.unwrap().status(), 204);
        let problem = tls_problem(&get(&other_ca_file).await.unwrap_err()).unwrap();
        assert!(problem.contains("certificate"), "{problem}");
    }

    #[test]
    fn errors_say_what_was_expected() {
        let error = |url, file: Option<&Path>| Endpoint::new(url, file).unwrap_err().to_string();
        for url in ["", "control:7880", "ftp://control"] {
            let text = error(url, None);
            assert!(text.contains("expected https://HOST:PORT"), "{text}");
        }
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("ca.pem");
        let text = error("https://control", Some(&file));
        assert!(text.starts_with("cannot read "), "{text}");
        std::fs::write(&file, "no certificate").unwrap();
        let text = error("https://control", Some(&file));
        assert!(
            text.ends_with("ca.pem has no certificate in PEM form"),
            "{text}"
        );
    }
}
