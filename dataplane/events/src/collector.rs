//! Hands events to those who collect them.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tessera_tenancy::TenantId;

use crate::event::Event;
use crate::logged::LogReaders;
use crate::sample::Samples;

/// A type of event that a busy or broken device causes again and again. Only some are told.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sampled {
    /// [`Event::PublishRefused`]
    PublishRefused,
    /// [`Event::SubscriptionRefused`]
    SubscriptionRefused,
    /// [`Event::LimitReached`]
    LimitReached,
}

/// An event, and when it happened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Occurrence {
    /// Unix milliseconds.
    pub at_ms: u64,
    /// What happened.
    pub event: Event,
}

/// Gets events.
pub trait EventCollector: Send + Sync + fmt::Debug {
    /// Whether it wants the events of a tenant. Refused connections come in any case. The answer holds until
    /// [`Events::forget_answers`].
    fn wants(&self, tenant: TenantId) -> bool;

    /// Takes an event, also one that it does not want. Connections of all tenants call this: it must not wait for
    /// anything.
    fn report(&self, tenant: TenantId, occurrence: &Occurrence);
}

/// Who collects events on this node. Cheap to clone. By default nobody.
#[derive(Debug, Clone, Default)]
pub struct Events(Arc<Collectors>);

#[derive(Debug, Default)]
struct Collectors {
    collectors: Vec<Arc<dyn EventCollector>>,
    log_readers: Option<Arc<dyn LogReaders>>,
    /// Increased when the answers of [`EventCollector::wants`] may change.
    generation: AtomicU64,
}

impl Events {
    /// Every event goes to each of them.
    #[must_use]
    pub fn new(collectors: Vec<Arc<dyn EventCollector>>) -> Self {
        Self(Arc::new(Collectors {
            collectors,
            ..Collectors::default()
        }))
    }

    /// The same, and events that go into a tenant's event log instead are read by `readers`.
    #[must_use]
    pub fn with_log_readers(
        collectors: Vec<Arc<dyn EventCollector>>,
        readers: Arc<dyn LogReaders>,
    ) -> Self {
        Self(Arc::new(Collectors {
            collectors,
            log_readers: Some(readers),
            ..Collectors::default()
        }))
    }

    /// Who reads the event logs of tenants.
    #[must_use]
    pub fn log_readers(&self) -> Option<&dyn LogReaders> {
        self.0.log_readers.as_deref()
    }

    /// Whether nobody collects events.
    #[must_use]
    pub fn is_off(&self) -> bool {
        self.0.collectors.is_empty()
    }

    /// The configuration of a tenant has changed: collectors must be asked again what they want.
    pub fn forget_answers(&self) {
        self.0.generation.fetch_add(1, Ordering::AcqRel);
    }

    /// Tells an event whether somebody wants it or not.
    pub fn report(&self, tenant: TenantId, at_ms: u64, event: Event) {
        if self.is_off() {
            return;
        }
        let occurrence = Occurrence { at_ms, event };
        for collector in &self.0.collectors {
            collector.report(tenant, &occurrence);
        }
    }

    /// For a tenant that has connections here.
    #[must_use]
    pub fn of_tenant(&self, tenant: TenantId) -> TenantEvents {
        TenantEvents {
            events: self.clone(),
            tenant,
            answer: AtomicU64::new(NOT_ASKED),
            samples: Default::default(),
        }
    }
}

/// No generation ever has this answer.
const NOT_ASKED: u64 = u64::MAX;

/// Tells the events of one tenant, if somebody wants them.
#[derive(Debug)]
pub struct TenantEvents {
    events: Events,
    tenant: TenantId,
    /// Twice the generation in which collectors were asked, plus 1 if one of them wants events.
    answer: AtomicU64,
    samples: [Samples; 3],
}

impl TenantEvents {
    /// Whether somebody wants the tenant's events.
    #[must_use]
    pub fn are_wanted(&self) -> bool {
        // Before the collectors are asked: if their answers change in between, they are only asked again sooner.
        let generation = self.events.0.generation.load(Ordering::Acquire);
        let answer = self.answer.load(Ordering::Relaxed);
        if answer >> 1 == generation {
            return answer & 1 == 1;
        }
        let mut collectors = self.events.0.collectors.iter();
        let are_wanted = collectors.any(|collector| collector.wants(self.tenant));
        let answer = generation << 1 | u64::from(are_wanted);
        self.answer.store(answer, Ordering::Relaxed);
        are_wanted
    }

    /// Tells an event. It is made only if somebody wants it.
    pub fn report(&self, at_ms: impl FnOnce() -> u64, event: impl FnOnce() -> Event) {
        if self.are_wanted() {
            self.events.report(self.tenant, at_ms(), event());
        }
    }

    /// Tells at most one event a second of a type. `event` gets the number that it stands for. `now` is any monotonic
    /// time.
    pub fn report_sample(
        &self,
        kind: Sampled,
        (now, at_ms): (Duration, impl FnOnce() -> u64),
        event: impl FnOnce(u64) -> Event,
    ) {
        if self.are_wanted()
            && let Some(count) = self.samples[kind as usize].add(now)
        {
            self.events.report(self.tenant, at_ms(), event(count));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use parking_lot::Mutex;

    use super::*;

    #[derive(Debug, Default)]
    struct Memory {
        wants: AtomicBool,
        asked: AtomicU64,
        got: Mutex<Vec<Occurrence>>,
    }

    impl EventCollector for Memory {
        fn wants(&self, _tenant: TenantId) -> bool {
            self.asked.fetch_add(1, Ordering::Relaxed);
            self.wants.load(Ordering::Relaxed)
        }

        fn report(&self, _tenant: TenantId, occurrence: &Occurrence) {
            self.got.lock().push(occurrence.clone());
        }
    }

    #[test]
    fn an_event_that_nobody_wants_is_not_made() {
        let memory = Arc::new(Memory::default());
        let events = Events::new(vec![Arc::<Memory>::clone(&memory)]);
        let of_tenant = events.of_tenant(TenantId::from_bytes([1; 16]));
        let event = || Event::MessagesReceived { count: 1 };
        for _ in 0..10 {
            of_tenant.report(|| unreachable!(), || unreachable!());
        }
        assert_eq!(memory.asked.load(Ordering::Relaxed), 1);
        memory.wants.store(true, Ordering::Relaxed);
        events.forget_answers();
        of_tenant.report(|| 5, event);
        let expected = Occurrence {
            at_ms: 5,
            event: event(),
        };
        assert_eq!(*memory.got.lock(), [expected]);
    }
}
