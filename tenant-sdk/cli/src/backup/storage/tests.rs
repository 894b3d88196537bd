use object_store::aws::AmazonS3ConfigKey;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use super::*;

fn options(endpoint: &str, id: &str, secret: &str) -> S3Args {
    S3Args {
        s3_endpoint: Some(endpoint.to_owned()),
        s3_region: "here".to_owned(),
        s3_access_key_id: Some(id.to_owned()),
        s3_secret_access_key: Some(secret.to_owned()),
        s3_session_token: None,
        s3_ca_file: None,
        s3_virtual_hosted: false,
        s3_no_checksum: false,
        s3_timeout: 60,
    }
}

#[test]
fn wrong_options_are_refused_before_any_request() {
    let good = "http://127.0.0.1:1";
    for (place, options, why) in [
        ("s3://b/p", options(good, "", ""), "needs an access key"),
        ("s3://b/p", options(good, "id", ""), "needs an access key"),
        ("s3://b/p", options(good, "i\nd", "s"), "visible ASCII"),
        (
            "s3://b/p",
            options("http://127.0.0.1:1/<", "id", "s"),
            "not of the form",
        ),
        (
            "s3://b/p",
            options("127.0.0.1:1", "id", "s"),
            "not of the form",
        ),
        ("s3:///p", options(good, "id", "s"), "name of the bucket"),
        ("gs://b/p", options(good, "id", "s"), "neither a folder"),
    ] {
        let error = Storage::open(place, &options).unwrap_err().to_string();
        assert!(error.contains(why), "{error}");
    }
    assert!(Storage::open("s3://b/p", &options(good, "id", "s")).is_ok());
}

/// A server that leaves its first `stalled` requests unanswered. Returns its address, and the head of each request.
async fn server(stalled: usize) -> (String, mpsc::Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let (sender, heads) = mpsc::channel(16);
    tokio::spawn(async move {
        let mut open = Vec::new();
        while let Ok((stream, _)) = listener.accept().await {
            let (mut stream, mut head) = (BufReader::new(stream), String::new());
            while !head.ends_with("\r\n\r\n") && stream.read_line(&mut head).await.unwrap() > 0 {}
            sender.send(head).await.unwrap();
            if open.len() >= stalled {
                let answer = b"HTTP/1.1 200 OK\r\netag: \"1\"\r\ncontent-length: 0\r\n\r\n";
                stream.write_all(answer).await.unwrap();
            }
            open.push(stream);
        }
    });
    (endpoint, heads)
}

#[tokio::test]
async fn a_file_is_sent_with_its_checksum_unless_that_is_switched_off() {
    // The SHA-256 of `abc`.
    let header = "x-amz-checksum-sha256: ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0=";
    for s3_no_checksum in [false, true] {
        let (endpoint, mut heads) = server(0).await;
        let options = S3Args {
            s3_no_checksum,
            ..options(&endpoint, "id", "s")
        };
        let storage = Storage::open("s3://b/p", &options).unwrap();
        storage.write("f", b"abc".to_vec()).await.unwrap();
        let head = heads.recv().await.unwrap();
        assert_eq!(head.contains(header), !s3_no_checksum, "{head}");
    }
}

#[tokio::test]
async fn a_stalled_request_is_sent_again() {
    let (endpoint, mut heads) = server(1).await;
    let options = S3Args {
        s3_timeout: 2,
        ..options(&endpoint, "id", "s")
    };
    let storage = Storage::open("s3://b/p", &options).unwrap();
    storage.write("f", b"abc".to_vec()).await.unwrap();
    for _ in 0..2 {
        assert!(heads.recv().await.unwrap().starts_with("PUT /b/p/f "));
    }
}

#[test]
fn a_virtual_hosted_address_has_the_bucket_in_its_host() {
    let builder = |endpoint: &str| {
        let options = S3Args {
            s3_virtual_hosted: true,
            ..options(endpoint, "id", "s")
        };
        options.builder("b")
    };
    let named = builder("https://s3.example.com:9000/").unwrap();
    let value = |key| named.get_config_value(&key).unwrap();
    assert_eq!(
        value(AmazonS3ConfigKey::Endpoint),
        "https://b.s3.example.com:9000"
    );
    assert_eq!(value(AmazonS3ConfigKey::VirtualHostedStyleRequest), "true");
    for address in ["http://127.0.0.1:1", "http://[::1]:1"] {
        let error = builder(address).unwrap_err().to_string();
        assert!(
            error.contains("needs an endpoint with a host name"),
            "{error}"
        );
    }
}
