//! As much of an S3 server as a backup needs, on loopback. It can refuse one request, which interrupts a command at an exact place.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// The id of the only access key.
pub(super) const KEY_ID: &str = "test-key";

#[derive(Clone)]
pub(super) struct S3 {
    pub(super) endpoint: String,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    objects: BTreeMap<String, Vec<u8>>,
    /// The method and the last part of the path of each request.
    requests: Vec<String>,
    /// The request that is refused when it comes for this time.
    refused: Option<(String, usize)>,
}

impl S3 {
    pub(super) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let s3 = Self {
            endpoint: format!("http://{}", listener.local_addr().unwrap()),
            state: Arc::default(),
        };
        let server = s3.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(server.clone().serve(stream));
            }
        });
        s3
    }

    /// Refuses a request such as `PUT data-000001` once, after it has passed so many times.
    pub(super) fn refuse(&self, request: &str, after: usize) {
        let time = self.count(request) + after + 1;
        self.state.lock().unwrap().refused = Some((request.to_owned(), time));
    }

    /// How often such a request has come.
    pub(super) fn count(&self, request: &str) -> usize {
        self.state.lock().unwrap().count(request)
    }

    /// Adds an empty object.
    pub(super) fn put(&self, path: &str) {
        self.state.lock().unwrap().answer("PUT", path, Vec::new());
    }

    /// The paths of all objects.
    pub(super) fn paths(&self) -> BTreeSet<String> {
        self.state.lock().unwrap().objects.keys().cloned().collect()
    }

    /// Answers one request.
    async fn serve(self, stream: TcpStream) {
        let (mut stream, mut head) = (BufReader::new(stream), String::new());
        while !head.ends_with("\r\n\r\n") {
            assert!(stream.read_line(&mut head).await.unwrap() > 0, "{head}");
        }
        let header = |name: &str| head.lines().find_map(|line| line.strip_prefix(name));
        let len = header("content-length: ").map_or(0, |len| len.parse().unwrap());
        let mut body = vec![0; len];
        stream.read_exact(&mut body).await.unwrap();
        let signed_by = format!("AWS4-HMAC-SHA256 Credential={KEY_ID}/");
        assert!(header("authorization: ").unwrap().starts_with(&signed_by));
        let words: Vec<&str> = head.split(' ').collect();
        let (status, body) = self.state.lock().unwrap().answer(words[0], words[1], body);
        let head = format!(
            "HTTP/1.1 {status}\r\ncontent-length: {}\r\netag: \"1\"\r\n\
             last-modified: Thu, 01 Jan 2026 00:00:00 GMT\r\nconnection: close\r\n\r\n",
            body.len()
        );
        let answer = [head.as_bytes(), &body].concat();
        stream.write_all(&answer).await.unwrap();
    }
}

impl State {
    fn answer(&mut self, method: &str, path: &str, body: Vec<u8>) -> (&'static str, Vec<u8>) {
        if let Some(query) = path.strip_prefix("/backups?") {
            return ("200 OK", self.list(query).into_bytes());
        }
        assert!(path.starts_with("/backups/"), "{path}");
        let request = format!("{method} {}", path.rsplit('/').next().unwrap());
        self.requests.push(request.clone());
        if self.refused == Some((request.clone(), self.count(&request))) {
            return ("403 Forbidden", b"refused by the test".to_vec());
        }
        if method == "PUT" {
            self.objects.insert(path.to_owned(), body);
            return ("200 OK", Vec::new());
        }
        if method == "DELETE" {
            self.objects.remove(path);
            return ("204 No Content", Vec::new());
        }
        assert_eq!(method, "GET");
        let found = self.objects.get(path).cloned();
        found.map_or(("404 Not Found", Vec::new()), |object| ("200 OK", object))
    }

    /// The objects and folders directly below a prefix.
    fn list(&self, query: &str) -> String {
        let prefix = query
            .split('&')
            .find_map(|pair| pair.strip_prefix("prefix="));
        let prefix = prefix.unwrap().replace("%2F", "/");
        let start = format!("/backups/{prefix}");
        let names = self
            .objects
            .keys()
            .filter_map(|path| path.strip_prefix(&start));
        let entries = BTreeSet::from_iter(names.map(|name| match name.split_once('/') {
            Some((folder, _)) => format!("<CommonPrefixes><Prefix>{prefix}{folder}/</Prefix></CommonPrefixes>"),
            None => format!(
                "<Contents><Key>{prefix}{name}</Key><Size>0</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
            ),
        }));
        format!(
            "<ListBucketResult>{}</ListBucketResult>",
            String::from_iter(entries)
        )
    }

    fn count(&self, request: &str) -> usize {
        self.requests.iter().filter(|one| *one == request).count()
    }
}
