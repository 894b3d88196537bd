//! An HTTP endpoint on loopback that takes batches.

use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};

use tessera_api_types::{IntegrationBatch, IntegrationMessage};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::dev::TIMEOUT;

pub(super) const POISON: &str = "poison";

pub(super) struct Endpoint {
    pub(super) url: String,
    statuses: Arc<Statuses>,
    accepted: mpsc::UnboundedReceiver<IntegrationMessage>,
}

/// With this status, the endpoint accepts the batch, and closes the connection before the end of its response.
pub(super) const CUT_OFF: u16 = 202;

struct Statuses {
    poison: AtomicU16,
    others: AtomicU16,
}

impl Endpoint {
    pub(super) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let (sender, accepted) = mpsc::unbounded_channel();
        let statuses = Arc::new(Statuses {
            poison: AtomicU16::new(422),
            others: AtomicU16::new(200),
        });
        let shared = Arc::clone(&statuses);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, Arc::clone(&shared), sender.clone()));
            }
        });
        Self {
            url,
            statuses,
            accepted,
        }
    }

    /// Sets the status for batches in which a payload begins with [`POISON`].
    pub(super) fn answer_poison_with(&self, status: u16) {
        self.statuses.poison.store(status, Ordering::SeqCst);
    }

    /// Sets the status for all other batches, also empty ones.
    pub(super) fn answer_others_with(&self, status: u16) {
        self.statuses.others.store(status, Ordering::SeqCst);
    }

    pub(super) async fn next(&mut self) -> IntegrationMessage {
        timeout(TIMEOUT, self.accepted.recv())
            .await
            .unwrap()
            .unwrap()
    }

    pub(super) async fn payloads(&mut self, count: usize) -> Vec<String> {
        let mut payloads = Vec::new();
        while payloads.len() < count {
            payloads.push(self.next().await.payload.unwrap());
        }
        payloads
    }
}

async fn serve(
    stream: TcpStream,
    statuses: Arc<Statuses>,
    accepted: mpsc::UnboundedSender<IntegrationMessage>,
) -> Option<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let batch: IntegrationBatch =
            serde_json::from_slice(&read_body(&mut stream).await?).ok()?;
        let is_poison = |message: &IntegrationMessage| {
            let payload = message.payload.as_deref();
            payload.is_some_and(|text| text.starts_with(POISON))
        };
        let status = match batch.messages.iter().any(is_poison) {
            true => statuses.poison.load(Ordering::SeqCst),
            false => statuses.others.load(Ordering::SeqCst),
        };
        if status == 200 || status == CUT_OFF {
            for message in batch.messages {
                accepted.send(message).ok()?;
            }
        }
        let response = format!("HTTP/1.1 {status} Status\r\ncontent-length: 10\r\n\r\nnot wanted");
        if status == CUT_OFF {
            let head = response.strip_suffix("wanted")?;
            return stream.write_all(head.as_bytes()).await.ok();
        }
        stream.write_all(response.as_bytes()).await.ok()?;
    }
}

async fn read_body(stream: &mut BufReader<TcpStream>) -> Option<Vec<u8>> {
    let mut body = Vec::new();
    loop {
        let line = (&mut *stream).lines().next_line().await.ok()??;
        if line.is_empty() {
            stream.read_exact(&mut body).await.ok()?;
            return Some(body);
        }
        if let Some(length) = line.strip_prefix("content-length: ") {
            body.resize(length.parse().ok()?, 0);
        }
    }
}
