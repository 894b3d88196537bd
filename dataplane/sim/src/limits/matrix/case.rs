//! One row with one version of MQTT.

use std::fmt;

use serde_json::json;
use tessera_mqtt::Packet;
use tessera_tenancy::{
    ChangeBody, LimitCode, LimitKind, LimitValues, SettingRow, TenantRecord, TenantStatus,
    TenantUsage,
};
use tokio::time::sleep;

use super::{Then, Told};
use crate::limits::amounts::Attempt;
use crate::limits::device::{ARRIVAL, Device, Failure, Outcome, Refusal, Stop, holds, prepared};
use crate::limits::nodes::Tenant;
use crate::limits::probes::{Probe, Sees, Use};
use crate::limits::settings::Feature;
use crate::limits::traffic::{self, Worker};

/// A setting is on from so many units on, and uses from this number on need it.
const FEATURE_UNITS: u64 = 3;
/// A value that holds if none was set is tried if it is at most this.
const UNSET_TRIED_MAX: u64 = 128;

#[derive(Debug, Clone, Copy)]
pub(super) enum Row {
    Limit(LimitCode),
    Setting(&'static SettingRow),
}

/// The check of one limit or setting with one version of MQTT.
#[derive(Debug)]
pub(super) struct Case<'a> {
    tenant: Tenant<'a>,
    row: Row,
    what: Use,
    sees: Sees,
    told: Told,
    attempts: usize,
    /// Clients that use the limit for as long as they are connected.
    staying: Vec<Device>,
    /// They are gone, so one unit has to be free again.
    has_lost_clients: bool,
    workers: Vec<Worker<'a>>,
}

impl<'a> Case<'a> {
    pub(super) const fn new(tenant: Tenant<'a>, row: Row, probe: Probe) -> Self {
        Self {
            tenant,
            row,
            what: probe.what,
            sees: if tenant.version.is_v5() {
                probe.v5
            } else {
                probe.v3
            },
            told: Told::Never,
            attempts: 0,
            staying: Vec::new(),
            has_lost_clients: false,
            workers: Vec::new(),
        }
    }

    pub(super) fn tell(&mut self, told: Told) -> Outcome {
        self.told = told;
        match (told, self.row) {
            (Told::Deleted, _) => self.tenant.push(&ChangeBody::TenantRemoved),
            (_, Row::Limit(code)) => self.tenant.set(|record| self.fill_limit(record, code)),
            (_, Row::Setting(row)) => self.tenant.set(|record| self.fill_setting(record, row)),
        }
    }

    pub(super) fn forget_connections(&mut self) {
        self.has_lost_clients |= !self.staying.is_empty();
        self.staying.clear();
        self.workers.clear();
    }

    pub(super) async fn expect(&mut self, then: Then) -> Outcome {
        match then {
            Then::Closed => return self.expect_closed().await,
            Then::Passes(n) => self.attempt(n).await?,
            Then::Stopped(n, units) => {
                if std::mem::take(&mut self.has_lost_clients) {
                    prepared(self.attempt(1).await)?;
                }
                self.expect_stopped(n, units).await?;
            }
        }
        if self.told == Told::Never {
            self.expect_value_if_unset().await?;
        }
        // No change of a limit ends a connection.
        for device in &mut self.staying {
            device.ask(Packet::PingReq).await?;
        }
        Ok(())
    }

    /// The tenant is told that the limit was exceeded, and only if it was.
    pub(super) fn expect_counted(
        &self,
        then: Then,
        before: &[TenantUsage],
        after: &[TenantUsage],
    ) -> Outcome {
        let Row::Limit(code) = self.row else {
            return Ok(());
        };
        let kind = code.row().kind;
        let is_exceeded = match then {
            Then::Closed => return Ok(()),
            _ if self.sees == Sees::Nothing => false,
            Then::Passes(_) if self.told == Told::Never => tried_if_unset(code).is_some(),
            Then::Passes(_) => self.told == Told::Observed && kind.is_measured(),
            Then::Stopped(..) => true,
        };
        let count = self.tenant.exceeded(after, code) - self.tenant.exceeded(before, code);
        holds(
            !code.row().is_counted() || (count > 0) == is_exceeded,
            format_args!("counted as exceeded {count} times"),
        )
    }

    fn fill_limit(&self, record: &mut TenantRecord, code: LimitCode) -> Outcome {
        let (unset, unit) = (LimitValues::UNSET, self.unit());
        let with = |units| LimitValues::UNSET.with(code, Some(units * unit));
        let unknown = format!("{code}_soft");
        record.limits = match self.told {
            Told::Units(units) => with(units),
            Told::WithUnknownRow => with(1).with_named(&unknown, Some(9 * unit)),
            Told::OnlyUnknown => unset.with_named(&unknown, Some(0)),
            Told::Observed if code.row().kind.is_measured() => unset.observing(code, unit),
            Told::Unlimited | Told::Observed => unset.with(code, None),
            Told::Never | Told::Suspended | Told::Deleted => unset,
        };
        // With the other values a publisher would not notice a full queue, and no rate would be named to it.
        let settings = json!({"queue_overflow": "refuse_publisher", "over_rate": "refuse"});
        record.settings = serde_json::from_value(settings)?;
        record.status = self.status();
        Ok(())
    }

    fn fill_setting(&self, record: &mut TenantRecord, row: &SettingRow) -> Outcome {
        let Use::Feature(feature, off) = self.what else {
            return Err("the probe of a setting tries a feature".into());
        };
        let settings = match self.told {
            Told::Units(..FEATURE_UNITS) => json!({row.name: off}),
            Told::WithUnknownRow => json!({row.name: off, "color": "red"}),
            Told::OnlyUnknown => json!({row.name: "sometimes"}),
            Told::Units(_) | Told::Unlimited | Told::Observed => json!({row.name: row.default}),
            Told::Never | Told::Suspended | Told::Deleted => json!({}),
        };
        record.settings = serde_json::from_value(settings)?;
        if let Some(code) = feature.limit() {
            record.limits = LimitValues::UNSET.with(code, Some(1));
        }
        record.status = self.status();
        Ok(())
    }

    fn status(&self) -> TenantStatus {
        match self.told == Told::Suspended {
            true => TenantStatus::Suspended,
            false => TenantStatus::Active,
        }
    }

    fn unit(&self) -> u64 {
        match self.what {
            Use::Amount(_, unit) => unit,
            Use::Rate(traffic) => traffic.cost() * self.worker_count() as u64,
            Use::Feature(..) => 1,
        }
    }

    fn worker_count(&self) -> usize {
        match self.row {
            Row::Limit(code) => traffic::workers_for(self.tenant, code),
            Row::Setting(_) => 0,
        }
    }

    async fn attempt(&mut self, n: usize) -> Outcome {
        self.attempts += 1;
        let (tenant, name) = (self.tenant, &format!("n{}", self.attempts));
        match self.what {
            Use::Amount(what, unit) => {
                let staying = &mut self.staying;
                Attempt {
                    tenant,
                    n,
                    unit,
                    name,
                    staying,
                }
                .make(what)
                .await
            }
            Use::Rate(traffic) => {
                let missing = self.workers.len()..self.worker_count();
                self.workers
                    .extend(missing.map(|node| Worker::new(tenant, traffic, node)));
                traffic::keep_up(&mut self.workers, n.try_into()?).await
            }
            Use::Feature(feature, _) if (n as u64) < FEATURE_UNITS => {
                feature.do_without(tenant, n, name).await
            }
            Use::Feature(feature, _) => feature.try_it(tenant, n, name).await,
        }
    }

    async fn expect_stopped(&mut self, n: usize, units: u64) -> Outcome {
        let stop = match self.attempt(n).await {
            Ok(()) => return holds(self.sees == Sees::Nothing, format_args!("use {n} passes")),
            Err(Failure::Stopped(stop)) => stop,
            wrong @ Err(Failure::Wrong(_)) => return wrong,
        };
        let is_right = match (self.sees, &stop) {
            (Sees::Code(code) | Sees::TryLater(code), Stop::Refused(refusal)) => {
                refusal.code == code
                    && (!self.tenant.version.is_v5() || self.is_explained(refusal, units))
            }
            (Sees::Closed, Stop::Closed)
            | (Sees::Dropped, Stop::Dropped)
            | (Sees::Slow, Stop::Slow)
            | (Sees::Less, Stop::Less) => true,
            _ => false,
        };
        holds(
            is_right,
            format_args!("{stop:?} in place of {:?}", self.sees),
        )
    }

    /// Whether the client learns which limit it has met, its value, and when to try again if that helps.
    fn is_explained(&self, refusal: &Refusal, units: u64) -> bool {
        let name = match self.row {
            Row::Limit(code) => code.name(),
            Row::Setting(row) => row.name,
        };
        let (name, value) = match self.what {
            // A client of another user gets the same answer, whatever the setting is, so it names none.
            Use::Feature(Feature::Handover, _) => return refusal.text.is_some(),
            Use::Feature(feature, off) => {
                let limit = feature.limit().map(|code| (code.name(), "1".to_owned()));
                limit.unwrap_or_else(|| (name, off.to_owned()))
            }
            Use::Amount(..) | Use::Rate(_) => (name, (units * self.unit()).to_string()),
        };
        let told = |property| refusal.properties.get(property);
        refusal.text.is_some()
            && (told("limit"), told("value")) == (Some(name), Some(&value))
            && told("retry_after").is_some() == matches!(self.sees, Sees::TryLater(_))
    }

    /// A limit of a connection that was never set has the value of its row.
    async fn expect_value_if_unset(&mut self) -> Outcome {
        let Row::Limit(code) = self.row else {
            return Ok(());
        };
        let Some(value) = tried_if_unset(code) else {
            return Ok(());
        };
        let n = usize::try_from(value)?;
        self.attempt(n).await?;
        self.expect_stopped(n + 1, value).await
    }

    async fn expect_closed(&mut self) -> Outcome {
        sleep(ARRIVAL).await;
        let is_open = self.staying.iter_mut().any(Device::is_open);
        self.forget_connections();
        holds(!is_open, "a connection is still open")?;
        let is_banned = self.told == Told::Suspended && self.tenant.version.is_v5();
        let code = if is_banned { 0x8A } else { 0x87 };
        for node in 0..self.tenant.nodes.count() {
            match self.tenant.connect(node, "c").await {
                Err(Failure::Stopped(Stop::Refused(refusal))) if refusal.code == code => {}
                other => return Err(format!("CONNECT: {:?}", other.map(drop)).into()),
            }
        }
        Ok(())
    }
}

/// The value that holds if none was set, if the check goes beyond it.
fn tried_if_unset(code: LimitCode) -> Option<u64> {
    let row = code.row();
    row.if_unset
        .filter(|value| *value <= UNSET_TRIED_MAX && row.kind == LimitKind::Connection)
}

impl fmt::Display for Case<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self.row {
            Row::Limit(code) => code.name(),
            Row::Setting(row) => row.name,
        };
        write!(f, "{name}, {:?}", self.tenant.version)
    }
}
