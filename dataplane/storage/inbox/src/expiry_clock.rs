//! The clock by which the sessions of one tenant expire. It stands still while the tenant is locked out.
//!
//! Sessions store their end in the time of this clock. So a pause changes one row, however many sessions there are.

use tessera_store_base::{Reader, Writer};

/// The group's time without the pauses. The default has never paused, so it shows the group's time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct ExpiryClock {
    /// The length of all pauses before the last one.
    earlier_pauses_ms: u64,
    /// What the clock showed during the last pause.
    stopped_at_ms: u64,
    last_pause: Pause,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pause {
    Ongoing,
    Ended { length_ms: u64 },
}

impl Default for Pause {
    fn default() -> Self {
        Self::Ended { length_ms: 0 }
    }
}

impl ExpiryClock {
    pub(crate) fn is_paused(self) -> bool {
        self.last_pause == Pause::Ongoing
    }

    pub(crate) fn has_ever_paused(self) -> bool {
        self != Self::default()
    }

    /// What the clock shows at this time of the group.
    pub(crate) fn time_at(self, group_ms: u64) -> u64 {
        self.behind_ms().map_or(self.stopped_at_ms, |behind_ms| {
            group_ms.saturating_sub(behind_ms)
        })
    }

    /// The time of the group at which the clock reaches `due_ms`. `None`: it is paused before that.
    pub(crate) fn reaches(self, due_ms: u64) -> Option<u64> {
        let behind_ms = match due_ms <= self.stopped_at_ms {
            true => self.earlier_pauses_ms,
            false => self.behind_ms()?,
        };
        Some(due_ms.saturating_add(behind_ms))
    }

    /// Pauses or resumes the clock at this time of the group. Repeating it changes nothing.
    pub(crate) fn set_paused(&mut self, is_paused: bool, group_ms: u64) {
        match (self.behind_ms(), is_paused) {
            (Some(behind_ms), true) => {
                *self = Self {
                    earlier_pauses_ms: behind_ms,
                    stopped_at_ms: self.time_at(group_ms),
                    last_pause: Pause::Ongoing,
                };
            }
            (None, false) => {
                let began_ms = self.stopped_at_ms.saturating_add(self.earlier_pauses_ms);
                self.last_pause = Pause::Ended {
                    length_ms: group_ms.saturating_sub(began_ms),
                };
            }
            (Some(_), false) | (None, true) => {}
        }
    }

    /// The same clock in a backup whose times are all shifted.
    pub(crate) fn shifted(mut self, by_ms: i64) -> Self {
        if self.has_ever_paused() {
            self.stopped_at_ms = self.stopped_at_ms.saturating_add_signed(by_ms);
        }
        self
    }

    pub(crate) fn write(self, out: &mut Writer) {
        out.varint(self.earlier_pauses_ms)
            .varint(self.stopped_at_ms);
        out.optional_varint(match self.last_pause {
            Pause::Ongoing => None,
            Pause::Ended { length_ms } => Some(length_ms),
        });
    }

    /// A clock that has never paused is stored only if other fields follow, so that the row keeps the form of lower cluster levels.
    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let clock = Self {
            earlier_pauses_ms: reader.varint()?,
            stopped_at_ms: reader.varint()?,
            last_pause: reader
                .optional_varint()?
                .map_or(Pause::Ongoing, |length_ms| Pause::Ended { length_ms }),
        };
        (clock.has_ever_paused() || !reader.rest().is_empty()).then_some(clock)
    }

    /// How far the running clock is behind the group's time. `None`: it is paused.
    const fn behind_ms(self) -> Option<u64> {
        match self.last_pause {
            Pause::Ongoing => None,
            Pause::Ended { length_ms } => Some(self.earlier_pauses_ms.saturating_add(length_ms)),
        }
    }
}
