//! The PostgreSQL target against servers that fail or misbehave.

use std::io;

use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::*;
use crate::targets::fixtures::{
    MockServer, PASSWORD, Tripwire, assert_unavailable, assignment, egress, record,
};

fn target(host: &str, port: u16, tls: bool) -> PostgresqlTarget {
    let assignment = assignment(&json!({"postgresql": {
        "host": host, "port": port, "tls": tls, "database": "iot", "username": "ada", "password": PASSWORD,
    }}));
    PostgresqlTarget::new(
        assignment.target.postgresql.as_ref().unwrap(),
        &assignment,
        &egress(&[]),
    )
}

fn message(tag: u8, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 4).unwrap();
    [&[tag][..], &length.to_be_bytes(), body].concat()
}

fn error(code: &str) -> Vec<u8> {
    message(
        b'E',
        format!("SERROR\0VERROR\0C{code}\0Mno {PASSWORD}\0\0").as_bytes(),
    )
}

fn welcome() -> Vec<u8> {
    [message(b'R', &[0; 4]), message(b'Z', b"I")].concat()
}

async fn read_body(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut body = vec![0; stream.read_u32().await? as usize - 4];
    stream.read_exact(&mut body).await?;
    Ok(body)
}

/// Reads one request to its end.
async fn asks_the_catalog(stream: &mut TcpStream) -> io::Result<bool> {
    let mut request = Vec::new();
    loop {
        let tag = stream.read_u8().await?;
        request.extend(read_body(stream).await?);
        if b"QS".contains(&tag) {
            return Ok(String::from_utf8_lossy(&request).contains("pg_attribute"));
        }
    }
}

/// Answers the first message with `greeting`, and one transaction as given. It closes the connection at the next one.
/// It has no catalog.
async fn server(greeting: Vec<u8>, insert: Vec<u8>, commit: Vec<u8>) -> MockServer {
    MockServer::start(move |mut stream| {
        let (greeting, answers) = (
            greeting.clone(),
            [Vec::new(), insert.clone(), commit.clone()],
        );
        async move {
            read_body(&mut stream).await?;
            stream.write_all(&greeting).await?;
            for answer in answers {
                while asks_the_catalog(&mut stream).await? {
                    let missing = [error("42P01"), message(b'Z', b"I")].concat();
                    stream.write_all(&missing).await?;
                }
                stream
                    .write_all(&[answer, message(b'Z', b"I")].concat())
                    .await?;
            }
            stream.read_u8().await.map(drop)
        }
    })
    .await
}

async fn write(greeting: Vec<u8>, insert: Vec<u8>, commit: Vec<u8>) -> Result<(), Failure> {
    let server = server(greeting, insert, commit).await;
    target("127.0.0.1", server.port, false)
        .write(&[&record("1", "a", b"1")])
        .await
}

#[tokio::test]
async fn a_batch_is_written_only_if_its_commit_succeeds() {
    assert_eq!(write(welcome(), vec![], vec![]).await, Ok(()));
    assert_unavailable(
        write(welcome(), vec![], error("53100")).await,
        "reported an error",
    );
}

#[tokio::test]
async fn only_errors_of_a_row_blame_the_content() {
    for code in ["22001", "23514", "P0001", "P0002"] {
        let outcome = write(welcome(), error(code), vec![]).await;
        let failure = outcome.unwrap_err();
        assert_eq!(failure.cause, Cause::Content, "{failure}");
        assert_eq!(failure.response.unwrap(), "no ***");
    }
    for (code, words) in [
        ("42P01", "mqtt_messages does not exist"),
        ("42703", "columns"),
        ("42501", "INSERT"),
    ] {
        assert_unavailable(write(welcome(), error(code), vec![]).await, words);
    }
    for (code, words) in [
        ("28P01", "password"),
        ("3D000", "database iot"),
        ("22023", ""),
    ] {
        assert_unavailable(write(error(code), vec![], vec![]).await, words);
    }
}

#[tokio::test]
async fn a_connection_that_the_server_closes_is_replaced_without_an_error() {
    let server = server(welcome(), vec![], vec![]).await;
    let mut target = target("127.0.0.1", server.port, false);
    for id in ["1", "2"] {
        assert_eq!(target.write(&[&record(id, "a", b"1")]).await, Ok(()));
    }
}

#[tokio::test]
async fn a_server_cannot_use_up_memory_or_cpu() {
    let parameter = message(b'S', format!("a\0{}\0", "b".repeat(1_024)).as_bytes());
    let scram = [
        message(b'R', b"\0\0\0\x0aSCRAM-SHA-256\0\0"),
        message(b'R', b"\0\0\0\x0br=a,s=YQ==,i=4000000000"),
    ];
    for (greeting, words) in [
        (b"E\x7f\xff\xff\xff".to_vec(), "too long"),
        (
            [message(b'R', &[0; 4]), parameter.repeat(1_024)].concat(),
            "too long",
        ),
        (scram.concat(), "SCRAM iterations"),
    ] {
        assert_unavailable(write(greeting, vec![], vec![]).await, words);
    }
}

#[tokio::test]
async fn tls_is_never_given_up_for_plain_text() {
    let server = server([b"N".to_vec(), welcome()].concat(), vec![], vec![]).await;
    assert_unavailable(
        target("127.0.0.1", server.port, true).test().await,
        "does not offer TLS; enable it there, or in a private network use `--no-tls`",
    );
}

#[tokio::test]
async fn a_forbidden_address_is_not_reached_directly_or_by_a_changed_name() {
    let server = server(welcome(), vec![], vec![]).await;
    let forbidden = Tripwire::forbidden(server.port);
    assert_unavailable(
        target("127.0.0.2", server.port, true).test().await,
        "not a public IP address",
    );
    let mut target = target("db.example.com", server.port, false);
    target.test().await.unwrap();
    assert_unavailable(target.test().await, "was not found");
    forbidden.assert_untouched();
}

#[tokio::test]
async fn only_a_further_connection_must_answer_soon_after_its_login() {
    let queueing = MockServer::start(|mut stream| async move {
        read_body(&mut stream).await?;
        stream.write_all(&welcome()).await?;
        stream.read_to_end(&mut Vec::new()).await.map(drop)
    })
    .await;
    let mut further = target("127.0.0.1", queueing.port, false);
    assert_unavailable(further.ensure_further_connection().await, "connection pool");
    let mut only = target("127.0.0.1", queueing.port, false);
    assert_eq!(only.ensure_connected().await, Ok(()));
    // One that has worked is not asked again.
    assert_eq!(only.ensure_further_connection().await, Ok(()));
}
