//! Tables as people have them, written by a user who may only insert.

use serde_json::json;
use tessera_api_types::{IntegrationState, IntegrationStatus};
use tessera_sdk::mqtt::Client;
use tessera_test_postgres::{Database, Server, ServerOptions, Tcp};

use super::rig::{Rig, publish};
use crate::dev::free_port;

const NAME: &str = "history";

struct Setup {
    rig: Rig,
    device: Client,
    postgres: Server,
    port: u16,
}

#[tokio::test]
async fn each_message_is_a_row_or_a_dead_letter_and_none_stops_the_others() {
    let (rig, port) = (Rig::start().await, free_port());
    let tcp = Tcp::Plain { port };
    let postgres = Server::start(ServerOptions { tcp, folder: None }).unwrap();
    postgres.sql("create role writer login").unwrap();
    let device = rig.device("demo").await.client;
    let mut setup = Setup {
        rig,
        device,
        postgres,
        port,
    };
    check_conflicts(&setup).await;
    check_repeated_ids(&setup).await;
    check_encodings(&setup).await;
    check_triggers_and_policies(&setup).await;
    check_tables_that_refuse_all(&setup).await;
    setup.rig.dev.stop().await;
}

async fn check_conflicts(setup: &Setup) {
    let database = setup.table("conflicts", "UTF8", "").await;
    let test = setup.rig.call("test_integration", NAME).await;
    assert!(!test.to_string().contains("Warning"), "{test}");
    publish(&setup.device, "a/1", &["1"]).await;
    setup
        .rig
        .until(NAME, "it is connected", |status| status.delivered == 1)
        .await;
    database
        .sql("create unique index one_each on mqtt_messages (topic)")
        .unwrap();
    let test = setup.rig.call("test_integration", NAME).await;
    assert!(
        test.to_string().contains("one_each does not include"),
        "{test}"
    );
    publish(&setup.device, "a/2", &["2", "3", "4"]).await;
    let status = setup.rig.account_for(NAME, 4).await;
    assert_eq!((status.delivered, status.dead_letters), (2, Some(2)));
    assert_eq!(payloads(&database), "1 2");
}

/// A dead letter keeps its id, so it can stand for a message that is delivered again.
async fn check_repeated_ids(setup: &Setup) {
    let with_time =
        "alter table mqtt_messages drop constraint mqtt_messages_pkey, add primary key (time, id);";
    let by_topic = "create unique index on mqtt_messages (topic);";
    let by_topic_first = format!("{by_topic} {with_time} grant select on mqtt_messages to writer;");
    for (index, keys) in ["", with_time, by_topic, &by_topic_first]
        .into_iter()
        .enumerate()
    {
        let refusing =
            format!("{keys} alter table mqtt_messages add constraint never check (false)");
        let database = setup
            .table(&format!("repeated{index}"), "UTF8", &refusing)
            .await;
        publish(&setup.device, "a/1", &["2"]).await;
        let is_dead = |count| move |status: &IntegrationStatus| status.dead_letters == Some(count);
        setup.rig.until(NAME, "it is refused", is_dead(1)).await;
        let letters = setup.rig.call("list_dead_letters", NAME).await;
        let [id, time] = ["id", "time"].map(|field| letters["data"][0][field].as_str().unwrap());
        let stored = format!(
            "alter table mqtt_messages drop constraint never; \
             insert into mqtt_messages (id, time, topic, qos, retain, payload) values ('{id}', '{time}', 'a/1', 1, false, '1')"
        );
        database.sql(&stored).unwrap();
        setup.rig.call("resend_dead_letters", NAME).await;
        setup.rig.until(NAME, "it is skipped", is_dead(0)).await;
        assert_eq!(setup.rig.account_for(NAME, 1).await.delivered, 1, "{keys}");
        assert_eq!(payloads(&database), "1");
    }
}

async fn check_encodings(setup: &Setup) {
    for (encoding, expected) in [("SQL_ASCII", "f\nt\nt\n"), ("LATIN1", "t\nf\nt\n")] {
        let database = setup.table(&encoding.to_lowercase(), encoding, "").await;
        publish(&setup.device, "a/1", &[r#""\u00b0C""#, r#""€""#, "21.5"]).await;
        assert_eq!(setup.rig.account_for(NAME, 3).await.delivered, 3);
        let has_json =
            database.sql("select payload_json is not null from mqtt_messages order by arrival");
        assert_eq!(has_json.unwrap(), expected, "{encoding}");
    }
}

/// One trigger looks the device up, and another stands for a statement timeout, which small batches escape.
async fn check_triggers_and_policies(setup: &Setup) {
    let rules = "create function look_up() returns trigger language plpgsql as $$ declare found_one int; begin \
            select 1 into strict found_one where new.payload <> 'unknown'; return new; end $$; \
        create trigger look_up before insert on mqtt_messages for each row execute function look_up(); \
        create function time_out() returns trigger language plpgsql as $$ begin \
            if (select count(*) from added) > 2 then raise query_canceled; end if; return null; end $$; \
        create trigger time_out after insert on mqtt_messages referencing new table as added execute function time_out(); \
        alter table mqtt_messages enable row level security; \
        create policy admits on mqtt_messages for insert with check (payload <> 'foreign')";
    let database = setup.table("rules", "UTF8", rules).await;
    let sent = ["1", "2", "3", "unknown", "4", "foreign", "5", "6", "7", "8"];
    publish(&setup.device, "a/1", &sent).await;
    assert_eq!(setup.rig.account_for(NAME, 10).await.dead_letters, Some(2));
    assert_eq!(payloads(&database), "1 2 3 4 5 6 7 8");
}

/// Their errors seem to blame the content.
async fn check_tables_that_refuse_all(setup: &Setup) {
    for (index, (breaking, mending)) in [
        (
            "alter arrival restart with 3000000000, add small int generated always as (arrival) stored",
            "drop small",
        ),
        ("add constraint never check (false) not valid", "drop constraint never"),
    ]
    .into_iter()
    .enumerate()
    {
        let database = setup.table(&format!("all{index}"), "UTF8", "").await;
        publish(&setup.device, "a/1", &["1"]).await;
        let has_one = |status: &IntegrationStatus| status.delivered == 1;
        setup.rig.until(NAME, "one is stored", has_one).await;
        let alter = |change| database.sql(&format!("alter table mqtt_messages {change}"));
        alter(breaking).unwrap();
        publish(&setup.device, "a/1", &["2", "3"]).await;
        let fails = |status: &IntegrationStatus| status.state == IntegrationState::Failing;
        setup.rig.until(NAME, "it fails", fails).await;
        alter(mending).unwrap();
        assert_eq!(setup.rig.account_for(NAME, 3).await.delivered, 3);
    }
}

impl Setup {
    /// A new database with the product's table, these changes of it, and an integration.
    async fn table(&self, name: &str, encoding: &str, changes: &str) -> Database {
        let creation =
            format!("create database {name} template template0 locale 'C' encoding '{encoding}'");
        self.postgres.sql(&creation).unwrap();
        let target = json!({"postgresql": {
            "host": "127.0.0.1", "port": self.port, "tls": false, "database": name, "username": "writer",
        }});
        self.rig
            .put(NAME, json!({"filters": ["a/#"], "target": target}))
            .await;
        let integration = self.rig.call("get_integration", NAME).await;
        let table = integration["create_table_sql"].as_str().unwrap();
        let database = self.postgres.database(name);
        let statements = format!(
            "{table} alter table mqtt_messages add arrival bigint generated always as identity; \
             grant insert on mqtt_messages to writer; {changes}"
        );
        database.sql(&statements).unwrap();
        database
    }
}

fn payloads(database: &Database) -> String {
    let query =
        "select string_agg(convert_from(payload, 'UTF8'), ' ' order by arrival) from mqtt_messages";
    database.sql(query).unwrap().trim().to_owned()
}
