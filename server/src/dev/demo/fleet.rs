//! The devices of the demo, and what they send when. Everything follows from a device's number and the time.

use std::collections::BTreeMap;
use std::f64::consts::TAU;
use std::time::Duration;

use serde_json::{Value, json};
use tessera_sdk::mqtt::Qos;

/// The devices that report from the road. The last one is asleep nearly always, so its queue grows.
const TRACKERS: u32 = 5;
const THERMOSTATS: u32 = 12;
const COUNTS: [(Kind, u32); 8] = [
    (Kind::Backend, 2),
    (Kind::Tracker, TRACKERS),
    (Kind::Thermostat, THERMOSTATS),
    (Kind::Meter, 6),
    (Kind::Pump, 4),
    (Kind::Gateway, 1),
    (Kind::Camera, 1),
    (Kind::Door, 1),
];
/// Each with its name for people, its latitude and its longitude.
const SITES: [(&str, &str, f64, f64); 3] = [
    ("berlin", "Berlin warehouse", 52.52, 13.40),
    ("lisbon", "Lisbon office", 38.72, -9.14),
    ("oslo", "Oslo cold store", 59.91, 10.75),
];
/// The whole fleet gets busier and quieter with this period.
const TRAFFIC_PERIOD_SECONDS: f64 = 240.0;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Shares the telemetry of all devices with the other backend, and sends commands.
    Backend,
    /// Sleeps with a persistent session.
    Tracker,
    Thermostat,
    /// Speaks MQTT 3.1.1.
    Meter,
    Pump,
    /// Responds to requests.
    Gateway,
    /// Also publishes to a topic that its policy does not allow.
    Camera,
    /// Has a wrong secret.
    Door,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Device {
    pub(super) kind: Kind,
    /// From 1, among those of its kind.
    number: u32,
}

/// A message to publish.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Outgoing {
    pub(super) topic: String,
    pub(super) payload: Vec<u8>,
    pub(super) content_type: &'static str,
    pub(super) qos: Qos,
    pub(super) retain: bool,
}

pub(super) fn devices() -> impl Iterator<Item = Device> {
    COUNTS
        .into_iter()
        .flat_map(|(kind, count)| (1..=count).map(move |number| Device { kind, number }))
}

impl Kind {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Backend => "backend",
            Self::Tracker => "tracker",
            Self::Thermostat => "thermostat",
            Self::Meter => "meter",
            Self::Pump => "pump",
            Self::Gateway => "gateway",
            Self::Camera => "camera",
            Self::Door => "door",
        }
    }
}

impl Device {
    pub(super) fn client_id(self) -> String {
        let width = if self.kind == Kind::Backend { 1 } else { 2 };
        format!("{}-{:0width$}", self.kind.as_str(), self.number)
    }

    /// The name of its credential. The backends share one.
    pub(super) fn username(self) -> String {
        if self.kind == Kind::Backend {
            self.kind.as_str().to_owned()
        } else {
            self.client_id()
        }
    }

    pub(super) fn labels(self) -> BTreeMap<String, String> {
        let all = [
            ("kind", self.kind.as_str()),
            ("site", self.site().0),
            ("firmware", self.firmware()),
        ];
        let count = if self.kind == Kind::Backend {
            1
        } else {
            all.len()
        };
        all.into_iter()
            .take(count)
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect()
    }

    pub(super) fn subscription(self) -> String {
        if self.kind == Kind::Backend {
            return "$share/backend/devices/+/telemetry".to_owned();
        }
        self.topic(if self.kind == Kind::Gateway {
            "requests"
        } else {
            "commands"
        })
    }

    /// How long it stays connected, and how long away after that. Those that never sleep also connect anew now and then, so a
    /// node that was down gets its devices back.
    pub(super) fn awake_and_asleep(self) -> (Duration, Duration) {
        let number = u64::from(self.number);
        let (awake, asleep) = match (self.kind, self.number) {
            (Kind::Tracker, TRACKERS) => (1, 1_800),
            (Kind::Tracker, _) => (6 + 3 * number, 25 + 11 * number),
            _ => (300 + 53 * number + 17 * self.kind as u64, 1),
        };
        (Duration::from_secs(awake), Duration::from_secs(asleep))
    }

    /// The time from one report to the next. `now` is in Unix seconds, here and below.
    pub(super) fn pause(self, now: f64) -> Duration {
        let usual = match self.kind {
            Kind::Meter | Kind::Tracker => 5.0,
            Kind::Backend | Kind::Pump => 6.0,
            Kind::Thermostat => 9.0,
            Kind::Gateway | Kind::Camera | Kind::Door => 20.0,
        };
        let traffic = 1.0 + 0.45 * (TAU * now / TRAFFIC_PERIOD_SECONDS).sin();
        // Otherwise the devices of a kind would all report at the same moment.
        let own = 1.0 + 0.3 * self.wave(now, 17.0);
        Duration::from_secs_f64(usual * own / traffic)
    }

    /// What it retains when it has connected.
    pub(super) fn greeting(self) -> Vec<Outgoing> {
        match (self.kind, self.number) {
            (Kind::Backend, 1) => shared_state(),
            (Kind::Backend, _) => Vec::new(),
            _ => vec![self.status("online"), self.state(None)],
        }
    }

    /// Its will, which it also publishes itself before it sleeps.
    pub(super) fn farewell(self) -> Option<Outgoing> {
        (self.kind != Kind::Backend).then(|| self.status("offline"))
    }

    /// Its report with this number.
    pub(super) fn report(self, count: u32, now: f64) -> Outgoing {
        let reading = |middle: f64, swing: f64, period| {
            ((middle + swing * self.wave(now, period)) * 10.0).round() / 10.0
        };
        let (qos, values) = match self.kind {
            Kind::Backend => return self.command(count),
            Kind::Camera if count.is_multiple_of(2) => {
                return Outgoing::json(
                    "video/lobby/motion".to_owned(),
                    &json!({"zone": "entrance"}),
                    Qos::AtLeastOnce,
                );
            }
            Kind::Thermostat => (
                Qos::AtMostOnce,
                json!({"celsius": reading(21.0, 2.5, 900.0), "humidity": reading(46.0, 8.0, 1_300.0)}),
            ),
            Kind::Meter => (
                Qos::AtLeastOnce,
                json!({"watts": reading(1_800.0, 900.0, 400.0), "volts": reading(230.0, 2.0, 70.0)}),
            ),
            Kind::Pump => (
                Qos::AtLeastOnce,
                json!({"bar": reading(2.4, 0.5, 150.0), "litres_per_minute": reading(120.0, 25.0, 330.0)}),
            ),
            Kind::Tracker => {
                let (_, _, latitude, longitude) = self.site();
                let near = |degrees: f64, period| {
                    (degrees * 1e4 + 300.0 * self.wave(now, period)).round() / 1e4
                };
                (
                    Qos::AtLeastOnce,
                    json!({"latitude": near(latitude, 1_100.0), "longitude": near(longitude, 1_700.0)}),
                )
            }
            Kind::Gateway | Kind::Camera | Kind::Door => (
                Qos::AtMostOnce,
                json!({"cpu_percent": reading(30.0, 20.0, 200.0)}),
            ),
        };
        Outgoing::json(self.topic("telemetry"), &values, qos)
    }

    /// Its retained state, after a command with this payload.
    pub(super) fn state(self, command: Option<&[u8]>) -> Outgoing {
        let command = command.and_then(|payload| serde_json::from_slice::<Value>(payload).ok());
        let state =
            json!({"firmware": self.firmware(), "site": self.site().0, "last_command": command});
        Outgoing::json(self.topic("state"), &state, Qos::AtMostOnce).retained()
    }

    /// The payload of its response to a request.
    pub(super) fn response(self, request: &[u8]) -> String {
        json!({"ok": true, "device": self.client_id(), "request_bytes": request.len()}).to_string()
    }

    fn command(self, count: u32) -> Outgoing {
        let turn = count / 3 + self.number;
        let (kind, number, command) = match count % 3 {
            0 => (
                Kind::Tracker,
                TRACKERS,
                json!({"command": "locate", "attempt": 1 + count / 3}),
            ),
            1 => (
                Kind::Thermostat,
                1 + turn % THERMOSTATS,
                json!({"command": "set_target", "celsius": 19 + turn % 5}),
            ),
            _ => (
                Kind::Tracker,
                1 + turn % (TRACKERS - 1),
                json!({"command": "locate"}),
            ),
        };
        Outgoing::json(
            Self { kind, number }.topic("commands"),
            &command,
            Qos::AtLeastOnce,
        )
    }

    fn status(self, text: &str) -> Outgoing {
        Outgoing::text(self.topic("status"), text).retained()
    }

    fn topic(self, last_level: &str) -> String {
        format!("devices/{}/{last_level}", self.client_id())
    }

    const fn site(self) -> (&'static str, &'static str, f64, f64) {
        SITES[(self.number as usize - 1) % SITES.len()]
    }

    const fn firmware(self) -> &'static str {
        if self.number.is_multiple_of(4) {
            "2.3.0"
        } else {
            "2.4.1"
        }
    }

    /// From -1 to 1, with a phase of its own.
    fn wave(self, now: f64, period_seconds: f64) -> f64 {
        (TAU * now / period_seconds + 2.4 * f64::from(self.number)).sin()
    }
}

impl Outgoing {
    fn json(topic: String, value: &Value, qos: Qos) -> Self {
        Self {
            content_type: "application/json",
            qos,
            ..Self::text(topic, &value.to_string())
        }
    }

    fn text(topic: String, text: &str) -> Self {
        Self {
            topic,
            payload: text.into(),
            content_type: "text/plain",
            qos: Qos::AtLeastOnce,
            retain: false,
        }
    }

    const fn retained(mut self) -> Self {
        self.retain = true;
        self
    }
}

/// What the first backend retains for all devices.
fn shared_state() -> Vec<Outgoing> {
    let schedule = json!({"weekdays": [{"from": "06:30", "celsius": 21}, {"from": "19:00", "celsius": 17}], "weekend": {"celsius": 16}});
    let of_sites = SITES.into_iter().flat_map(|(site, name, ..)| {
        [
            Outgoing::text(format!("sites/{site}/name"), name),
            Outgoing::json(
                format!("sites/{site}/hvac/schedule"),
                &schedule,
                Qos::AtLeastOnce,
            ),
        ]
    });
    let image = Outgoing {
        payload: (0..=u8::MAX)
            .map(|byte| byte.wrapping_mul(167))
            .cycle()
            .take(2_048)
            .collect(),
        content_type: "application/octet-stream",
        ..Outgoing::text("firmware/thermostat/2.4.1/image".to_owned(), "")
    };
    of_sites.chain([image]).map(Outgoing::retained).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fleet_sends_a_few_messages_a_second_at_a_rate_that_varies() {
        let rate = |second: u32| {
            devices()
                .map(|device| 1.0 / device.pause(1.8e9 + f64::from(second)).as_secs_f64())
                .sum::<f64>()
        };
        let (lowest, highest) = (0..600)
            .map(rate)
            .fold((f64::MAX, 0.0_f64), |(low, high), rate| {
                (low.min(rate), high.max(rate))
            });
        assert!(
            lowest > 1.0 && highest < 10.0 && highest > 2.0 * lowest,
            "{lowest} to {highest}"
        );
    }

    #[test]
    fn every_command_goes_to_a_device_that_subscribes_to_it() {
        let subscriptions: Vec<_> = devices().map(Device::subscription).collect();
        for backend in devices().filter(|device| device.kind == Kind::Backend) {
            for count in (0..100).chain([u32::MAX]) {
                assert!(subscriptions.contains(&backend.report(count, 0.0).topic));
            }
        }
    }
}
