//! C10: the counters of the server match what its clients saw, within the documented tolerance.

use super::analysis::Analysis;
use super::history::{Act, Entry, Event, Figure, Tenant};
use super::verdict::{Clause, Judged, Ruling};

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::CountersAgree);
    for (moment, counted) in &analysis.counted {
        ruling.judge();
        let entries = analysis.history.entries();
        let counted_ones = entries.get(counted.since.0..moment.0).unwrap_or_default();
        let seen = seen(counted_ones, counted.tenant, counted.what);
        if seen.abs_diff(counted.count) > counted.tolerance {
            let what = format!(
                "the server counted {} {:?} of tenant {}, clients saw {seen}; the tolerance is {}",
                counted.count, counted.what, counted.tenant.0, counted.tolerance
            );
            ruling.add_offence(what, &[*moment]);
        }
    }
    ruling.end()
}

fn seen(entries: &[Entry], tenant: Tenant, figure: Figure) -> u64 {
    let counted = entries.iter().filter(|entry| match (&entry.event, figure) {
        (Event::Act { who, act }, Figure::Publishes) => {
            who.tenant == tenant && matches!(act, Act::Publish(_))
        }
        (Event::Act { who, act }, Figure::Deliveries) => {
            who.tenant == tenant && matches!(act, Act::Deliver(_))
        }
        (
            Event::NodeEnded { .. }
            | Event::CutOff { .. }
            | Event::Health(_)
            | Event::Quiet
            | Event::Counted(_),
            _,
        ) => false,
    });
    u64::try_from(counted.count()).unwrap_or(u64::MAX)
}
