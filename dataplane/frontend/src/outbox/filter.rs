//! Withholds live messages that a client's subscriptions match, but its policy does not allow: see the setting
//! `wide_subscriptions`.
//!
//! Publishers ask the filter, and it reads a changed policy itself. So no message passes by the former policy while the
//! connection's task has not noticed the change yet.

use std::sync::Arc;

use tessera_login::{Identity, LoggedIn, Login};
use tessera_mqtt::{ClientId, TopicName};
use tessera_tenancy::{Action, Policy, Statements};

use super::{Outbox, State};

/// Checks each live message for one client against the client's current policy.
#[derive(Debug)]
pub(super) struct PolicyFilter {
    login: Arc<Login>,
    /// `None`: the policy has to be read.
    device: Option<LoggedIn>,
    /// A QoS 0 message for a stored session does not say whether it comes through a shared subscription.
    has_shared_subscription: bool,
}

impl PolicyFilter {
    fn allows(&mut self, identity: &Arc<Identity>, client: &ClientId, topic: &TopicName) -> bool {
        let device = self.device.get_or_insert_with(|| {
            // Without a policy the connection is about to end.
            let nothing = |_cause| Policy::Statements(Statements::default());
            LoggedIn {
                identity: Arc::clone(identity),
                policy: self.login.current_policy(identity).unwrap_or_else(nothing),
            }
        });
        let may = |action| device.may(action, client.as_bytes(), topic.as_bytes());
        may(Action::Subscribe) || (self.has_shared_subscription && may(Action::SubscribeShared))
    }
}

impl State {
    fn filter_mut(&mut self) -> Option<&mut PolicyFilter> {
        self.extras.as_deref_mut()?.filter.as_deref_mut()
    }

    /// The client's policy has changed.
    pub(super) fn invalidate_filter(&mut self) {
        if let Some(filter) = self.filter_mut() {
            filter.device = None;
        }
    }
}

impl Outbox {
    /// From now on each live message is checked against the client's policy.
    pub(crate) fn start_filtering(&self, login: &Arc<Login>) {
        let mut state = self.state.lock();
        let filter = &mut state.extras.get_or_insert_default().filter;
        filter.get_or_insert_with(|| {
            Box::new(PolicyFilter {
                login: Arc::clone(login),
                device: None,
                has_shared_subscription: true,
            })
        });
    }

    /// The policy allows every topic of the client's subscriptions.
    pub(crate) fn stop_filtering(&self) {
        let mut state = self.state.lock();
        if let Some(extras) = &mut state.extras {
            extras.filter = None;
        }
        state.extras.take_if(|extras| extras.are_unused());
    }

    pub(crate) fn is_filtering(&self) -> bool {
        self.state.lock().filter_mut().is_some()
    }

    /// Says whether the client has a shared subscription. Until then the filter assumes that it has.
    pub(crate) fn note_shared_subscription(&self, has_one: bool) {
        if let Some(filter) = self.state.lock().filter_mut() {
            filter.has_shared_subscription = has_one;
        }
    }

    /// Whether the client may get a live message on this topic.
    pub(super) fn passes_filter(&self, state: &mut State, topic: &TopicName) -> bool {
        let extras = state.extras.as_deref_mut();
        let filter = extras.and_then(|extras| extras.filter.as_deref_mut());
        filter.is_none_or(|filter| filter.allows(&state.identity, self.client(), topic))
    }
}
