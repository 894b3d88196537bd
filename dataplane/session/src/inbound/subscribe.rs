//! Handles SUBSCRIBE and UNSUBSCRIBE: checks the filters, and writes the answers of each version.

use bytes::BytesMut;
use tessera_mqtt::{
    FilterError, FilterSpec, Packet, PacketId, ReasonCode, SubAck, Subscribe, SubscribeFilter,
    UnsubAck, Unsubscribe,
};

use super::Inbound;
use super::event::{
    Event, RequestToken, SubscribeEntry, SubscribeOutcome, SubscribeRequest, UnsubscribeRequest,
};
use crate::refusal::{Detail, Violation};
use crate::subscription::{bridge_options, resolve_queue, unsupported};
use crate::wire;

impl Inbound {
    /// Answers a SUBSCRIBE with one outcome per entry, in their order (MQTT-3.8.4-6, MQTT-3.9.3-1).
    /// If SUBACK does not allow a reason code, 0x80 is sent.
    pub fn write_suback(
        &self,
        token: RequestToken,
        outcomes: &[SubscribeOutcome],
        detail: Option<&Detail>,
        out: &mut BytesMut,
    ) {
        debug_assert_eq!(outcomes.len(), token.entries, "one outcome per entry");
        let granted = outcomes.iter().map(|outcome| match outcome {
            Ok(qos) => ReasonCode::granted(*qos),
            Err(reason) => wire::suback_reason(*reason),
        });
        let codes = granted.chain(std::iter::repeat_n(EXCESS, token.excess));
        let too_many = self.too_many(token);
        let (reason_string, user_properties) = self.texts(detail.or(too_many.as_ref()));
        let suback = SubAck {
            packet_id: token.packet_id,
            codes: codes.collect(),
            reason_string,
            user_properties,
        };
        self.write(&Packet::SubAck(suback), out);
    }

    /// Answers an UNSUBSCRIBE with one code per entry, in their order (MQTT-3.11.3-1). Version 3
    /// has no codes. If UNSUBACK does not allow a reason code, 0x80 is sent.
    pub fn write_unsuback(
        &self,
        token: RequestToken,
        codes: &[ReasonCode],
        detail: Option<&Detail>,
        out: &mut BytesMut,
    ) {
        debug_assert_eq!(codes.len(), token.entries, "one code per entry");
        let said = codes.iter().map(|code| wire::unsuback_reason(*code));
        let excess = std::iter::repeat_n(ReasonCode::UnspecifiedError, token.excess);
        let (reason_string, user_properties) = self.texts(detail);
        let unsuback = UnsubAck {
            packet_id: token.packet_id,
            codes: said.chain(excess).collect(),
            reason_string,
            user_properties,
        };
        self.write(&Packet::UnsubAck(unsuback), out);
    }

    /// What the client would ask for with this filter. It has sent no packet, so there is nothing to answer.
    ///
    /// # Errors
    /// No client may subscribe with these options.
    pub fn subscribe_for_client(
        &self,
        filter: SubscribeFilter,
    ) -> Result<SubscribeRequest, Violation> {
        self.read_subscribe(Subscribe::new(NO_PACKET, vec![filter]))
    }

    /// The same for UNSUBSCRIBE.
    pub fn unsubscribe_for_client(&self, filter: &FilterSpec) -> UnsubscribeRequest {
        let token = RequestToken {
            packet_id: NO_PACKET,
            entries: 1,
            excess: 0,
        };
        UnsubscribeRequest {
            token,
            entries: vec![Ok(resolve_queue(filter))],
        }
    }

    fn too_many(&self, token: RequestToken) -> Option<Detail> {
        let is_over = token.entries + token.excess > self.limits.filters_per_packet_max;
        is_over.then(|| self.excess().detail())
    }

    fn excess(&self) -> Violation {
        let filters_max = self.limits.filters_per_packet_max;
        let text = format!("one SUBSCRIBE may contain at most {filters_max} filters");
        Violation::new(EXCESS, text).of_limit("filters_per_packet_max", filters_max)
    }

    pub(super) fn handle_subscribe(&self, subscribe: Subscribe) -> Result<Event, Violation> {
        self.read_subscribe(subscribe).map(Event::Subscribe)
    }

    fn read_subscribe(&self, subscribe: Subscribe) -> Result<SubscribeRequest, Violation> {
        if subscribe.filters.iter().any(is_shared_without_local) {
            return Err(Violation::protocol("no local on a shared subscription"));
        }
        let token = RequestToken {
            packet_id: subscribe.packet_id,
            entries: subscribe.filters.len(),
            excess: subscribe.excess,
        };
        if token.excess > 0 {
            self.limits.refusals.count(&self.excess());
        }
        let has_id = subscribe.subscription_id.is_some();
        let filters = subscribe.filters.into_iter().enumerate();
        let mut refusal = None;
        let entries = filters.map(|(index, filter)| {
            let spec = filter.spec().map(resolve_queue);
            let target = match self.filter_fault(index, spec.as_ref(), has_id) {
                None => spec.map_err(|_ill_formed| ReasonCode::TopicFilterInvalid),
                Some(fault) => {
                    self.limits.refusals.count(&fault);
                    refusal.get_or_insert_with(|| Box::new(fault.detail()));
                    Err(fault.reason)
                }
            };
            let mut options = filter.options;
            options.qos = options.qos.min(self.limits.maximum_qos);
            if self.client.is_bridge {
                options = bridge_options(options, target.as_ref().is_ok_and(FilterSpec::is_shared));
            }
            SubscribeEntry {
                text: filter.text().clone(),
                target,
                options,
            }
        });
        Ok(SubscribeRequest {
            token,
            subscription_id: subscribe.subscription_id,
            entries: entries.collect(),
            refusal,
        })
    }

    pub(super) fn handle_unsubscribe(&self, unsubscribe: Unsubscribe) -> Event {
        let token = RequestToken {
            packet_id: unsubscribe.packet_id,
            entries: unsubscribe.filters.len(),
            excess: unsubscribe.excess,
        };
        let entries = unsubscribe
            .filters
            .iter()
            .map(|filter| match filter.spec() {
                Ok(spec) => Ok(resolve_queue(spec)),
                Err(_) => Err(ReasonCode::TopicFilterInvalid),
            });
        Event::Unsubscribe(UnsubscribeRequest {
            token,
            entries: entries.collect(),
        })
    }

    /// The limit or setting that does not allow a subscription to this filter.
    fn filter_fault(
        &self,
        index: usize,
        spec: Result<&FilterSpec, &FilterError>,
        has_id: bool,
    ) -> Option<Violation> {
        let limits = &self.limits;
        if index >= limits.filters_per_packet_max {
            return Some(self.excess());
        }
        let too_many_levels = || too_long("topic_levels_max", limits.topic_levels_max, "levels");
        let spec = match spec {
            Err(FilterError::Levels { .. }) => return Some(too_many_levels()),
            spec => spec.ok()?,
        };
        if let Some(text) = unsupported(spec) {
            return Some(Violation::fixed(ReasonCode::TopicFilterInvalid, text));
        }
        let off = |reason, setting| {
            let text = format!("the setting {setting} is no");
            Some(Violation::new(reason, text).of_limit(setting, "no"))
        };
        if spec.is_shared() && !limits.shared_available {
            return off(
                ReasonCode::SharedSubscriptionsNotSupported,
                "shared_subscriptions_available",
            );
        }
        if spec.filter.has_wildcard() && !limits.wildcards_available {
            return off(
                ReasonCode::WildcardSubscriptionsNotSupported,
                "wildcard_subscriptions_available",
            );
        }
        if has_id && !limits.subscription_ids_available {
            return off(
                ReasonCode::SubscriptionIdentifiersNotSupported,
                "subscription_ids_available",
            );
        }
        let share = spec.share.as_ref();
        let name_bytes = share.map_or(0, |share| share.name.as_bytes().len());
        if spec.filter.levels().nth(limits.topic_levels_max).is_some() {
            return Some(too_many_levels());
        }
        (spec.filter.as_bytes().len().max(name_bytes) > limits.topic_bytes_max)
            .then(|| too_long("topic_bytes_max", limits.topic_bytes_max, "bytes"))
    }
}

fn too_long(limit: &'static str, max: usize, unit: &str) -> Violation {
    let text = format!("the filter has more than {max} {unit}");
    Violation::new(ReasonCode::TopicFilterInvalid, text).of_limit(limit, max)
}

/// Stands in requests without a packet.
const NO_PACKET: PacketId = PacketId::MIN;

/// The answer to filters above the limit.
const EXCESS: ReasonCode = ReasonCode::QuotaExceeded;

fn is_shared_without_local(filter: &SubscribeFilter) -> bool {
    filter.options.no_local
        && filter
            .spec()
            .is_ok_and(|spec| resolve_queue(spec).is_shared())
}
