//! Skips the header of the PROXY protocol, which some load balancers send first, also with their health checks.
//!
//! Nothing depends on the address of an HTTP client, so the header is accepted from anybody, and none of it is used.

use std::io;

use tokio::io::{AsyncRead, AsyncReadExt as _};

/// How the headers of version 1 begin. No HTTP request begins so.
const TEXT_STARTS: [&[u8]; 3] = [b"PROXY TCP4 ", b"PROXY TCP6 ", b"PROXY UNKNOWN"];
/// The longest line that version 1 allows.
const TEXT_BYTES_MAX: usize = 107;
/// How a header of version 2 begins.
const BINARY_START: &[u8] = b"\r\n\r\n\0\r\nQUIT\n";
/// Version 2 with the command LOCAL, and with the command PROXY.
const BINARY_COMMANDS: [u8; 2] = [0x20, 0x21];

/// Reads a header if the stream begins with one. If it does not, returns the bytes that were read to find that out.
pub(crate) async fn skip_header(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut first = Vec::new();
    let may_be_header = |first: &[u8]| {
        let mut starts = TEXT_STARTS.iter().chain([&BINARY_START]);
        starts.any(|start| start.starts_with(first))
    };
    while may_be_header(&first) {
        if first == BINARY_START {
            return skip_binary(stream).await.map(|()| Vec::new());
        }
        if TEXT_STARTS.contains(&first.as_slice()) {
            return skip_line(stream, first.len()).await.map(|()| Vec::new());
        }
        first.push(stream.read_u8().await?);
    }
    Ok(first)
}

async fn skip_line(stream: &mut (impl AsyncRead + Unpin), bytes_read: usize) -> io::Result<()> {
    for _ in bytes_read..TEXT_BYTES_MAX {
        if stream.read_u8().await? == b'\n' {
            return Ok(());
        }
    }
    Err(invalid(format!(
        "the PROXY header is longer than {TEXT_BYTES_MAX} bytes"
    )))
}

async fn skip_binary(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<()> {
    let [command, _family] = stream.read_u16().await?.to_be_bytes();
    if !BINARY_COMMANDS.contains(&command) {
        return Err(invalid(format!(
            "the PROXY header has the unknown version and command {command:#04x}"
        )));
    }
    let length = u64::from(stream.read_u16().await?);
    let skipped = tokio::io::copy(&mut stream.take(length), &mut tokio::io::sink()).await?;
    if skipped < length {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(())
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
        let first = skip_header(&mut stream).await?;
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
