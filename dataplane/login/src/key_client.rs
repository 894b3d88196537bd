//! Reads the keys of token issuers over HTTPS, from a private network only if the operator allows it.

use tessera_egress::HttpsClient;
use tessera_tenancy::encoding::to_utf8;

use crate::keys::{KeySource, KeysFuture};

impl KeySource for HttpsClient {
    fn read(&self, url: &str) -> KeysFuture {
        let (client, url) = (self.clone(), url.to_owned());
        Box::pin(async move {
            let to = client.check_url(&url).map_err(|error| error.to_string())?;
            let answer = client.get(&to).await.map_err(|error| error.to_string())?;
            if !answer.is_success() {
                return Err(format!(
                    "{} answered with status {}",
                    to.host(),
                    answer.status
                ));
            }
            String::from_utf8(to_utf8(&answer.body).into_owned()).map_err(|error| error.to_string())
        })
    }
}

#[cfg(test)]
mod tests {
    use tessera_egress::testing::{TestReaction, TestServer};

    use super::*;

    #[tokio::test]
    async fn keys_are_the_body_of_a_good_answer_without_its_byte_order_mark() {
        let server = TestServer::start("login.example.com", |request| {
            let status = if request.line == "GET /keys" {
                200
            } else {
                404
            };
            TestReaction::Response(status, "\u{feff}the keys".into())
        });
        let server = server.await;
        let client = server.client();
        let read = |url| client.read(url);
        let keys = read("https://login.example.com/keys").await;
        assert_eq!(keys.as_deref(), Ok("the keys"));
        let missing = read("https://login.example.com/other").await.unwrap_err();
        assert!(missing.contains("404"), "{missing}");
        assert!(read("http://login.example.com/keys").await.is_err());
    }
}
