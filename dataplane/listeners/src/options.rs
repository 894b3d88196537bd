//! What a port is to do.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use ipnet::IpNet;
use tessera_http_server::CertificateFiles;

use crate::listen_on::ListenOn;

/// A port for devices.
#[derive(Debug, Clone)]
pub struct ListenerOptions {
    /// What it speaks, and where it is.
    pub on: ListenOn,
    /// An encrypted port needs at least one. A client gets the first one that is valid for the server name that it asks
    /// for. The first of all is for clients that ask for no name, or for an unknown one.
    pub certificates: Vec<CertificateFiles>,
    /// Further certificates, which may come and go. A client gets one only for a server name that it is valid for.
    pub certificate_directory: Option<PathBuf>,
    /// Is asked for server names that none of the `certificates` names exactly.
    pub issuer: Option<Arc<dyn CertificateIssuer>>,
    /// Whether an encrypted port gives session tickets to clients that seem able to take them.
    pub session_tickets: bool,
    /// Whether an encrypted port asks clients for a certificate.
    pub client_certificates: ClientCertificates,
    /// The proxies in front of this port. Their connections must begin with a header of the PROXY protocol, or be
    /// HTTP requests with the header `X-Forwarded-For`.
    pub proxies: Vec<IpNet>,
    /// Whether a port that serves WebSocket also takes messages in HTTP requests.
    pub http_messages: bool,
    /// A server name in lower case that counts for every device on this port, also for one that sends none.
    pub server_name: Option<String>,
}

impl ListenerOptions {
    /// A port without proxies and client certificates.
    pub const fn new(on: ListenOn, certificates: Vec<CertificateFiles>) -> Self {
        Self {
            on,
            certificates,
            certificate_directory: None,
            issuer: None,
            session_tickets: true,
            client_certificates: ClientCertificates::Off,
            proxies: Vec::new(),
            http_messages: true,
            server_name: None,
        }
    }
}

/// Issues a certificate of the server during a handshake, for names that are not known in advance.
pub trait CertificateIssuer: fmt::Debug + Send + Sync {
    /// A certificate for a name in lower case, and its private key, in PEM form. `None`: it issues none for this name.
    fn issue(&self, server_name: &str) -> Option<String>;
}

/// Whether a port asks clients for a certificate.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum ClientCertificates {
    /// No.
    #[default]
    Off,
    /// Yes, but they may have none. The handshake proves only that the client has the certificate's key. Who issued it
    /// is judged at login, by the tenant's authorities. An `mqtts://` port does not ask clients that offer only HTTP in
    /// ALPN: a browser would ask its user.
    Optional,
    /// Clients without a certificate of these authorities are refused.
    Required {
        /// The certificates of the authorities, in PEM form.
        authorities: PathBuf,
        /// Their revocation lists, in PEM or DER form. A certificate is refused if any list of its issuer names it.
        revocation_lists: Vec<PathBuf>,
    },
}
