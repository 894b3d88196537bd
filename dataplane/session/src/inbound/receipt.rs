//! Received QoS 2 messages between PUBLISH and PUBCOMP.

use tessera_mqtt::PacketId;

use crate::limits::UNRELEASED_IDENTIFIERS_MAX;

/// The state of a received QoS 2 message.
///
/// ```text
///   PUBLISH            PUBREC < 0x80 is sent         PUBREL            complete_release
///   ────────▶ Routing ──────────────────────▶ Held ──────────▶ Releasing ─────────────▶ removed (PUBCOMP)
///                └─ PUBREC ≥ 0x80 is sent ─▶ removed
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// No PUBREC was sent.
    Routing,
    /// PUBREC was sent. A PUBLISH with the same identifier is the same message.
    Held {
        /// A PUBREC for a repeated PUBLISH has to be sent.
        repeat: bool,
    },
    /// PUBREL was received, and the removal is being made durable.
    Releasing,
}

#[derive(Debug)]
struct Receipt {
    packet_id: PacketId,
    stage: Stage,
}

/// The used identifiers. Without memory until there is one: few clients publish at QoS 2.
#[derive(Debug, Default)]
pub(super) struct Receipts(Option<Box<Used>>);

/// The used identifiers, sorted. Limited by [`UNRELEASED_IDENTIFIERS_MAX`].
#[derive(Debug, Default)]
struct Used {
    sorted: Vec<Receipt>,
    /// How many of them are in [`Stage::Releasing`].
    releasing: usize,
}

impl Receipts {
    /// Adds the identifiers of an earlier connection.
    pub(super) fn resume(&mut self, held: &[PacketId]) {
        self.0 = (!held.is_empty()).then(|| Box::new(Used::held(held)));
    }

    pub(super) fn stage(&self, packet_id: PacketId) -> Option<Stage> {
        self.0.as_ref()?.stage(packet_id)
    }

    pub(super) fn is_full(&self) -> bool {
        let used = self.0.as_ref();
        used.is_some_and(|used| used.sorted.len() >= UNRELEASED_IDENTIFIERS_MAX)
    }

    /// Whether identifiers are being removed, without another packet of the client.
    pub(super) fn are_releasing(&self) -> bool {
        self.0.as_ref().is_some_and(|used| used.releasing > 0)
    }

    /// Adds a new message.
    pub(super) fn insert(&mut self, packet_id: PacketId) {
        debug_assert_eq!(self.stage(packet_id), None, "its identifier is free");
        self.0.get_or_insert_default().insert(packet_id);
    }

    pub(super) fn set(&mut self, packet_id: PacketId, stage: Stage) {
        if let Some(used) = &mut self.0 {
            used.set(packet_id, stage);
        }
    }

    pub(super) fn remove(&mut self, packet_id: PacketId) {
        if let Some(used) = &mut self.0 {
            used.remove(packet_id);
        }
    }
}

impl Used {
    fn held(held: &[PacketId]) -> Self {
        let receipt = |packet_id: &PacketId| Receipt {
            packet_id: *packet_id,
            stage: Stage::Held { repeat: false },
        };
        let mut sorted: Vec<Receipt> = held.iter().map(receipt).collect();
        sorted.sort_unstable_by_key(|receipt| receipt.packet_id);
        sorted.dedup_by_key(|receipt| receipt.packet_id);
        Self {
            sorted,
            releasing: 0,
        }
    }

    fn stage(&self, packet_id: PacketId) -> Option<Stage> {
        let index = self.find(packet_id).ok()?;
        self.sorted.get(index).map(|receipt| receipt.stage)
    }

    fn insert(&mut self, packet_id: PacketId) {
        let receipt = Receipt {
            packet_id,
            stage: Stage::Routing,
        };
        match self.find(packet_id) {
            Ok(index) => self.sorted[index] = receipt,
            Err(index) => self.sorted.insert(index, receipt),
        }
    }

    fn set(&mut self, packet_id: PacketId, stage: Stage) {
        if let Ok(index) = self.find(packet_id) {
            let before = std::mem::replace(&mut self.sorted[index].stage, stage);
            self.releasing += usize::from(stage == Stage::Releasing);
            self.releasing -= usize::from(before == Stage::Releasing);
        }
    }

    fn remove(&mut self, packet_id: PacketId) {
        if let Ok(index) = self.find(packet_id) {
            let receipt = self.sorted.remove(index);
            self.releasing -= usize::from(receipt.stage == Stage::Releasing);
        }
    }

    fn find(&self, packet_id: PacketId) -> Result<usize, usize> {
        self.sorted
            .binary_search_by_key(&packet_id, |receipt| receipt.packet_id)
    }
}
