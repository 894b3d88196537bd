//! Reads the header of the PROXY protocol, which some load balancers send first, also with their health checks.
//!
//! The header is accepted from anybody. Whoever uses the address in it decides whether to trust its sender.

use std::io;
use std::net::IpAddr;

use tokio::io::{AsyncRead, AsyncReadExt as _};

/// How the headers of version 1 begin. No HTTP request begins so.
const TEXT_STARTS: [&[u8]; 3] = [b"PROXY TCP4 ", b"PROXY TCP6 ", b"PROXY UNKNOWN"];
/// The longest line that version 1 allows.
const TEXT_BYTES_MAX: usize = 107;
/// How a header of version 2 begins.
const BINARY_START: &[u8] = b"\r\n\r\n\0\r\nQUIT\n";
/// The commands of version 2.
const COMMAND_LOCAL: u8 = 0x20;
const COMMAND_PROXY: u8 = 0x21;
/// The address families of version 2, in the upper half of their byte.
const FAMILY_IPV4: u8 = 1;
const FAMILY_IPV6: u8 = 2;

/// How a stream begins.
#[derive(Debug, Default)]
pub(crate) struct StreamStart {
    /// The address of the client, if a header names one.
    pub(crate) source: Option<IpAddr>,
    /// The bytes that were read to find out that there is no header.
    pub(crate) first: Vec<u8>,
}

/// Reads a header if the stream begins with one.
pub(crate) async fn read_header(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<StreamStart> {
    let mut start = StreamStart::default();
    let may_be_header = |first: &[u8]| {
        let mut starts = TEXT_STARTS.iter().chain([&BINARY_START]);
        starts.any(|start| start.starts_with(first))
    };
    while may_be_header(&start.first) {
        if start.first == BINARY_START {
            start.source = read_binary(stream).await?;
        } else if TEXT_STARTS.contains(&start.first.as_slice()) {
            start.source = read_line(stream, start.first.len()).await?;
        } else {
            start.first.push(stream.read_u8().await?);
            continue;
        }
        start.first.clear();
        break;
    }
    Ok(start)
}

async fn read_line(
    stream: &mut (impl AsyncRead + Unpin),
    bytes_read: usize,
) -> io::Result<Option<IpAddr>> {
    let mut line = String::new();
    for _ in bytes_read..TEXT_BYTES_MAX {
        match stream.read_u8().await? {
            b'\n' => return Ok(line.split(' ').next().and_then(|word| word.parse().ok())),
            byte => line.push(char::from(byte)),
        }
    }
    Err(invalid(format!(
        "the PROXY header is longer than {TEXT_BYTES_MAX} bytes"
    )))
}

async fn read_binary(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<IpAddr>> {
    let [command, family] = stream.read_u16().await?.to_be_bytes();
    if ![COMMAND_LOCAL, COMMAND_PROXY].contains(&command) {
        return Err(invalid(format!(
            "the PROXY header has the unknown version and command {command:#04x}"
        )));
    }
    let length = stream.read_u16().await?;
    let mut rest = Vec::new();
    if stream.take(length.into()).read_to_end(&mut rest).await? < length.into() {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(match (command, family >> 4) {
        (COMMAND_PROXY, FAMILY_IPV4) => rest.first_chunk::<4>().copied().map(IpAddr::from),
        (COMMAND_PROXY, FAMILY_IPV6) => rest.first_chunk::<16>().copied().map(IpAddr::from),
        _ => None,
    })
}

fn invalid(text: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, text)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// No header, and each kind that a load balancer sends.
    pub(crate) const HEADERS: [&[u8]; 6] = [
        b"",
        b"PROXY TCP4 198.51.100.7 192.0.2.1 12345 7881\r\n",
        b"PROXY TCP6 2001:db8::1 ::1 5 6\r\n",
        b"PROXY UNKNOWN\r\n",
        b"\r\n\r\n\0\r\nQUIT\n\x20\0\0\0",
        // Two addresses with their ports, and a field that holds a line feed.
        b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x10\xc6\x33\x64\x07\xc0\0\x02\x01\x30\x39\x1e\xc9\x04\0\x01\n",
    ];

    /// What the server gets to read.
    async fn after_header(mut stream: &[u8]) -> io::Result<Vec<u8>> {
        let first = read_header(&mut stream).await?.first;
        Ok([&first, stream].concat())
    }

    #[tokio::test]
    async fn a_header_is_skipped_and_all_other_bytes_are_kept() {
        for header in HEADERS {
            for rest in [
                "GET /",
                "POST /",
                "PROPFIND /",
                "PROXY / HTTP/1.1\r\n",
                "\r\nGET /",
                "\x16\x03",
            ] {
                let found = after_header(&[header, rest.as_bytes()].concat()).await;
                assert_eq!(found.unwrap(), rest.as_bytes(), "{header:?}");
            }
        }
    }

    #[tokio::test]
    async fn a_header_names_the_client() {
        let sources = ["", "198.51.100.7", "2001:db8::1", "", "", "198.51.100.7"];
        for (header, source) in HEADERS.into_iter().zip(sources) {
            let stream = [header, b"GET /"].concat();
            let start = read_header(&mut stream.as_slice()).await.unwrap();
            assert_eq!(start.source, source.parse().ok(), "{header:?}");
        }
    }

    #[tokio::test]
    async fn a_header_that_is_cut_off_too_long_or_of_another_version_is_refused() {
        for header in HEADERS {
            for length in 0..header.len() {
                let error = after_header(&header[..length]).await.unwrap_err();
                assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
            }
        }
        let long = format!("PROXY UNKNOWN{}\r\n", " ".repeat(93)).into_bytes();
        for header in [long, [BINARY_START, b"\x31\0\0\0"].concat()] {
            let error = after_header(&header).await.unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidData);
        }
    }
}
