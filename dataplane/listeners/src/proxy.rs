//! The header of the PROXY protocol: with it, a proxy says for whom it connects.

use std::io;

use tessera_frontend::Peer;
use tessera_http_server::{ProxyError, ProxyHeader};
use tokio::io::AsyncRead;
use tokio::net::TcpStream;

use crate::peer;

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
    let header = ProxyHeader::read(stream).await?;
    if let Some(source) = header.source {
        peer.address = peer::at(source).address;
    }
    for name in &header.server_names {
        peer::add_server_name(peer, name);
    }
    Ok(())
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
            &b"\r\n\r\n\0\r\nQUIT\n"[..],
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
