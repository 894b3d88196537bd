//! The header of the PROXY protocol: with it, a proxy says for whom it connects.

use std::io;
use std::net::SocketAddr;

use ppp::v1::{Addresses as TextAddresses, BinaryParseError, Header as TextHeader};
use ppp::v2::{self, Addresses, Command, Header, ParseError};
use tessera_frontend::Peer;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::net::TcpStream;

use crate::peer;

/// The shortest header: `PROXY UNKNOWN` and the end of the line.
const TEXT_BYTES_MIN: usize = 15;
/// The longest line that the protocol allows.
const TEXT_BYTES_MAX: usize = 107;
/// Bytes of a binary header. Proxies need up to 500, and more only to pass on a certificate, which is not used here.
const BINARY_BYTES_MAX: usize = 4 * 1024;

/// Why the header of a proxy was refused.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ProxyError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("there is none")]
    Missing,
    #[error("longer than {0} bytes")]
    TooLong(usize),
    #[error(transparent)]
    Text(#[from] BinaryParseError),
    #[error(transparent)]
    Binary(#[from] ParseError),
}

/// Whether the next bytes begin a header of either version. An HTTP request and a TLS handshake begin with others. A `P` that
/// comes alone is taken for a header, because no HTTP proxy divides the word POST.
pub(crate) async fn has_header(stream: &TcpStream) -> io::Result<bool> {
    let mut first = [0; 2];
    let len = stream.peek(&mut first).await?;
    Ok(matches!(first[..len], [b'P'] | [b'P', b'R'] | [b'\r', ..]))
}

/// Reads the header, and not a byte more. Notes what it says about the device.
pub(crate) async fn read_header(
    stream: &mut (impl AsyncRead + Unpin),
    peer: &mut Peer,
) -> Result<(), ProxyError> {
    let mut header = vec![0; TEXT_BYTES_MIN];
    stream.read_exact(&mut header).await?;
    if header.starts_with(v2::PROTOCOL_PREFIX) {
        read_binary(stream, &mut header).await?;
        note_binary(&Header::try_from(header.as_slice())?, peer);
    } else if header.starts_with(b"PROXY ") {
        while !header.ends_with(b"\n") {
            if header.len() == TEXT_BYTES_MAX {
                return Err(ProxyError::TooLong(TEXT_BYTES_MAX));
            }
            header.push(stream.read_u8().await?);
        }
        note_text(&TextHeader::try_from(header.as_slice())?, peer);
    } else {
        return Err(ProxyError::Missing);
    }
    Ok(())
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

/// A header without an address comes from the proxy itself, which checks whether this port answers.
fn note_text(header: &TextHeader<'_>, peer: &mut Peer) {
    let source: SocketAddr = match header.addresses {
        TextAddresses::Tcp4(addresses) => (addresses.source_address, addresses.source_port).into(),
        TextAddresses::Tcp6(addresses) => (addresses.source_address, addresses.source_port).into(),
        TextAddresses::Unknown => return,
    };
    peer.address = peer::at(source).address;
}

fn note_binary(header: &Header<'_>, peer: &mut Peer) {
    match header.command {
        Command::Local => return,
        Command::Proxy => {}
    }
    let source: Option<SocketAddr> = match header.addresses {
        Addresses::IPv4(addresses) => {
            Some((addresses.source_address, addresses.source_port).into())
        }
        Addresses::IPv6(addresses) => {
            Some((addresses.source_address, addresses.source_port).into())
        }
        Addresses::Unspecified | Addresses::Unix(_) => None,
    };
    if let Some(source) = source {
        peer.address = peer::at(source).address;
    }
    for field in header.tlvs().map_while(Result::ok) {
        if field.kind == v2::Type::Authority as u8
            && let Ok(name) = std::str::from_utf8(&field.value)
        {
            peer::add_server_name(peer, name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What the peer is after the header, and what the stream still has.
    async fn read(bytes: &[u8]) -> Result<(String, Vec<String>, Vec<u8>), String> {
        let mut peer = peer::at("192.0.2.1:1".parse().unwrap());
        let mut stream = bytes;
        let read = read_header(&mut stream, &mut peer).await;
        read.map_err(|error| error.to_string())?;
        let names = peer.details.map(|details| details.server_names);
        Ok((
            peer.address.to_string(),
            names.unwrap_or_default(),
            stream.to_vec(),
        ))
    }

    fn binary(command_and_family: [u8; 2], body: &[u8]) -> Vec<u8> {
        let length = u16::try_from(body.len()).unwrap().to_be_bytes();
        [
            v2::PROTOCOL_PREFIX,
            &command_and_family,
            &length,
            body,
            b"rest",
        ]
        .concat()
    }

    #[tokio::test]
    async fn a_header_says_where_the_device_is_and_which_name_it_used() {
        let v4 = [198, 51, 100, 7, 10, 0, 0, 1, 0x30, 0x39, 0x22, 0xb3];
        let name = [&v4[..], &[2, 0, 9], b"Acme.Test"].concat();
        let v6 = [
            &[0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1][..],
            &[0; 16],
            &[0, 5, 0, 6],
        ]
        .concat();
        for (bytes, address, names) in [
            (
                b"PROXY TCP4 198.51.100.7 10.0.0.1 12345 8883\r\nrest".to_vec(),
                "198.51.100.7:12345",
                &[][..],
            ),
            (
                b"PROXY TCP6 2001:db8::1 ::1 5 6\r\nrest".to_vec(),
                "[2001:db8::1]:5",
                &[],
            ),
            (b"PROXY UNKNOWN\r\nrest".to_vec(), "192.0.2.1:1", &[]),
            (binary([0x21, 0x11], &v4), "198.51.100.7:12345", &[]),
            (
                binary([0x21, 0x11], &name),
                "198.51.100.7:12345",
                &["acme.test"],
            ),
            (binary([0x21, 0x21], &v6), "[2001:db8::1]:5", &[]),
            // The proxy's own check.
            (binary([0x20, 0], &[]), "192.0.2.1:1", &[]),
        ] {
            let (found, found_names, rest) = read(&bytes).await.unwrap();
            assert_eq!((found.as_str(), rest.as_slice()), (address, &b"rest"[..]));
            assert_eq!(found_names, names);
        }
    }

    #[tokio::test]
    async fn other_bytes_are_refused() {
        for (bytes, expected) in [
            (b"\x10\x0c\0\x04MQTT\x05\0\0\0\0\0\0\0".to_vec(), "none"),
            (b"PROXY TCP4 somewhere\r\n".to_vec(), ""),
            (
                [&b"PROXY TCP4 "[..], &[b' '; 200]].concat(),
                "longer than 107",
            ),
            (binary([0x21, 0x11], &[0; 5_000]), "longer than 4096"),
            (binary([0x31, 0x11], &[0; 12]), ""),
            (b"PROXY".to_vec(), ""),
        ] {
            let error = read(&bytes).await.unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
