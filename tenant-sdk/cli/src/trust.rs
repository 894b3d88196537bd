//! Which certificates a command trusts, and when a secret would cross a network in plain text.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, anyhow};

use crate::output::note;
use tessera_api_types::context::Context;

/// The option that names the trusted authorities.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct TrustArgs {
    /// CA certificates to trust (PEM). Default: the system's, and for a local server that of the context file.
    #[arg(long, global = true, value_name = "FILE", env = "TESSERA_CA_FILE")]
    ca_file: Option<PathBuf>,
}

impl TrustArgs {
    /// Whether the authority may be in the context file.
    pub(crate) fn needs_context(&self, host: &str) -> bool {
        self.ca_file.is_none() && is_name_of_dev(host)
    }

    /// The only authorities to trust for `host`, in PEM form. `None`: those of the system.
    pub(crate) fn authorities(
        &self,
        host: &str,
        context: Option<&Context>,
    ) -> anyhow::Result<Option<Vec<u8>>> {
        let of_context = || Some(&context?.other_ports.as_ref()?.ca_file);
        let path = match &self.ca_file {
            Some(path) => path,
            None => match of_context() {
                Some(path) if is_name_of_dev(host) => path,
                Some(_) | None => return Ok(None),
            },
        };
        let pem = std::fs::read(path).with_context(|| format!("reading {}", path.display()))?;
        Ok(Some(pem))
    }
}

/// The certificates of a file, as a text for the REST API. A private key beside them stays on this machine.
pub(crate) fn certificates_in(path: &Path) -> anyhow::Result<String> {
    let name = path.display();
    let file = std::fs::read(path).with_context(|| format!("reading the certificate {name}"))?;
    let found = tessera_pem::certificates(&file).map_err(|fault| anyhow!("{name} {fault}"))?;
    Ok(tessera_pem::encode_certificates(&found))
}

/// Warns if others on the network can read the secrets of a command.
pub(crate) fn warn_of_plain_text(host: &str, secret: &str, instead: &str) {
    if !is_this_machine(host) {
        note(&format!(
            "warning: {secret} is sent to {host} in plain text; use {instead} if the server has it"
        ));
    }
}

/// The host in a URL.
pub(crate) fn host_of(url: &str) -> &str {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let authority = rest.split('/').next().unwrap_or_default();
    match authority.strip_prefix('[') {
        Some(address) => address.split(']').next().unwrap_or_default(),
        None => authority.split(':').next().unwrap_or_default(),
    }
}

/// Whether `tessera dev` has a certificate for the host.
fn is_name_of_dev(host: &str) -> bool {
    is_this_machine(host) || host.ends_with(".localhost")
}

pub(crate) fn is_this_machine(host: &str) -> bool {
    let address = host.parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_certificates_of_a_file_are_sent() {
        let made = rcgen::generate_simple_self_signed(["sensor".to_owned()]).unwrap();
        let file = tempfile::NamedTempFile::new().unwrap();
        let key = made.signing_key.serialize_pem();
        std::fs::write(&file, format!("\u{feff}{}{}", key.trim(), made.cert.pem())).unwrap();
        assert_eq!(certificates_in(file.path()).unwrap(), made.cert.pem());
        std::fs::write(&file, key).unwrap();
        let error = certificates_in(file.path()).unwrap_err().to_string();
        assert!(
            error.ends_with("has no certificate in PEM form, but `PRIVATE KEY`"),
            "{error}"
        );
    }

    #[test]
    fn the_authority_of_the_context_is_trusted_for_this_machine_only() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str| {
            let path = folder.path().join(name);
            std::fs::write(&path, name).unwrap();
            path
        };
        let mut context = tessera_api_types::context::example();
        context.other_ports.as_mut().unwrap().ca_file = file("dev.pem");
        let trusted = |ca_file: Option<PathBuf>, url| {
            let trust = TrustArgs { ca_file };
            trust.authorities(host_of(url), Some(&context)).unwrap()
        };
        for url in [
            "https://localhost:7443/v1",
            "https://127.0.0.1",
            "mqtts://demo.localhost:8883",
            "wss://[::1]:8084/mqtt",
        ] {
            assert_eq!(trusted(None, url).unwrap(), b"dev.pem", "{url}");
        }
        let elsewhere = "https://api.example.com";
        assert_eq!(trusted(None, elsewhere), None);
        assert_eq!(
            trusted(Some(file("own.pem")), elsewhere).unwrap(),
            b"own.pem"
        );
    }
}
