//! C1: a message that was acknowledged at QoS 1 or 2 reaches every persistent session that had
//! subscribed before it was published. A persistent session is still there when its client reconnects.

use super::analysis::{Analysis, SessionFaultKind};
use super::due::judge_deliveries;
use super::verdict::{Clause, Judged, Ruling};

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::AcknowledgedIsDelivered);
    judge_deliveries(analysis, true, &mut ruling);
    for _ in 0..analysis.sessions_judged {
        ruling.judge();
    }
    for fault in &analysis.session_faults {
        let what = match fault.kind {
            SessionFaultKind::Lost => "the server lost a session",
            SessionFaultKind::Impossible => {
                "the server says that a session is present, but there was none"
            }
            // C9 checks this.
            SessionFaultKind::Expired => continue,
        };
        ruling.add_offence(what.to_owned(), &fault.moments);
    }
    ruling.end()
}
