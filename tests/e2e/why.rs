//! "Why did my device not get this message?": the commands of the page about clients, and real causes with clients of another project.

use rumqttc::QoS;
use serde_json::Value;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, text, until};
use crate::pages::follow_in;

/// The page begins where the tutorial does. It creates the tenant `garden`, with the credentials `backend` and `valve-1`.
const PAGE: [&str; 2] = [
    "```sh\nexport PATH=\"$PWD/target/release:$PATH\"\n```\n",
    include_str!("../../docs/clients.md"),
];

#[tokio::test]
async fn the_page_works_and_each_real_cause_is_named() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    follow_in(&sandbox, &PAGE.concat()).await;
    let garden = Garden(&sandbox);
    garden.connected_clients().await;
    garden.offline_clients().await;
    garden.clients_that_are_kept_out().await;
    dev.stop().await;
}

struct Garden<'a>(&'a Sandbox);

impl Garden<'_> {
    async fn connected_clients(&self) {
        let backend = self.login("backend");
        let mut reader = v311::Client::connect(&backend, "reader", true).await;
        self.names("reader", "a/b", "not_delivered", "subscription")
            .await;
        reader.subscribe("a/+", QoS::AtLeastOnce).await;
        reader.subscribe("$share/g/jobs", QoS::AtLeastOnce).await;
        self.names("reader", "a/b", "delivered", "").await;
        let deeper = self
            .names("reader", "a/b/c", "not_delivered", "subscription")
            .await;
        assert!(deeper.contains("The nearest is `a/+`"), "{deeper}");

        self.names("reader", "jobs", "delivered", "").await;
        let mut member = v311::Client::connect(&backend, "member", true).await;
        member.subscribe("$share/g/jobs", QoS::AtLeastOnce).await;
        let shared = self.names("reader", "jobs", "shared", "group").await;
        assert!(shared.contains("one of its 2 members"), "{shared}");

        // MQTT 3 acknowledges the message, although it is refused.
        let mut valve = v311::Client::connect(&self.login("valve-1"), "valve", true).await;
        valve.publish("a/b", QoS::AtLeastOnce, false, "lost").await;
        assert!(!reader.has_messages().await);
        self.names(
            "reader",
            "a/b --publisher valve-1",
            "not_delivered",
            "publisher",
        )
        .await;
        self.names("valve", "a/b", "not_delivered", "reader").await;
    }

    async fn offline_clients(&self) {
        self.json("quota set garden queue_messages=1 --reason test")
            .await;
        let backend = self.login("backend");
        let mut sleeper = v311::Client::connect(&backend, "sleeper", false).await;
        sleeper.subscribe("night", QoS::AtLeastOnce).await;
        drop(sleeper);
        until("the client is offline", || async {
            self.json("api get_client tenant=garden client_id=sleeper")
                .await["online"]
                == false
        })
        .await;
        self.names("sleeper", "night", "queued", "connection").await;
        self.names("sleeper", "night --qos 0", "not_delivered", "qos")
            .await;

        self.json("api patch_tenant tenant=garden settings.queue_overflow=drop_newest")
            .await;
        let mut publisher = v311::Client::connect(&backend, "publisher", true).await;
        for payload in ["kept", "dropped"] {
            publisher
                .publish("night", QoS::AtLeastOnce, false, payload)
                .await;
        }
        self.names("sleeper", "night", "not_delivered", "queue")
            .await;
        let explained = self
            .json("explain garden --client-id sleeper --topic night")
            .await;
        let last = ["reason", "client_id", "topic"].map(|name| &explained["drops"][0][name]);
        assert_eq!(last, ["queue_full", "sleeper", "night"]);
        until("the quotas show the drop", || async {
            let quotas = self.json("quota get garden").await;
            let mut rows = quotas["data"].as_array().unwrap().iter();
            quotas["dropped"]["queue_full"] == 1
                && rows.any(|row| row["name"] == "queue_messages" && row["exceeded"] == 1)
        })
        .await;
    }

    async fn clients_that_are_kept_out(&self) {
        self.names("stranger", "a", "not_delivered", "connection")
            .await;
        let wrong = Login {
            password: "a guess".to_owned(),
            ..self.login("backend")
        };
        assert!(!wrong.is_accepted().await);
        until("the refusal is reported", || async {
            self.json("connect-attempts garden").await[0]["client_id"] == "probe-garden.backend"
        })
        .await;
        let refused = self
            .names("probe-garden.backend", "a", "not_delivered", "admission")
            .await;
        assert!(refused.contains("`wrong_password`"), "{refused}");

        self.json("api put_ban tenant=garden ban=floods client_ids=stranger")
            .await;
        let banned = self
            .names("stranger", "a", "not_delivered", "admission")
            .await;
        assert!(banned.contains("`floods`"), "{banned}");
        self.json("tenant suspend garden").await;
        self.names("stranger", "a", "not_delivered", "tenant").await;
    }

    /// Asks about a client and a topic, which further options may follow. Returns the summary.
    async fn names(&self, client: &str, topic: &str, verdict: &str, cause: &str) -> String {
        let line = format!("explain garden --client-id {client} --topic {topic}");
        let explained = self.json(&line).await;
        let said = ["verdict", "cause"].map(|name| explained[name].as_str().unwrap_or_default());
        assert_eq!(said, [verdict, cause], "{line}: {explained:#}");
        explained["summary"].as_str().unwrap().to_owned()
    }

    async fn json(&self, line: &str) -> Value {
        let done = self.0.tessera(&format!("{line} -o json")).await;
        assert!(done.status.success(), "{line}: {}", text(&done.stderr));
        serde_json::from_slice(&done.stdout).unwrap()
    }

    fn login(&self, name: &str) -> Login {
        let secret = std::fs::read_to_string(self.0.path(&format!("{name}.secret")));
        Login {
            port: self.0.mqtt_port,
            username: format!("garden.{name}"),
            password: secret.unwrap().trim().to_owned(),
        }
    }
}
