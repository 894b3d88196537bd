//! C7: after a SUBACK, the client receives everything that is published, as long as its connection lasts. After an
//! UNSUBACK it receives nothing that is published later. Each message goes to one member of a shared subscription.

use super::analysis::{Analysis, Received, Sub};
use super::due::judge_deliveries;
use super::groups_share;
use super::history::Moment;
use super::verdict::{Clause, Judged, Ruling};

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::SubscriptionsTakeEffect);
    judge_deliveries(analysis, false, &mut ruling);
    for received in &analysis.received {
        judge_ended(analysis, received, &mut ruling);
    }
    groups_share::judge(analysis, &mut ruling);
    ruling.end()
}

fn judge_ended(analysis: &Analysis<'_>, received: &Received<'_>, ruling: &mut Ruling<'_>) {
    let Some(message) = received.message().and_then(|id| analysis.messages.get(&id)) else {
        return;
    };
    let subs: Vec<&Sub> = analysis.subs_for(received.key, &message.topic).collect();
    let ended = subs.iter().filter(|sub| sub.session == received.session);
    let ended: Vec<Moment> = ended.filter_map(|sub| sub.unsubscribed).collect();
    let Some(last) = ended.iter().filter(|end| **end < received.moment).max() else {
        return;
    };
    ruling.judge();
    let begun = message.begun();
    if !subs.iter().any(|sub| sub.may_exist(begun, received.moment)) {
        let what = format!(
            "message {} was published after the UNSUBACK of client {} of tenant {}, and still delivered",
            message.id.0, received.key.1.0, received.key.0.0
        );
        ruling.add_offence(what, &[*last, begun, received.moment]);
    }
}
