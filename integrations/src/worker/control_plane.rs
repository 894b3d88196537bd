//! Sends polls to whichever control plane responds.

use std::net::IpAddr;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use reqwest::{Certificate, Client, StatusCode, Url};
use tessera_api_types::Secret;
use tessera_api_types::worker::{POLL_PATH, PollRequest, PollResponse, RESPONSE_BYTES_MAX};

use crate::options::{Authorities, WorkerOptions};
use crate::status::for_tenant;

/// Short enough to reach a second control plane before this worker counts as gone.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct ControlPlane {
    http: Client,
    /// The first is in use.
    urls: Vec<Url>,
    token: Secret,
}

impl ControlPlane {
    pub(super) fn new(options: &WorkerOptions) -> anyhow::Result<Self> {
        let urls = options
            .control_urls
            .iter()
            .map(|url| poll_url(url).with_context(|| format!("--control-url {url}")));
        let urls: Vec<Url> = urls.collect::<anyhow::Result<_>>()?;
        ensure!(!urls.is_empty(), "--control-url is missing");
        let mut http = Client::builder()
            .no_proxy()
            .http1_only()
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(CONNECT_TIMEOUT)
            .timeout(POLL_TIMEOUT);
        if let Some(authorities) =
            Authorities::read("--control-ca-file", options.control_ca_file.as_deref())?
        {
            http = http.tls_certs_only(
                authorities
                    .der
                    .iter()
                    .flat_map(|der| Certificate::from_der(der)),
            );
        } else if urls.iter().all(|url| url.scheme() == "http") {
            // Nothing is verified, so the system's authorities need not be read.
            http = http.tls_certs_only([]);
        }
        Ok(Self {
            http: http.build()?,
            urls,
            token: options.key.token(),
        })
    }

    /// After a failure, the next poll goes to the next control plane.
    pub(super) async fn poll(&mut self, request: &PollRequest) -> anyhow::Result<PollResponse> {
        let response = self.post(request).await;
        if response.is_err() {
            self.urls.rotate_left(1);
        }
        response
    }

    async fn post(&self, request: &PollRequest) -> anyhow::Result<PollResponse> {
        let url = &self.urls[0];
        let request = self
            .http
            .post(url.clone())
            .bearer_auth(self.token.expose())
            .json(request);
        let mut response = request.send().await?;
        let status = response.status();
        ensure!(
            status != StatusCode::UNAUTHORIZED,
            "{url} does not accept the key: --key-file must match its --integration-key-file"
        );
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await? {
            ensure!(
                body.len() + chunk.len() <= RESPONSE_BYTES_MAX,
                "{url} sent more than {RESPONSE_BYTES_MAX} bytes"
            );
            body.extend_from_slice(&chunk);
        }
        ensure!(
            status.is_success(),
            "{url} responded with {status}: {}",
            for_tenant(&String::from_utf8_lossy(&body))
        );
        // The parser's own text may quote a secret.
        serde_json::from_slice(&body).map_err(|error| {
            anyhow::anyhow!(
                "the response of {url} cannot be read at byte {}",
                error.column()
            )
        })
    }
}

fn poll_url(base: &str) -> anyhow::Result<Url> {
    let url = Url::parse(&format!("{}{POLL_PATH}", base.trim_end_matches('/')));
    let url = url
        .ok()
        .filter(|url| ["http", "https"].contains(&url.scheme()))
        .context("expected https://HOST:PORT")?;
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let is_loopback = host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    ensure!(
        url.scheme() == "https" || is_loopback,
        "a worker fetches tenants' secrets, so a control plane on another machine needs https://"
    );
    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_leave_the_machine_only_over_tls() {
        for url in [
            "https://control.example.com/",
            "http://127.0.0.1:7880",
            "http://[::1]",
            "http://localhost",
        ] {
            assert_eq!(poll_url(url).unwrap().path(), POLL_PATH);
        }
        for url in [
            "http://control.example.com",
            "http://10.0.0.1",
            "localhost:7880",
            "",
        ] {
            assert!(poll_url(url).is_err(), "{url}");
        }
    }
}
