//! A web service on loopback.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;

/// Requests that wait to be read by the test.
const REQUESTS_MAX: usize = 64;

/// A request that the service received: its headers, with names in lower case, and its body.
pub(crate) type ReceivedRequest = (HashMap<String, String>, String);

/// Answers each question with what `answer` makes of its body: a status and a text.
pub(crate) async fn start(
    answer: impl Fn(&str) -> (u16, String) + Send + 'static,
) -> (SocketAddr, mpsc::Receiver<ReceivedRequest>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (sender, requests) = mpsc::channel(REQUESTS_MAX);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let mut stream = BufReader::new(stream);
            let request = read(&mut stream).await.unwrap();
            let (status, body) = answer(&request.1);
            sender.send(request).await.unwrap();
            let length = body.len();
            let head = format!(
                "HTTP/1.1 {status} -\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n"
            );
            stream.write_all((head + &body).as_bytes()).await.unwrap();
            stream.shutdown().await.unwrap();
        }
    });
    (address, requests)
}

async fn read(stream: &mut BufReader<TcpStream>) -> io::Result<ReceivedRequest> {
    let mut headers = HashMap::new();
    let mut line = String::new();
    while stream.read_line(&mut line).await? > 2 {
        if let Some((name, value)) = line.trim_end().split_once(": ") {
            headers.insert(name.to_ascii_lowercase(), value.to_owned());
        }
        line.clear();
    }
    let mut body = vec![
        0;
        headers["content-length"]
            .parse()
            .map_err(io::Error::other)?
    ];
    stream.read_exact(&mut body).await?;
    Ok((headers, String::from_utf8(body).map_err(io::Error::other)?))
}
