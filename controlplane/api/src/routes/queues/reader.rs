//! Reads the messages of any queue from a node, and gives them the form of the API.

use tessera_api_types::worker::DeadLetterNote;
use tessera_api_types::{ErrorCode, MessageOrigin, QueuedMessage};
use tessera_tenancy::TenantId;
use tessera_tenancy::integration::Stamp;
use tessera_tenancy::queues::QueueName;
use tessera_tenancy::stored::{QueueEntry, StoredRequest, StoredResponse};

use crate::app::App;
use crate::error::ApiError;
use crate::events::event_requests::time_of;
use crate::integrations::opened::Opened;
use crate::nodes::stored::{no_response, shape};

/// Which part of which message.
#[derive(Debug, serde::Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct QueuedPartParams {
    /// The `sequence` of the message.
    sequence: u64,
    /// The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
    offset: Option<u64>,
}

/// One queue, for a caller who may read the payloads of its tenant.
pub(crate) struct QueueReader<'a> {
    pub(crate) app: &'a App,
    pub(crate) tenant: TenantId,
    pub(crate) queue: QueueName,
    /// The owner of these dead letters. Only it knows which secrets their errors may quote. Without it, no error is shown.
    pub(crate) integration: Option<Opened>,
}

/// What a queue knows of the origin of a message.
enum Note {
    /// In a backlog.
    Stamp(Stamp),
    /// Among dead letters.
    DeadLetter(DeadLetterNote),
}

impl Note {
    /// Nodes pass on the text as it is stored, so the kind of queue says what it is.
    fn read(queue: &QueueName, text: &str) -> Option<Self> {
        match queue.has_dead_letters() {
            true => serde_json::from_str(text).ok().map(Self::DeadLetter),
            false => text.parse().ok().map(Self::Stamp),
        }
    }
}

impl QueueReader<'_> {
    /// The message with this number, and not the next one that the queue has.
    pub(crate) async fn part(&self, params: QueuedPartParams) -> Result<QueuedMessage, ApiError> {
        let QueuedPartParams { sequence, offset } = params;
        // No payload reaches the largest offset.
        let offset = offset.unwrap_or(0).try_into().unwrap_or(u32::MAX);
        let (messages, _) = self.read(sequence, 1, offset).await?.unwrap_or_default();
        let found = messages.into_iter().find(|one| one.sequence == sequence);
        found.ok_or_else(|| ApiError::no_such("queued message", &sequence.to_string()))
    }

    /// Some messages, and the number at which the next page begins. `None`: there is no such queue.
    pub(super) async fn read(
        &self,
        from: u64,
        limit: u32,
        offset: u32,
    ) -> Result<Option<(Vec<QueuedMessage>, Option<u64>)>, ApiError> {
        let request = StoredRequest::ReadQueue {
            queue: self.queue.clone(),
            from,
            limit,
            offset,
        };
        let response = read_queues(self.app, self.tenant, request).await?;
        if response == StoredResponse::NoSession {
            return Ok(None);
        }
        let StoredResponse::QueueEntries { entries, next } = response else {
            return Err(no_response());
        };
        let messages = entries.into_iter().map(|entry| self.show(entry));
        Ok(Some((messages.collect(), next)))
    }

    fn show(&self, entry: QueueEntry) -> QueuedMessage {
        let mut shown = QueuedMessage::new(entry.sequence, shape(entry.message));
        shown.retain = Some(entry.retain);
        match entry.note.and_then(|text| Note::read(&self.queue, &text)) {
            Some(Note::Stamp(stamp)) => add_stamp(&mut shown, stamp),
            Some(Note::DeadLetter(note)) => self.unwrap_dead_letter(&mut shown, note),
            None => {}
        }
        shown
    }

    /// Shows the message as it was published. The note goes, because its error may quote a secret.
    fn unwrap_dead_letter(&self, shown: &mut QueuedMessage, note: DeadLetterNote) {
        let properties = &mut shown.message.user_properties;
        properties.retain(|property| property.name != DeadLetterNote::PROPERTY);
        (shown.message.topic, shown.message.qos) = (note.topic, note.qos);
        shown.retain = Some(note.retain);
        let mut origin = MessageOrigin::new(note.id, time_of(note.time_ms));
        (origin.client_id, origin.username) = (note.client_id, note.username);
        shown.origin = Some(origin);
        let owner = self.integration.as_ref();
        shown.error = owner.map(|integration| integration.error_of_dead_letter(&note.error));
    }
}

/// Sends a request about whole queues. A node of 0.5.0 refuses it while its cluster is below level 6.
pub(super) async fn read_queues(
    app: &App,
    tenant: TenantId,
    request: StoredRequest,
) -> Result<StoredResponse, ApiError> {
    let response = app.read_stored(tenant, request).await?;
    if response == StoredResponse::Unknown {
        let detail = "reading queues with whole payloads is not available until the operator has finished upgrading the cluster";
        return Err(ApiError::new(ErrorCode::UpgradeNeeded, detail));
    }
    Ok(response)
}

fn add_stamp(shown: &mut QueuedMessage, stamp: Stamp) {
    if stamp.was_qos_0() {
        shown.message.qos = 0;
    }
    let mut origin = MessageOrigin::new(stamp.id, time_of(stamp.time_ms));
    (origin.client_id, origin.username) = (stamp.client_id, stamp.username);
    shown.origin = Some(origin);
}
