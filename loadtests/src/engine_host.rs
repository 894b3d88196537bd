//! A process that runs the shard engines of one node or of three. `engine_rounds` starts it, sends it requests and
//! kills it.
//!
//! - `machine`: the replicated state machine. `nodes`: the engines, and the requests to them.
//!
//! When the folders are open, it listens on a local port and prints the port on standard output. It answers a write
//! only after the engine has answered. It ends when its standard input is closed, so it never runs longer than the
//! process that started it. `engine_wire` defines the requests and answers.

mod machine;
mod nodes;

use std::io::{Read as _, Write as _};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::tcp::OwnedWriteHalf;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc, oneshot};

use crate::engine_host::nodes::Nodes;
use crate::engine_wire::{HostResponse, ROWS_PER_ANSWER, Request, put_line, read_line};

/// Largest number of unanswered requests of one connection.
const REQUESTS_IN_FLIGHT_MAX: usize = 256;
/// Largest number of answers of one connection that wait to be written.
const ANSWERS_QUEUED_MAX: usize = 64;

/// Options of the host.
#[derive(Debug, Clone, Args)]
pub(crate) struct HostOptions {
    /// Number of nodes in the process: 1, or 3 that form a cluster
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=3))]
    nodes: u64,
    /// Folder for the data; each node has its own folder in it
    #[arg(long)]
    folder: PathBuf,
}

/// Serves until standard input is closed or the storage of a node fails.
pub(crate) async fn run(options: &HostOptions) -> anyhow::Result<()> {
    // Warnings of the engine help to explain a violation.
    tracing_subscriber::fmt()
        .with_writer(std::io::stderr)
        .with_max_level(tracing_subscriber::filter::LevelFilter::WARN)
        .init();
    tokio::select! {
        _ended = end_of_input() => Ok(()),
        served = open_and_serve(options) => served,
    }
}

/// Signals the end of standard input. Uses its own thread, because the read blocks.
fn end_of_input() -> oneshot::Receiver<()> {
    let (ended, end) = oneshot::channel();
    std::thread::spawn(move || {
        let mut input = std::io::stdin().lock();
        while matches!(input.read(&mut [0; 64]), Ok(1..)) {}
        drop(ended);
    });
    end
}

async fn open_and_serve(options: &HostOptions) -> anyhow::Result<()> {
    let nodes = Arc::new(Nodes::open(&options.folder, options.nodes).await?);
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    writeln!(std::io::stdout(), "{}", listener.local_addr()?.port())?;
    tokio::select! {
        error = nodes.failed() => Err(error),
        error = accept(&listener, &nodes) => Err(error),
    }
}

async fn accept(listener: &TcpListener, nodes: &Arc<Nodes>) -> anyhow::Error {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                // Ignore errors: the connection has ended.
                tokio::spawn(serve(stream, Arc::clone(nodes)));
            }
            Err(error) => return error.into(),
        }
    }
}

async fn serve(stream: TcpStream, nodes: Arc<Nodes>) -> anyhow::Result<()> {
    stream.set_nodelay(true)?;
    let (reader, writer) = stream.into_split();
    let (answers, queued) = mpsc::channel(ANSWERS_QUEUED_MAX);
    tokio::spawn(write_answers(writer, queued));
    let in_flight = Arc::new(Semaphore::new(REQUESTS_IN_FLIGHT_MAX));
    let mut reader = BufReader::new(reader);
    while let Some(request) = read_line(&mut reader).await? {
        let permit = Arc::clone(&in_flight).acquire_owned().await?;
        let (nodes, answers) = (Arc::clone(&nodes), answers.clone());
        tokio::spawn(async move {
            for answer in answer(&nodes, request).await {
                if answers.send(answer).await.is_err() {
                    break;
                }
            }
            drop(permit);
        });
    }
    Ok(())
}

async fn answer(nodes: &Nodes, request: Request) -> Vec<HostResponse> {
    let answer = match request {
        Request::Write { node, id, text } => nodes.write(node, id, &text).await,
        Request::Split { id, if_larger } => nodes.split(id, if_larger).await,
        Request::Replicas => match nodes.replicas().await {
            Ok(replicas) => HostResponse::Replicas(replicas),
            Err(error) => not_ready(&error),
        },
        Request::Rows { node } => match nodes.rows(node).await {
            Ok(rows) => {
                let some = rows.chunks(ROWS_PER_ANSWER);
                let answers = some.map(|rows| HostResponse::Rows(rows.to_vec()));
                return answers
                    .chain(std::iter::once(HostResponse::RowsEnd))
                    .collect();
            }
            Err(error) => not_ready(&error),
        },
        Request::IsOwned { node, id } => HostResponse::IsOwned(nodes.is_owned(node, id)),
    };
    vec![answer]
}

fn not_ready(error: &anyhow::Error) -> HostResponse {
    let why = format!("{error:#}");
    HostResponse::NotReady { why }
}

async fn write_answers(
    mut writer: OwnedWriteHalf,
    mut queued: mpsc::Receiver<HostResponse>,
) -> anyhow::Result<()> {
    let (mut some, mut out) = (Vec::new(), Vec::new());
    while queued.recv_many(&mut some, ANSWERS_QUEUED_MAX).await > 0 {
        for answer in some.drain(..) {
            put_line(&mut out, &answer)?;
        }
        writer.write_all(&out).await?;
        out.clear();
    }
    Ok(())
}
