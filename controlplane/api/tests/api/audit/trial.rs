//! Makes requests that write, and checks the entries that they leave in the audit log.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::document::{Operation, operations};
use crate::rig::{Call, Rig, TestResponse};

/// How the resources begin whose states are a part of what GET shows at the path of the write, or come from another path.
const NOT_AS_GET: [&str; 4] = ["quotas", "clients/", "plans/", "users/ada"];
/// Members that entries redact, and the month, which may change between two requests.
const NOT_COMPARED: [&str; 4] = ["url", "keys", "keys_url", "month"];
/// How generated secrets and hashes begin.
const SECRET_STARTS: [&str; 6] = ["tsk_", "tss_", "tsl_", "whsec_", "$argon2", "$2b$"];

/// Makes requests, checks their entries, and remembers every secret on the way.
pub(super) struct Trial<'a> {
    pub(super) rig: &'a Rig,
    /// The API key or the cookie with which `write` calls.
    pub(super) caller: String,
    operations: Vec<Operation>,
    /// The operations that have written an entry.
    audited: BTreeSet<String>,
    secrets: BTreeSet<String>,
    /// The last entry of the last request; null if it has none.
    pub(super) last: Value,
}

impl<'a> Trial<'a> {
    pub(super) fn new(rig: &'a Rig) -> Self {
        Self {
            rig,
            caller: rig.admin.clone(),
            operations: operations(),
            audited: BTreeSet::new(),
            secrets: BTreeSet::from([rig.admin.clone()]),
            last: Value::Null,
        }
    }

    /// Notes a secret that is about to be sent.
    pub(super) fn secret(&mut self, text: &'static str) -> &'static str {
        self.secrets.insert(text.to_owned());
        text
    }

    /// Calls an operation, checks its entries, and compares their states with what GET shows before and after.
    pub(super) async fn write(
        &mut self,
        id: &str,
        path: &str,
        body: Value,
        expected: &[&str],
    ) -> TestResponse {
        let operation = self.operations.iter().find(|operation| operation.id == id);
        let method = operation.expect(id).method.parse().unwrap();
        let mut call = self.rig.call(method, path).by(&self.caller);
        if !body.is_null() {
            call = call.json(&body);
        }
        if id.ends_with("_quotas") {
            call = call.header("if-match", "*");
        }
        let actions = ["/rotate", "/secrets/", "/suspend", "/resume"].into_iter();
        let own = actions.filter_map(|action| path.split_once(action)).next();
        let own = own.map_or(path, |(resource, _)| resource);
        let before = self.rig.get(own).send().await;
        let response = self.check(id, call, expected).await;
        let location = response.headers.get("location");
        let after = self
            .rig
            .get(location.map_or(own, |path| path.to_str().unwrap()));
        let after = after.send().await;
        let resource = self.last["resource"].as_str().unwrap_or_default();
        if !NOT_AS_GET.iter().any(|start| resource.starts_with(start)) {
            for (kept, shown) in [(&self.last["before"], before), (&self.last["after"], after)] {
                if !kept.is_null() && shown.status == 200 {
                    assert_eq!(comparable(kept.clone()), comparable(shown.json()), "{id}");
                }
            }
        }
        response
    }

    /// Sends a request. Its entries, the oldest first, must begin with the `expected` texts, which [`summary`] explains.
    pub(super) async fn check(&mut self, id: &str, call: Call, expected: &[&str]) -> TestResponse {
        let response = call.send().await;
        assert!(response.status < 300, "{id}: {}", response.text);
        self.note_secrets(&response);
        let log = self.rig.get("/v1/platform/audit-log?limit=10");
        let log = log.expect(200).await.json();
        let entries = log["data"].as_array().unwrap().iter().rev();
        let request = response.header("x-request-id");
        let entries: Vec<_> = entries.filter(|one| one["request_id"] == request).collect();
        let found: Vec<_> = entries.iter().copied().map(summary).collect();
        let mut pairs = found.iter().zip(expected);
        let is_equal = pairs.all(|(found, start)| found.starts_with(start));
        assert!(is_equal && found.len() == expected.len(), "{id}: {found:?}");
        for entry in &entries {
            assert_eq!(entry["operation"], id.trim_end_matches("_by_query"));
            assert_eq!(entry["address"], "127.0.0.1");
            assert!(entry["actor"]["id"].is_string() && entry["actor"]["name"].is_string());
            self.audited.insert(id.to_owned());
        }
        self.last = entries.last().map_or(Value::Null, |entry| (*entry).clone());
        response
    }

    fn note_secrets(&mut self, response: &TestResponse) {
        let body: Value = serde_json::from_str(&response.text).unwrap_or_default();
        let pointers = ["/secret", "/token", "/code", "/link/token"].into_iter();
        let shown = pointers.filter_map(|pointer| body.pointer(pointer)?.as_str());
        let cookies = response.headers.get_all("set-cookie").iter();
        let cookies = cookies.filter_map(|line| line.to_str().unwrap().split([';', '=']).nth(1));
        let secrets = shown.chain(cookies).filter(|secret| !secret.is_empty());
        self.secrets.extend(secrets.map(str::to_owned));
    }

    /// An alias is rewritten to its route before it is routed, so it needs no call of its own.
    pub(super) fn assert_complete(&self, exempt: &[&str]) {
        let writes = self.operations.iter().filter(|one| one.method != "GET");
        let ids = writes.map(|operation| operation.id.trim_end_matches("_by_query"));
        let unaudited: BTreeSet<_> = ids.filter(|id| !self.audited.contains(*id)).collect();
        assert_eq!(
            unaudited,
            exempt.iter().copied().collect(),
            "call each new operation in this test, or say in EXEMPT why it writes no entry"
        );
    }

    /// Looks at the table itself, which has more than any reader is shown.
    pub(super) async fn assert_no_secret(&self) {
        let all = sqlx::query_scalar("select entry::text from audit_entries entry");
        let mut owner = self.rig.database.owner().await;
        let rows: Vec<String> = all.fetch_all(&mut owner).await.unwrap();
        assert!(self.secrets.len() > 25, "{:?}", self.secrets);
        let secrets = self.secrets.iter().map(String::as_str);
        for secret in secrets.chain(SECRET_STARTS) {
            let row = rows.iter().find(|row| row.contains(secret));
            assert_eq!(row, None, "has {secret}");
        }
    }
}

/// The logs of an entry, a sign for its states, and its resource, such as `TO +credentials/pump`.
///
/// `T` is the log of a tenant, `O` that of an organization, and `P` only that of the platform. With `+` the entry has only
/// `after`, with `-` only `before`, with `~` both, and with `=` neither.
fn summary(entry: &Value) -> String {
    let has = |member: &str| !entry[member].is_null();
    let logs = match (has("tenant"), has("organization")) {
        (true, true) => "TO",
        (true, false) => "T",
        (false, true) => "O",
        (false, false) => "P",
    };
    let sign = match (has("before"), has("after")) {
        (true, true) => '~',
        (true, false) => '-',
        (false, true) => '+',
        (false, false) => '=',
    };
    format!("{logs} {sign}{}", entry["resource"].as_str().unwrap())
}

fn comparable(mut state: Value) -> Value {
    let members = state.as_object_mut().unwrap();
    members.retain(|name, _| !NOT_COMPARED.contains(&name.as_str()));
    state
}
