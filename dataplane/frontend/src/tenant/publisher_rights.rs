//! Checks a device's stored messages and its will against what the device may do now (PROTOCOLS.md, Rights of stored
//! messages).

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use moka::sync::Cache;
use tessera_config::{Config, MessageWriter};
use tessera_login::is_device_of;
use tessera_mqtt::{ClientId, TopicName};
use tessera_tenancy::{
    Action, CredentialId, CredentialRecord, DeviceUsername, Policy, PrincipalId, TenantId,
};

/// Decides by the current policies whether a stored message or will may still be delivered, and caches these policies.
#[derive(Debug)]
pub(crate) struct PublisherRights {
    config: Config,
    /// Recently used publishers, each with the generation in which it was read.
    cache: Cache<(TenantId, PrincipalId), (u64, CachedPublisher)>,
    /// Increased with each change of a credential, an object or a tenant.
    generation: AtomicU64,
}

/// Publishers that are cached. Each takes about 150 bytes, and up to 6,000 more if its policy has statements.
const CACHED_PUBLISHERS_MAX: u64 = 65_536;

/// What the configuration says about the publisher of a stored message or will.
#[derive(Debug, Clone)]
struct CachedPublisher {
    /// Whether its devices can still log in.
    is_present: bool,
    rights: Rights,
}

/// What a publisher may publish.
#[derive(Debug, Clone)]
enum Rights {
    /// Nothing: its tenant was deleted.
    None,
    /// Everything.
    All,
    /// What its policy allows.
    Policy(Arc<BoundPolicy>),
}

/// A policy, and what `{username}` stands for in it.
#[derive(Debug)]
struct BoundPolicy {
    policy: Policy,
    /// `None`: the device has no credential, but a token issuer or a certificate authority that names it. Its name is not
    /// stored, so it is enough if any name would be allowed.
    username: Option<DeviceUsername>,
}

impl BoundPolicy {
    fn allows(&self, action: Action, client: &ClientId, topic: &TopicName) -> bool {
        let (client, topic) = (client.as_bytes(), topic.as_bytes());
        match &self.username {
            Some(username) => self.policy.allows(action, username, client, topic),
            None => self.policy.allows_publisher(action, None, topic),
        }
    }
}

impl PublisherRights {
    pub(crate) fn new(config: Config) -> Self {
        Self {
            config,
            cache: Cache::new(CACHED_PUBLISHERS_MAX),
            generation: AtomicU64::new(0),
        }
    }

    /// The configuration has changed: cached publishers must be read again.
    pub(crate) fn forget(&self) {
        self.generation.fetch_add(1, Ordering::AcqRel);
    }

    /// Whether a stored message may be delivered: its publisher may publish it now, or was deleted without its
    /// messages. The client identifier of the publisher is not stored, so it is enough if any identifier would be allowed.
    /// Nor is it stored how the message was published.
    pub(crate) fn may_deliver(
        &self,
        tenant: TenantId,
        publisher: PrincipalId,
        topic: &TopicName,
    ) -> bool {
        let ways = [Action::Publish, Action::PublishRetained, Action::Will];
        self.may_deliver_published(tenant, publisher, &ways, topic)
    }

    /// The same for a retained message.
    pub(crate) fn may_deliver_retained(
        &self,
        tenant: TenantId,
        publisher: PrincipalId,
        topic: &TopicName,
    ) -> bool {
        self.may_deliver_published(tenant, publisher, &[Action::PublishRetained], topic)
    }

    fn may_deliver_published(
        &self,
        tenant: TenantId,
        publisher: PrincipalId,
        ways: &[Action],
        topic: &TopicName,
    ) -> bool {
        match self.known(tenant, publisher).rights {
            Rights::None => false,
            Rights::All => true,
            Rights::Policy(bound) => {
                let BoundPolicy { policy, username } = &*bound;
                let topic = topic.as_bytes();
                let mut ways = ways.iter();
                ways.any(|action| policy.allows_publisher(*action, username.as_ref(), topic))
            }
        }
    }

    /// Whether a client may publish its will now: its credential is there and allows it.
    pub(crate) fn may_publish_will(
        &self,
        tenant: TenantId,
        publisher: PrincipalId,
        client: &ClientId,
        topic: &TopicName,
    ) -> bool {
        let publisher = self.known(tenant, publisher);
        publisher.is_present
            && match publisher.rights {
                Rights::None => false,
                Rights::All => true,
                Rights::Policy(bound) => bound.allows(Action::Will, client, topic),
            }
    }

    /// Whether the policy of a stored session's owner surely denies it a topic. If the owner cannot log in any more, the
    /// session may pass to another login, so nothing is denied.
    pub(crate) fn is_denied_reading(
        &self,
        tenant: TenantId,
        owner: PrincipalId,
        client: &ClientId,
        topic: &TopicName,
    ) -> bool {
        let owner = self.known(tenant, owner);
        match owner.rights {
            Rights::None | Rights::All => false,
            Rights::Policy(bound) => {
                owner.is_present && !bound.allows(Action::Subscribe, client, topic)
            }
        }
    }

    /// Reads each publisher once after a change of the configuration.
    fn known(&self, tenant: TenantId, publisher: PrincipalId) -> CachedPublisher {
        // Before the configuration is read: if it changes in between, the publisher is only read again sooner.
        let generation = self.generation.load(Ordering::Acquire);
        match self.cache.get(&(tenant, publisher)) {
            Some((of, known)) if of == generation => known,
            Some(_) | None => {
                let found = self.read(tenant, publisher);
                let remembered = (generation, found.clone());
                self.cache.insert((tenant, publisher), remembered);
                found
            }
        }
    }

    fn read(&self, tenant: TenantId, publisher: PrincipalId) -> CachedPublisher {
        let credential = CredentialId::from_bytes(*publisher.as_bytes());
        let rights = |record: Arc<CredentialRecord>| {
            let username = Some(record.username.clone());
            self.rights(tenant, &record.policy, username)
        };
        let (is_present, rights) = match self.config.message_writer(tenant, credential) {
            None => (false, Rights::None),
            Some(MessageWriter::Present(record)) => (true, rights(record)),
            Some(MessageWriter::Deleted(Some(former))) => (false, rights(former)),
            Some(MessageWriter::Deleted(None)) => match self.rights_of_object(tenant, publisher) {
                Some(rights) => (true, rights),
                None => (false, Rights::All),
            },
        };
        CachedPublisher { is_present, rights }
    }

    /// What the devices of a token issuer or a certificate authority may do, if the publisher is one of them.
    fn rights_of_object(&self, tenant: TenantId, publisher: PrincipalId) -> Option<Rights> {
        let objects = self.config.objects(tenant);
        let mut objects = objects.iter();
        let policy = objects.find_map(|(id, object)| {
            let is_its = is_device_of(publisher, id);
            is_its.then(|| object.policy_of_devices()).flatten()
        })?;
        Some(self.rights(tenant, policy, None))
    }

    fn rights(
        &self,
        tenant: TenantId,
        policy: &Policy,
        username: Option<DeviceUsername>,
    ) -> Rights {
        let policy = policy.resolved(|id| self.config.objects(tenant).policy(id));
        match policy {
            Policy::AllowAll => Rights::All,
            Policy::Statements(_) | Policy::Shared(_) => {
                Rights::Policy(Arc::new(BoundPolicy { policy, username }))
            }
        }
    }
}
