//! Submits large payloads to a store in parts, and reads them for receivers.

use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, Shared, try_join_all};
use tessera_shard::{
    DiskUse, Engine, Freshness, ProposeError, Query, ReadError, RowError, Rows, StateMachine,
    StepBudget, Store, Submission,
};
use tessera_tenancy::TenantId;
use tokio::sync::OnceCell;

use super::form::{PART_BYTES, Part, PayloadId, PayloadRef, Row};
use crate::budget::MemoryBudgets;
use crate::encoding::Writer;
use crate::weak_map::{Entry, WeakMap};

/// Bytes of different payloads that one store of a node has in memory for the receivers of one tenant. Further receivers
/// wait.
const LOADED_BYTES_MAX: u32 = 128 << 20;

/// A payload in the memory of this process: its tenant, address and length.
type InMemory = (TenantId, usize, usize);
/// A payload in the store.
type InStore = (TenantId, PayloadRef);

/// The large payloads of one store on this node.
pub struct Payloads<M: StateMachine> {
    store: Store<M>,
    /// What the store's command for a part begins with.
    command: [u8; 2],
    process: [u64; 2],
    next_number: AtomicU64,
    uploads: WeakMap<InMemory, Uploading>,
    loaded: WeakMap<InStore, OnceCell<Bytes>>,
    memory: MemoryBudgets,
}

/// A payload whose parts were submitted.
#[derive(Debug)]
pub struct Upload(Arc<Entry<InMemory, Uploading>>);

struct Uploading {
    reference: PayloadRef,
    stored: Shared<BoxFuture<'static, Result<(), ProposeError>>>,
    /// While this is kept, no other payload has its address.
    _payload: Bytes,
}

/// Keeps a loaded payload where other receivers find it.
struct Loaded(Arc<Entry<InStore, OnceCell<Bytes>>>);

/// Reads a payload, one part in each step of a walk.
#[derive(Debug)]
pub struct PayloadReader {
    tenant: TenantId,
    payload: PayloadRef,
    read: Vec<u8>,
}

impl<M: StateMachine> Payloads<M> {
    /// `command`: the bytes before the fields of [`Part`] in the store's command.
    pub fn new(engine: &Engine, store: Store<M>, command: [u8; 2]) -> Self {
        Self {
            store,
            command,
            process: [engine.node().0, engine.incarnation().0],
            next_number: AtomicU64::new(0),
            uploads: WeakMap::new(),
            loaded: WeakMap::new(),
            memory: MemoryBudgets::new(LOADED_BYTES_MAX),
        }
    }

    /// Submits the parts of a payload, without copying them. Commands that are submitted afterwards can refer to it.
    /// While somebody keeps an upload of the same bytes in memory, nothing is submitted again: a payload for many
    /// queues is stored once.
    pub fn upload(&self, tenant: TenantId, payload: &Bytes) -> Upload {
        let key = (tenant, payload.as_ptr().addr(), payload.len());
        Upload(
            self.uploads
                .get_or_insert_with(key, || self.submit_parts(tenant, payload)),
        )
    }

    /// The payload, if some receiver has it in memory.
    pub fn loaded(&self, tenant: TenantId, payload: PayloadRef) -> Option<Bytes> {
        let entry = self.loaded.get(&(tenant, payload))?;
        entry
            .value
            .initialized()
            .then(|| Bytes::from_owner(Loaded(entry)))
    }

    /// Reads a payload on another thread, in turns with other tenants. All who want it at the same time share one copy.
    /// `None`: it was removed meanwhile. Cancel safe.
    pub async fn load(
        &self,
        tenant: TenantId,
        payload: PayloadRef,
    ) -> Result<Option<Bytes>, ReadError> {
        let entry = self
            .loaded
            .get_or_insert_with((tenant, payload), OnceCell::new);
        let read = || async {
            let permit = self.memory.acquire(tenant, payload.bytes()).await;
            let read = self.read_parts(tenant, payload).await.map_err(Some)?;
            read.map(|bytes| permit.attach_to(bytes.into())).ok_or(None)
        };
        match entry.value.get_or_try_init(read).await.map(drop) {
            Ok(()) => Ok(Some(Bytes::from_owner(Loaded(entry)))),
            Err(None) => Ok(None),
            Err(Some(error)) => Err(error),
        }
    }

    async fn read_parts(
        &self,
        tenant: TenantId,
        payload: PayloadRef,
    ) -> Result<Option<Vec<u8>>, ReadError> {
        let mut reader = PayloadReader::new(tenant, payload);
        if !self.store.is_remote() {
            let step = move |rows: &dyn Rows, budget: &mut StepBudget| reader.step(rows, budget);
            return self.store.walk(tenant, step).await;
        }
        loop {
            let query = Query::key(reader.next_key());
            let part = self.store.extract(tenant, Freshness::Seen, query).await?;
            if let ControlFlow::Break(read) = reader.step(&part, &mut StepBudget::untimed())? {
                return Ok(read);
            }
        }
    }

    fn submit_parts(&self, tenant: TenantId, payload: &Bytes) -> Uploading {
        let [node, incarnation] = self.process;
        let id = PayloadId::new([
            node,
            incarnation,
            self.next_number.fetch_add(1, Ordering::Relaxed),
        ]);
        let proposals = (0..).zip(payload.chunks(PART_BYTES)).map(|(index, part)| {
            let mut command = Writer::with_capacity(32);
            Part {
                id,
                index,
                bytes: &[],
            }
            .write(command.raw(&self.command));
            let submission = Submission {
                attachment: payload.slice_ref(part),
                ..Submission::new(command.finish().into(), DiskUse::Stores)
            };
            self.store.submit(tenant, Vec::new(), submission)
        });
        let stored = try_join_all(proposals.collect::<Vec<_>>()).map(|answers| answers.map(drop));
        Uploading {
            reference: PayloadRef {
                id,
                bytes: u32::try_from(payload.len()).unwrap_or(u32::MAX),
            },
            stored: stored.boxed().shared(),
            _payload: payload.clone(),
        }
    }
}

impl<M: StateMachine> fmt::Debug for Payloads<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Payloads")
            .field("loaded", &self.loaded)
            .finish_non_exhaustive()
    }
}

impl Upload {
    /// What a message has in place of the payload.
    pub fn reference(&self) -> PayloadRef {
        self.0.value.reference
    }

    /// Resolves when the shard has answered all parts. If one was refused, no message can refer to the payload.
    pub fn stored(&self) -> impl Future<Output = Result<(), ProposeError>> + Send + use<> {
        self.0.value.stored.clone()
    }
}

impl AsRef<[u8]> for Loaded {
    fn as_ref(&self) -> &[u8] {
        self.0.value.get().map_or(&[], |bytes| bytes)
    }
}

impl PayloadReader {
    /// Begins at the first part.
    pub fn new(tenant: TenantId, payload: PayloadRef) -> Self {
        let read = Vec::with_capacity(payload.bytes());
        Self {
            tenant,
            payload,
            read,
        }
    }

    /// The key of the row that the next step reads.
    pub fn next_key(&self) -> Vec<u8> {
        let index = u16::try_from(self.read.len() / PART_BYTES).unwrap_or(u16::MAX);
        Row::Part(self.payload.id, index).key(self.tenant)
    }

    /// Reads the next part. Breaks with the payload, or with `None` if it was removed.
    pub fn step(
        &mut self,
        rows: &dyn Rows,
        _: &mut StepBudget,
    ) -> Result<ControlFlow<Option<Vec<u8>>>, RowError> {
        let missing = self.payload.bytes() - self.read.len();
        let part = rows.get(&self.next_key())?;
        let Some(part) = part.filter(|part| part.len() == missing.min(PART_BYTES)) else {
            return Ok(ControlFlow::Break(None));
        };
        self.read.extend_from_slice(&part);
        Ok(match part.len() == missing {
            true => ControlFlow::Break(Some(std::mem::take(&mut self.read))),
            false => ControlFlow::Continue(()),
        })
    }
}
