//! Reads the header of the PROXY protocol, which some load balancers send first, also with their health checks.
//!
//! The header is accepted from anybody. Whoever uses the address in it decides whether to trust its sender.

use std::io;
use std::net::SocketAddr;

use ppp::v1::{self, BinaryParseError};
use ppp::v2::{self, Addresses, Command, ParseError};
use tokio::io::{AsyncRead, AsyncReadExt as _};

/// The shortest header: `PROXY UNKNOWN` and the end of the line.
const TEXT_BYTES_MIN: usize = 15;
/// The longest line that the protocol allows.
const TEXT_BYTES_MAX: usize = 107;
/// Bytes of a binary header. Proxies need up to 500, and more only to pass on a certificate, which is not used here.
const BINARY_BYTES_MAX: usize = 4 * 1024;
/// How headers begin. No HTTP request begins so.
const STARTS: [&[u8]; 3] = [b"PROXY TCP", b"PROXY UNKNOWN", v2::PROTOCOL_PREFIX];

/// Why the header of a proxy was refused.
#[derive(Debug, thiserror::Error)]
pub enum ProxyError {
    /// The stream has failed or ended.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The stream begins with something else.
    #[error("there is none")]
    Missing,
    /// It has more bytes than this.
    #[error("longer than {0} bytes")]
    TooLong(usize),
    /// It is no valid header of version 1.
    #[error(transparent)]
    Text(#[from] BinaryParseError),
    /// It is no valid header of version 2.
    #[error(transparent)]
    Binary(#[from] ParseError),
}

/// What a proxy says of its client. It says nothing if it only checks whether the port answers.
#[derive(Debug, Default)]
pub struct ProxyHeader {
    /// Where the client is.
    pub source: Option<SocketAddr>,
    /// The host names that the client has asked for.
    pub server_names: Vec<String>,
}

impl ProxyHeader {
    /// Reads the header with which a stream must begin, and not a byte more.
    pub async fn read(stream: &mut (impl AsyncRead + Unpin)) -> Result<Self, ProxyError> {
        let mut first = vec![0; TEXT_BYTES_MIN];
        stream.read_exact(&mut first).await?;
        read_rest(stream, first).await
    }
}

/// Reads a header if the stream begins with one. Also returns the bytes that were read to find out that it does not.
pub(crate) async fn read_optional(
    stream: &mut (impl AsyncRead + Unpin),
) -> Result<(ProxyHeader, Vec<u8>), ProxyError> {
    let (mut first, mut length) = (vec![0; TEXT_BYTES_MIN], 0);
    while may_begin_header(&first[..length]) {
        if length == first.len() {
            return Ok((read_rest(stream, first).await?, Vec::new()));
        }
        match stream.read(&mut first[length..]).await? {
            0 => return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into()),
            read => length += read,
        }
    }
    first.truncate(length);
    Ok((ProxyHeader::default(), first))
}

fn may_begin_header(first: &[u8]) -> bool {
    let agrees = |start: &&[u8]| start.starts_with(first) || first.starts_with(start);
    STARTS.iter().any(agrees)
}

/// `header` has the first [`TEXT_BYTES_MIN`] bytes.
async fn read_rest(
    stream: &mut (impl AsyncRead + Unpin),
    mut header: Vec<u8>,
) -> Result<ProxyHeader, ProxyError> {
    if header.starts_with(v2::PROTOCOL_PREFIX) {
        read_binary(stream, &mut header).await?;
        return Ok(of_binary(&v2::Header::try_from(header.as_slice())?));
    }
    if !header.starts_with(b"PROXY ") {
        return Err(ProxyError::Missing);
    }
    while !header.ends_with(b"\n") {
        if header.len() == TEXT_BYTES_MAX {
            return Err(ProxyError::TooLong(TEXT_BYTES_MAX));
        }
        header.push(stream.read_u8().await?);
    }
    Ok(of_text(&v1::Header::try_from(header.as_slice())?))
}

async fn read_binary(
    stream: &mut (impl AsyncRead + Unpin),
    header: &mut Vec<u8>,
) -> Result<(), ProxyError> {
    header.push(stream.read_u8().await?);
    let length = u16::from_be_bytes([header[14], header[15]]);
    let length = header.len() + usize::from(length);
    if length > BINARY_BYTES_MAX {
        return Err(ProxyError::TooLong(BINARY_BYTES_MAX));
    }
    let known = header.len();
    header.resize(length, 0);
    stream.read_exact(&mut header[known..]).await?;
    Ok(())
}

fn of_text(header: &v1::Header<'_>) -> ProxyHeader {
    let source = match header.addresses {
        v1::Addresses::Tcp4(both) => Some((both.source_address, both.source_port).into()),
        v1::Addresses::Tcp6(both) => Some((both.source_address, both.source_port).into()),
        v1::Addresses::Unknown => None,
    };
    ProxyHeader {
        source,
        server_names: Vec::new(),
    }
}

fn of_binary(header: &v2::Header<'_>) -> ProxyHeader {
    if header.command == Command::Local {
        return ProxyHeader::default();
    }
    let source = match header.addresses {
        Addresses::IPv4(both) => Some((both.source_address, both.source_port).into()),
        Addresses::IPv6(both) => Some((both.source_address, both.source_port).into()),
        Addresses::Unspecified | Addresses::Unix(_) => None,
    };
    let fields = header.tlvs().map_while(Result::ok);
    let names = fields.filter(|field| field.kind == v2::Type::Authority as u8);
    let names = names.filter_map(|field| String::from_utf8(field.value.into_owned()).ok());
    ProxyHeader {
        source,
        server_names: names.collect(),
    }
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
    async fn after_header(mut stream: &[u8]) -> Result<Vec<u8>, ProxyError> {
        let (_, first) = read_optional(&mut stream).await?;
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
            let (read, _) = read_optional(&mut stream.as_slice()).await.unwrap();
            assert_eq!(
                read.source.map(|at| at.ip()),
                source.parse().ok(),
                "{header:?}"
            );
        }
    }

    #[tokio::test]
    async fn a_header_that_is_cut_off_too_long_or_of_another_version_is_refused() {
        for header in HEADERS {
            for length in 0..header.len() {
                let error = after_header(&header[..length]).await.unwrap_err();
                assert!(
                    matches!(error, ProxyError::Io(error) if error.kind() == io::ErrorKind::UnexpectedEof)
                );
            }
        }
        let long = format!("PROXY UNKNOWN{}\r\n", " ".repeat(93)).into_bytes();
        let refused = after_header(&long).await;
        assert!(matches!(refused, Err(ProxyError::TooLong(TEXT_BYTES_MAX))));
        let refused = after_header(&[v2::PROTOCOL_PREFIX, b"\x31\0\0\0"].concat()).await;
        assert!(matches!(refused, Err(ProxyError::Binary(_))));
    }
}
