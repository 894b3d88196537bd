//! Finds the messages of a batch that a target refuses, and keeps the order of the others.

/// The lengths of the parts that are left of a batch. The part at its front is the last one here.
#[derive(Debug)]
pub(super) struct Halving(Vec<usize>);

impl Halving {
    pub(super) fn new(messages: usize) -> Self {
        Self(vec![messages])
    }

    /// How many messages to write next, from the front of those that are left.
    pub(super) fn next_part(&mut self) -> Option<usize> {
        self.0.pop().filter(|messages| *messages > 0)
    }

    /// Puts a part of several messages back, in two halves.
    pub(super) fn halve(&mut self, messages: usize) {
        self.0.extend([messages / 2, messages.div_ceil(2)]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_poisoned_messages_are_left_out() {
        const MESSAGES: usize = 11;
        for poison in 0..1_u32 << MESSAGES {
            let is_good = |message: &usize| poison & (1 << message) == 0;
            let mut left: Vec<usize> = (0..MESSAGES).collect();
            let (mut halving, mut delivered, mut writes) = (Halving::new(MESSAGES), Vec::new(), 0);
            while let Some(part) = halving.next_part() {
                writes += 1;
                if left[..part].iter().all(is_good) {
                    delivered.extend(left.drain(..part));
                } else if part > 1 {
                    halving.halve(part);
                } else {
                    left.remove(0);
                }
            }
            assert!(left.is_empty() && writes <= 1 + 8 * poison.count_ones());
            assert!(delivered.into_iter().eq((0..MESSAGES).filter(is_good)));
        }
    }
}
