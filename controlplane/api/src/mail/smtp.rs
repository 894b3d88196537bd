//! Hands one mail to the operator's SMTP server.

use std::error::Error as _;
use std::net::IpAddr;
use std::time::Duration;

use anyhow::{Context as _, anyhow, ensure};
use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{Mailbox, MultiPart};
use lettre::transport::smtp::extension::ClientId;
use lettre::{AsyncSmtpTransport, AsyncTransport as _, Message, Tokio1Executor};
use tessera_store::MailId;
use tessera_tenancy::encode_hex;
use tessera_tenancy::names::is_invisible;
use url::Url;

use super::refusal::is_about_recipient;
use super::rendered::RenderedMail;
use crate::options::MailOptions;
use crate::public_url::PublicUrl;

/// How long one mail may take, from connecting to the server's last reply.
pub(crate) const SEND_LIMIT: Duration = Duration::from_secs(30);

/// The operator's SMTP server. Its `Debug` shows no password.
pub(crate) struct SmtpServer {
    transport: AsyncSmtpTransport<Tokio1Executor>,
    from: Mailbox,
}

/// Why a mail was not sent.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum SendError {
    /// Another attempt may succeed.
    Temporary(String),
    /// This mail will never be accepted.
    Permanent(String),
}

impl SmtpServer {
    /// Checks the options, and does not connect yet. No error repeats the URL, which may hold a password.
    pub(crate) fn new(
        options: &MailOptions,
        public_url: Option<&PublicUrl>,
    ) -> anyhow::Result<Self> {
        let text = options.smtp_url.expose();
        let url =
            Url::parse(text).context("--smtp-url is no URL such as smtps://USER:PASSWORD@HOST")?;
        let builder = AsyncSmtpTransport::<Tokio1Executor>::from_url(text);
        let mut builder = builder.map_err(|error| anyhow!("--smtp-url cannot be used: {error}"))?;
        ensure!(
            url.password().is_none() || is_private(&url),
            "--smtp-url would send its password without TLS: begin it with smtps://, or add ?tls=required"
        );
        let from = &options.from;
        let from: Mailbox = from.parse().with_context(|| {
            format!("--mail-from is {from:?}, and not an address such as `Tessera <tessera@example.com>`")
        })?;
        // The path of the URL is the name for `EHLO`. Without one, lettre would say `[127.0.0.1]`, which some relays refuse.
        if url.path().len() <= 1 {
            let host = public_url
                .and_then(PublicUrl::domain)
                .filter(|host| host.contains('.'));
            let name = host.unwrap_or_else(|| from.email.domain().to_owned());
            builder = builder.hello_name(ClientId::Domain(name));
        }
        Ok(Self {
            transport: builder.build(),
            from,
        })
    }

    pub(crate) async fn send(&self, id: MailId, mail: RenderedMail) -> Result<(), SendError> {
        let message = self
            .message(id, mail)
            .map_err(|error| SendError::Permanent(error.to_string()))?;
        let error = match tokio::time::timeout(SEND_LIMIT, self.transport.send(message)).await {
            Ok(Ok(_reply)) => return Ok(()),
            Ok(Err(error)) => error,
            Err(_elapsed) => {
                return Err(SendError::Temporary(format!(
                    "no reply within {SEND_LIMIT:?}"
                )));
            }
        };
        let reply = error.source().map(ToString::to_string).unwrap_or_default();
        let sender: &str = self.from.email.as_ref();
        let is_undeliverable = error
            .status()
            .is_some_and(|code| is_about_recipient(u16::from(code), &reply, sender));
        Err(if is_undeliverable {
            SendError::Permanent(error.to_string())
        } else {
            SendError::Temporary(error.to_string())
        })
    }

    fn message(&self, id: MailId, mail: RenderedMail) -> anyhow::Result<Message> {
        // A mail that is sent twice has the same id both times, so that mailboxes can deduplicate it.
        let message_id = format!("<{}@{}>", encode_hex(&id.0), self.from.email.domain());
        // This keeps out-of-office replies away (RFC 3834, 5).
        let automatic = HeaderName::new_from_ascii_str("Auto-Submitted");
        let sender_name = self.from.name.clone().or(mail.sender_name);
        let head = Message::builder()
            .from(Mailbox::new(sender_name, self.from.email.clone()))
            .to(Mailbox::new(None, mail.to.parse()?))
            .subject(mail.subject.replace(is_invisible, " "))
            .message_id(Some(message_id))
            .raw_header(HeaderValue::new(automatic, "auto-generated".to_owned()));
        Ok(match mail.html {
            Some(html) => head.multipart(MultiPart::alternative_plain_html(mail.text, html))?,
            None => head.header(ContentType::TEXT_PLAIN).body(mail.text)?,
        })
    }
}

impl std::fmt::Debug for SmtpServer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SmtpServer")
            .field("from", &self.from)
            .finish_non_exhaustive()
    }
}

/// Whether nobody on the network can read what is sent to this server.
fn is_private(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    url.scheme() == "smtps"
        || url.query() == Some("tls=required")
        || host == "localhost"
        || address.is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use tessera_api_types::Secret;

    use super::*;

    fn server(url: &str, from: &str) -> anyhow::Result<SmtpServer> {
        let options = MailOptions {
            smtp_url: Secret::new(url.to_owned()),
            from: from.to_owned(),
        };
        SmtpServer::new(&options, None)
    }

    #[tokio::test]
    async fn a_password_is_sent_only_in_private_and_never_shown() {
        for (url, is_accepted) in [
            ("smtps://u:hunter2@mail.example.com", true),
            ("smtp://u:hunter2@mail.example.com?tls=required", true),
            ("smtp://u:hunter2@127.0.0.1:2525", true),
            ("smtp://relay.example.com", true),
            ("smtp://u:hunter2@mail.example.com", false),
            ("smtp://u:hunter2@mail.example.com?tls=opportunistic", false),
            ("smtps://u:hunter2@mail.example.com?colour=blue", false),
            ("https://u:hunter2@mail.example.com", false),
            ("smtps://u:hunter2@mail.example.com:port", false),
            ("", false),
        ] {
            let checked = server(url, "Tessera <tessera@example.com>");
            assert_eq!(checked.is_ok(), is_accepted, "{url}");
            assert!(!format!("{checked:?}").contains("hunter2"), "{checked:?}");
        }
        assert!(server("smtp://localhost", "Tessera").is_err());
    }

    #[tokio::test]
    async fn the_text_of_users_adds_no_header_and_no_recipient() {
        let server = server("smtp://localhost", "tessera@example.com").unwrap();
        let mail = |to: &str| RenderedMail {
            to: to.to_owned(),
            subject: "Acme\r\nBcc: eve@example.com".to_owned(),
            text: "Hello".to_owned(),
            html: None,
            sender_name: None,
        };
        let id = MailId([1; 16]);
        let message = server.message(id, mail("ada@example.com")).unwrap();
        assert_eq!(message.envelope().to().len(), 1);
        let text = String::from_utf8(message.formatted()).unwrap();
        assert!(
            text.contains("\r\nSubject: Acme  Bcc: eve@example.com\r\n"),
            "{text}"
        );
        assert!(
            server
                .message(id, mail("ada@example.com, eve@example.com"))
                .is_err()
        );
    }
}
