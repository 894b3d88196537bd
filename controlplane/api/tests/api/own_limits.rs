//! The limits that the control plane enforces itself, in the situations that the simulation has for those of nodes.
//! `quotas` has their exact bounds. Neither reads the system's clock.

use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::{LIMITS, LimitCode, LimitKind};

use crate::rig::{Rig, Tenant};

/// Far more than the burst of a rate of 1.
const MANY: usize = 20;

struct Case {
    code: LimitCode,
    tenant: Tenant,
    credentials: usize,
}

impl Case {
    /// `null` deletes the override.
    async fn set(&self, rig: &Rig, quota: Value) {
        let path = format!("/v1/platform/tenants/{}/quotas", self.tenant.slug);
        let patch = rig.patch(&path, &json!({"quotas": {self.code.name(): quota}}));
        patch.header("if-match", "*").expect(200).await;
    }

    async fn set_status(&self, rig: &Rig, verb: &str) {
        let path = format!("/v1/tenants/{}/{verb}", self.tenant.slug);
        rig.post(&path, &json!({})).expect(200).await;
    }

    /// Uses more than 1 of the limit. Returns the status of a refusal.
    async fn refusal(&mut self, rig: &Rig) -> Option<u16> {
        if self.code == LimitCode::Integrations {
            return self.refusal_of_two_integrations(rig).await;
        }
        let calls: Vec<_> = if self.code == LimitCode::Credentials {
            let path = format!("/v1/tenants/{}/credentials", self.tenant.slug);
            self.credentials += 2;
            let create = |at| rig.post(&path, &json!({"username": format!("d{at}")}));
            (self.credentials - 2..self.credentials)
                .map(create)
                .collect()
        } else {
            assert_eq!(self.code, LimitCode::ApiRequestsPerSecond, "no probe");
            let ask = |_| rig.call(Method::GET, "/v1/whoami").by(&self.tenant.viewer);
            (0..MANY).map(ask).collect()
        };
        let answers = join_all(calls.into_iter().map(|call| call.send())).await;
        let mut statuses = answers.iter().map(|answer| answer.status);
        statuses.find(|status| *status >= 400)
    }

    /// It deletes them again, because the plan has room for no more.
    async fn refusal_of_two_integrations(&self, rig: &Rig) -> Option<u16> {
        let paths = ["one", "two"]
            .map(|name| format!("/v1/tenants/{}/integrations/{name}", self.tenant.slug));
        let body = crate::integrations::body("http", json!({}));
        let answers = join_all(paths.iter().map(|path| rig.put(path, &body).send())).await;
        join_all(paths.iter().map(|path| rig.delete(path).send())).await;
        answers
            .iter()
            .map(|answer| answer.status)
            .find(|status| *status >= 400)
    }

    async fn expect(&mut self, rig: &Rig, situation: &str, is_refused: bool) {
        let status = if matches!(self.code, LimitCode::Credentials | LimitCode::Integrations) {
            403
        } else {
            429
        };
        let refusal = self.refusal(rig).await;
        assert_eq!(
            refusal,
            is_refused.then_some(status),
            "{}, {situation}",
            self.code
        );
    }
}

async fn run(rig: &Rig, statement: &'static str, name: &str) {
    let mut owner = rig.database.owner().await;
    sqlx::query(statement)
        .bind(name)
        .execute(&mut owner)
        .await
        .unwrap();
}

#[tokio::test]
async fn each_limit_of_the_control_plane_holds_in_every_situation() {
    let mut rig = Rig::start().await;
    for row in LIMITS.iter().filter(|row| row.kind == LimitKind::Api) {
        let mut case = Case {
            code: row.code,
            tenant: rig.tenant(&row.name.replace('_', "-")).await,
            credentials: 0,
        };
        case.set(&rig, json!({"limit": 1})).await;
        case.expect(&rig, "above", true).await;
        case.set(&rig, json!({"limit": row.value_max})).await;
        case.expect(&rig, "raised", false).await;
        case.set(&rig, json!({"limit": 1})).await;
        case.expect(&rig, "lowered", true).await;
        case.set_status(&rig, "suspend").await;
        case.expect(&rig, "suspended", true).await;
        case.set_status(&rig, "resume").await;
        case.expect(&rig, "resumed", true).await;
        let unknown =
            "update plans set limits = limits || jsonb_build_object($1::text || '_soft', 0)";
        run(&rig, unknown, row.name).await;
        rig.restart().await;
        case.expect(&rig, "restarted, beside an unknown limit", true)
            .await;
        case.set(&rig, Value::Null).await;
        case.expect(&rig, "limit deleted", false).await;
        run(
            &rig,
            "update plans set limits = limits - $1::text",
            row.name,
        )
        .await;
        rig.restart().await;
        case.expect(&rig, "never told", false).await;
        let path = format!("/v1/tenants/{}", case.tenant.slug);
        rig.delete(&path).expect(204).await;
        assert!(matches!(case.refusal(&rig).await, Some(401 | 404)));
    }
}
