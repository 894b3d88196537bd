//! How much more a node may cost because of dormant tenants.

use serde::Serialize;

use super::installation::Figures;

/// One figure without dormant tenants, and with them.
#[derive(Debug, Serialize)]
pub(super) struct Aim {
    name: &'static str,
    active: f64,
    with_dormant: f64,
    ratio_max: f64,
}

impl Aim {
    pub(super) fn is_met(&self) -> bool {
        self.with_dormant <= self.ratio_max * self.active
    }
}

#[expect(clippy::cast_precision_loss, reason = "sizes far below 2^52")]
pub(super) fn compare(alone: &Figures, many: &Figures) -> Vec<Aim> {
    let aim = |name, ratio_max, figure: fn(&Figures) -> f64| Aim {
        name,
        active: figure(alone),
        with_dormant: figure(many),
        ratio_max,
    };
    let mut aims = vec![
        aim("Memory, MB", 1.5, |of| of.idle.memory_bytes as f64 / 1e6),
        aim("Idle CPU, ms/s", 2.0, |of| of.idle.cpu_ms_per_second),
        aim("Restart, ms", 2.0, |of| of.restart.connack_ms),
        aim("Start of an ephemeral node, ms", 2.0, |of| {
            of.ephemeral_start.connack_ms
        }),
    ];
    aims.extend(many.connack.as_ref().map(|connack| Aim {
        name: "CONNACK, ms",
        active: connack.active_ms,
        with_dormant: connack.dormant_ms,
        ratio_max: 2.0,
    }));
    aims
}

/// In Markdown.
pub(super) fn table(aims: &[Aim]) -> String {
    let head = "| | active tenants | with dormant ones | ratio | at most |\n|---|---|---|---|---|";
    let lines = aims.iter().map(|aim| {
        let Aim {
            name,
            active,
            with_dormant,
            ratio_max,
        } = aim;
        let ratio = with_dormant / active;
        format!("| {name} | {active:.2} | {with_dormant:.2} | {ratio:.2} | {ratio_max} |")
    });
    format!("{head}\n{}", Vec::from_iter(lines).join("\n"))
}
