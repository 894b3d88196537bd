//! Which messages the owner of an integration's session has not sent. Its acknowledgements tell the shard their number.

use std::collections::VecDeque;
use std::ops::Range;

/// An acknowledgement that also says what was not delivered. It has the totals of one owner, so repeating it changes nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Settlement {
    /// The sequence number at which the owner began.
    pub(crate) from: u64,
    /// All messages with smaller numbers leave the queue.
    pub(crate) below: u64,
    /// How many of `from..below` the owner has not sent.
    pub(crate) unsent: u64,
    /// Whether the others are counted. That needs [`ClusterLevel::KEEPS_ACKNOWLEDGED`](tessera_tenancy::ClusterLevel).
    pub(crate) is_counted: bool,
}

/// What one owner has left out.
#[derive(Debug)]
pub(crate) struct UnsentMessages {
    settled: Settlement,
    /// Numbers that are not settled, in order. A sent message lies between any two ranges, so the window bounds them.
    ranges: VecDeque<Range<u64>>,
}

impl UnsentMessages {
    pub(crate) const fn new(from: u64) -> Self {
        Self {
            settled: Settlement {
                from,
                below: from,
                unsent: 0,
                is_counted: false,
            },
            ranges: VecDeque::new(),
        }
    }

    /// Replaces what is known from the number `from` on, because messages may be fetched twice. `unsent` is in order.
    pub(crate) fn note(&mut self, from: u64, unsent: impl Iterator<Item = Range<u64>>) {
        let kept = self.ranges.partition_point(|range| range.start < from);
        self.ranges.truncate(kept);
        if let Some(last) = self.ranges.back_mut() {
            last.end = last.end.min(from);
        }
        let open = unsent.map(|range| range.start.max(self.settled.below)..range.end);
        for range in open.filter(|range| !range.is_empty()) {
            match self.ranges.back_mut() {
                Some(last) if last.end == range.start => last.end = range.end,
                Some(_) | None => self.ranges.push_back(range),
            }
        }
    }

    /// The client has acknowledged all that it was sent below this number.
    pub(crate) fn settle(&mut self, below: u64) -> Settlement {
        while let Some(first) = self.ranges.front_mut().filter(|first| first.start < below) {
            let end = first.end.min(below);
            self.settled.unsent += end - first.start;
            first.start = end;
            if end == first.end {
                self.ranges.pop_front();
            }
        }
        self.settled.below = self.settled.below.max(below);
        self.settled
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_counts_once_however_often_it_is_fetched_or_settled() {
        let mut unsent = UnsentMessages::new(10);
        unsent.note(10, [10..13, 15..16, 18..19].into_iter());
        unsent.note(17, [17..19, 19..20].into_iter());
        let totals = [12, 11, 17, 30, 30].map(|below| unsent.settle(below));
        assert_eq!(
            totals.map(|total| (total.below, total.unsent)),
            [(12, 2), (12, 2), (17, 4), (30, 7), (30, 7)]
        );
    }
}
