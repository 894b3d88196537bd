//! The accept loop of HTTP ports, and certificates that are read again when their files change.
//!
//! The REST API and the operator's port of a node use the loop. The REST API and the ports for devices use the
//! certificates.
//!
//! # Contents
//! - [`HttpPort`]: accepts connections, and serves a router on each. [`Peer`]: where a request comes from.
//!   [`ProxyHeader`]: what a load balancer says of its client, also on the ports for devices.
//! - [`WatchedFiles`]: a value that is made from files, and made again when they change. [`FileError`]: why it cannot be.
//! - [`WatchedCertificate`]: such a value for a server's certificate and its key.
//! - [`HttpsCertificate`]: the TLS settings of an HTTPS port, with a certificate that is kept up to date.
//!
//! # Invariants
//! - The connections of a port are bounded in number. A TLS handshake is bounded in time, and the head of a request in
//!   time and size.
//! - Files that cannot be used never replace a value that works.
//!
//! # Decisions
//! - Files are compared by their contents, not by their times of change: a renewal may swap a link, or keep the time.
//! - The ports for devices and for other nodes have accept loops of their own: they do not speak HTTP first.

#![warn(missing_docs)]

mod certificate;
mod files;
mod https;
mod port;
mod proxy;

pub use certificate::{CertificateFiles, WatchedCertificate};
pub use files::{FileError, READ_AGAIN_EVERY, WatchedFiles};
pub use https::HttpsCertificate;
pub use port::{HttpPort, LogMessages, Peer};
pub use proxy::{ProxyError, ProxyHeader};
