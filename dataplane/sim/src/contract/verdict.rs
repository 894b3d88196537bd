//! The result of a check.

use std::fmt;

use super::history::{History, Moment};

/// A clause of the contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Clause {
    /// C1: messages acknowledged at QoS 1 or 2 reach the persistent sessions that subscribed before.
    AcknowledgedIsDelivered,
    /// C2: every delivered message was published in the same tenant, and a filter of the receiver matches it.
    DeliveryHasACause,
    /// C3: messages of one publisher are delivered in order. A later copy comes only where MQTT
    /// requires it. A retained message does not follow a newer live one.
    InOrder,
    /// C4: a QoS 2 message is delivered at most once.
    ExactlyOnce,
    /// C5: the retained message of a topic is a linearizable register. A subscriber ends up with its value.
    RetainedIsARegister,
    /// C6: a client identifier has one owner.
    OneOwner,
    /// C7: a subscription takes effect with SUBACK and ends with UNSUBACK. One member of a group gets each message.
    SubscriptionsTakeEffect,
    /// C8: a will is published once if its connection ends without a normal DISCONNECT, otherwise never. It comes
    /// before the messages of the client's next connection.
    WillsFireOnce,
    /// C9: expired messages are not delivered.
    ExpiredIsNotDelivered,
    /// C10: the counters of the server match what clients see.
    CountersAgree,
}

impl Clause {
    /// All of them, in order.
    pub const ALL: [Self; 10] = [
        Self::AcknowledgedIsDelivered,
        Self::DeliveryHasACause,
        Self::InOrder,
        Self::ExactlyOnce,
        Self::RetainedIsARegister,
        Self::OneOwner,
        Self::SubscriptionsTakeEffect,
        Self::WillsFireOnce,
        Self::ExpiredIsNotDelivered,
        Self::CountersAgree,
    ];

    /// Its number and name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::AcknowledgedIsDelivered => "C1 acknowledged is delivered",
            Self::DeliveryHasACause => "C2 a delivery has a cause",
            Self::InOrder => "C3 in order",
            Self::ExactlyOnce => "C4 exactly once",
            Self::RetainedIsARegister => "C5 retained is a register",
            Self::OneOwner => "C6 one owner",
            Self::SubscriptionsTakeEffect => "C7 subscriptions take effect",
            Self::WillsFireOnce => "C8 wills fire once",
            Self::ExpiredIsNotDelivered => "C9 expired is not delivered",
            Self::CountersAgree => "C10 counters agree",
        }
    }
}

impl fmt::Display for Clause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// One case in which a clause was broken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offence {
    pub clause: Clause,
    /// What is wrong, as text.
    pub what: String,
    /// The entries that show it, as text and in order.
    pub entries: Vec<String>,
}

impl fmt::Display for Offence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.clause, self.what)?;
        for entry in &self.entries {
            write!(f, "\n    {entry}")?;
        }
        Ok(())
    }
}

/// The result of one clause.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Judged {
    pub clause: Clause,
    /// How many things were checked: messages, deliveries or connections. If 0, the result means nothing.
    pub judged: u64,
    /// The first offences, at most [`OFFENCES_MAX`].
    pub offences: Vec<Offence>,
    /// Why the clause could not be checked completely. `None` if it could.
    pub undecided: Option<String>,
}

/// Largest number of offences that are kept for one clause.
pub const OFFENCES_MAX: usize = 20;

/// The result of all clauses together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// No clause was broken.
    Holds,
    /// At least one clause was broken.
    Broken,
    /// No broken clause was found, but the history is not enough to be sure.
    Inconclusive,
}

/// Everything that the checker found in a history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    pub clauses: Vec<Judged>,
    /// Why the history cannot prove that the contract holds. `None` if it can.
    pub inconclusive: Option<String>,
}

impl Report {
    pub fn verdict(&self) -> Verdict {
        let is_undecided = self.clauses.iter().any(|clause| clause.undecided.is_some());
        if self.offences().next().is_some() {
            Verdict::Broken
        } else if self.inconclusive.is_some() || is_undecided {
            Verdict::Inconclusive
        } else {
            Verdict::Holds
        }
    }

    pub fn offences(&self) -> impl Iterator<Item = &Offence> {
        self.clauses.iter().flat_map(|clause| &clause.offences)
    }

    /// How many things were checked for a clause.
    pub fn judged(&self, clause: Clause) -> u64 {
        let found = self.clauses.iter().find(|judged| judged.clause == clause);
        found.map_or(0, |judged| judged.judged)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for judged in &self.clauses {
            let word = if !judged.offences.is_empty() {
                "broken"
            } else if judged.undecided.is_some() {
                "undecided"
            } else if judged.judged == 0 {
                "nothing to check"
            } else {
                "holds"
            };
            writeln!(f, "{}: {word}, {} checked", judged.clause, judged.judged)?;
            if let Some(why) = &judged.undecided {
                writeln!(f, "  undecided: {why}")?;
            }
            for offence in &judged.offences {
                writeln!(f, "  {offence}")?;
            }
        }
        match &self.inconclusive {
            Some(why) => writeln!(f, "inconclusive: {why}"),
            None => Ok(()),
        }
    }
}

/// Collects the result of one clause.
#[derive(Debug)]
pub(crate) struct Ruling<'a> {
    history: &'a History,
    found: Judged,
}

impl<'a> Ruling<'a> {
    pub(crate) const fn new(history: &'a History, clause: Clause) -> Self {
        let found = Judged {
            clause,
            judged: 0,
            offences: Vec::new(),
            undecided: None,
        };
        Self { history, found }
    }

    /// Counts one thing that was checked.
    pub(crate) const fn judge(&mut self) {
        self.found.judged += 1;
    }

    /// Adds an offence. The entries at `moments` show it.
    pub(crate) fn add_offence(&mut self, what: String, moments: &[Moment]) {
        if self.found.offences.len() >= OFFENCES_MAX {
            return;
        }
        let mut moments = moments.to_vec();
        moments.sort_unstable();
        moments.dedup();
        let entries = moments.iter().filter_map(|moment| self.entry_text(*moment));
        self.found.offences.push(Offence {
            clause: self.found.clause,
            what,
            entries: entries.collect(),
        });
    }

    pub(crate) fn undecided(&mut self, why: String) {
        self.found.undecided = Some(why);
    }

    pub(crate) fn end(self) -> Judged {
        self.found
    }

    fn entry_text(&self, moment: Moment) -> Option<String> {
        let entry = self.history.entries().get(moment.0)?;
        Some(format!("#{} {entry}", moment.0))
    }
}
