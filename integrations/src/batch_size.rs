//! Fits batches to a target that fails if they are too large or take too long.

/// The most messages of the next write.
#[derive(Debug)]
pub(crate) struct BatchSize {
    messages: usize,
    /// From here on it grows by one, because a batch of twice this size has failed.
    doubles_below: usize,
    max: usize,
}

impl BatchSize {
    pub(crate) const fn new(max: usize) -> Self {
        Self {
            messages: max,
            doubles_below: max,
            max,
        }
    }

    pub(crate) const fn get(&self) -> usize {
        self.messages
    }

    pub(crate) fn note_taken(&mut self, messages: usize) {
        let grown = (messages * 2).min(self.doubles_below).max(messages + 1);
        self.messages = grown.max(self.messages).min(self.max);
    }

    pub(crate) const fn note_failed(&mut self, messages: usize) {
        self.messages = messages.div_ceil(2);
        // If a single message fails too, the size was not the cause.
        self.doubles_below = match messages {
            1 => self.max,
            _ => self.messages,
        };
    }
}
