//! The tenants of a run, with the names and organizations of `many_tenants`.
//!
//! They are written straight into the database before the first node starts, because the API commits one change after the
//! other. A tenant's secret follows from its number.

use std::fs::{self, File, Permissions};
use std::io::{BufWriter, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use tempfile::NamedTempFile;
use tessera_mqtt::Qos;
use tessera_sdk::types::NewCredential;
use tessera_tenancy::{GeneratedSecret, SecretKind, ServerKey, encode_hex};
use tokio::time::timeout;

use crate::client::{Client, KEEPER};
use crate::contract_rounds::tenants::Access;
use crate::machines::{Machines, mqtt_address, sql};
use crate::many_tenants::population::{organization, slug};
use crate::target::Target;

/// The first of so many tenants in a row stores a session and a retained message.
pub(super) const GROUP: u32 = 10;
/// Clients that work at the same time, and so share commits.
const AT_ONCE: usize = 100;
/// How long the work of one client may take.
const CLIENT_MAX: Duration = Duration::from_mins(1);
const RETAINED_TOPIC: &str = "state";

/// Triggers and checks of foreign keys are off, because they work row by row. So it writes `plan_periods` and
/// `platform_totals` itself.
const INSERT: &str = "
    set session_replication_role = replica;
    set work_mem = '256MB';
    create temporary table seed (number text, slug text, owner text, key_id text, digest text,
        id bytea generated always as (decode(md5(slug), 'hex')) stored,
        owner_id bytea generated always as (decode(md5(owner), 'hex')) stored);
    copy seed from '$file';
    insert into organizations (organization_id, slug, name) select distinct owner_id, owner, owner from seed;
    insert into tenants (tenant_id, slug, organization_id, labels, credential_count, plan, plan_version)
        select id, seed.slug, owner_id, jsonb_build_object('customer', number), 1, plans.slug, version
        from seed, plans where plans.slug = '$plan' order by id;
    insert into plan_periods (tenant_id, organization_id, lineage_id, slug, plan, plan_version, began_at)
        select tenant_id, organization_id, tenant_id, slug, plan, plan_version, now() from tenants;
    insert into platform_totals (name, amount) select 'tenants', count(*) from tenants;
    insert into credentials (tenant_id, credential_id, username) select tenant_id, tenant_id, 'device' from tenants;
    insert into credential_secrets (key_id, tenant_id, credential_id, digest, generation)
        select key_id, id, id, decode(digest, 'hex'), 1 from seed order by id";

/// Tenants are numbered from 0, and the active ones come first.
#[derive(Debug, Clone, Copy)]
pub(super) struct Population {
    pub(super) tenants: u32,
    pub(super) active: u32,
}

impl Population {
    /// Creates the tenants and their credentials.
    pub(super) async fn insert(self, machines: &Machines, plan: &str) -> anyhow::Result<()> {
        let api = machines.api.api();
        let key = fs::read_to_string(machines.control_plane.key_file("server"))?.parse()?;
        let file = NamedTempFile::new()?;
        self.write_rows(file.as_file(), &key)?;
        // PostgreSQL runs as another user.
        fs::set_permissions(&file, Permissions::from_mode(0o644))?;
        let path = file.path().to_string_lossy().replace('\'', "''");
        sql(&INSERT.replace("$plan", plan).replace("$file", &path)).await?;
        // Otherwise PostgreSQL would do both by itself during the measurement.
        sql("vacuum analyze").await?;
        sql("checkpoint").await?;
        // A node that has never applied a change would take a snapshot at each start.
        api.create_credential(&slug(0), &NewCredential::new("last"))
            .await?;
        Ok(())
    }

    fn write_rows(self, file: &File, key: &ServerKey) -> std::io::Result<()> {
        let mut out = BufWriter::new(file);
        for number in 0..self.tenants {
            let (slug, owner, secret) = (slug(number), organization(number), secret(number));
            let digest = encode_hex(key.digest(secret.expose().as_bytes()).as_bytes());
            let key_id = secret.key_id();
            writeln!(out, "{number}\t{slug}\t{owner}\t{key_id}\t{digest}")?;
        }
        out.flush()
    }

    /// Leaves the sessions and retained messages.
    pub(super) async fn store(self) -> anyhow::Result<()> {
        let storing = (0..self.tenants).step_by(GROUP as usize);
        for_each(storing, async |number| {
            let (mut device, _) = Client::resume(&target(number, 0), KEEPER).await?;
            device.subscribe("commands", Qos::AtLeastOnce).await?;
            device.retain(RETAINED_TOPIC, &slug(number)).await?;
            device.disconnect().await
        })
        .await
        .map(drop)
    }

    /// Connects a device of each active tenant, which publishes once and then stays silent.
    pub(super) async fn connect_active(self, node: usize) -> anyhow::Result<Vec<Client>> {
        for_each(0..self.active, async |number| {
            let target = target(number, node);
            let (mut device, _) = Client::resume_without_keep_alive(&target, "device").await?;
            device.publish_acknowledged("temperature", "21.5").await?;
            Ok(device)
        })
        .await
    }

    /// Lets dormant tenants log in, and find what they have stored. Returns how many did, and fails unless all do.
    pub(super) async fn read_back(self, node: usize) -> anyhow::Result<usize> {
        let found = for_each(self.dormant(0), async |number| {
            let target = target(number, node);
            let (keeper, is_present) = Client::resume(&target, KEEPER).await?;
            ensure!(is_present, "the session is missing");
            keeper.disconnect().await?;
            let mut reader = Client::connect(&target, "reader").await?;
            reader.subscribe(RETAINED_TOPIC, Qos::AtMostOnce).await?;
            let payload = reader.next_publish().await?.payload;
            ensure!(
                payload == slug(number),
                "the retained message is {payload:?}"
            );
            reader.disconnect().await
        });
        Ok(found.await?.len())
    }

    /// Dormant tenants with this place in their [`GROUP`], at most as many as are active. Their ids are scattered.
    pub(super) fn dormant(self, place: u32) -> impl Iterator<Item = u32> {
        let all = (self.active..self.tenants).filter(move |number| number % GROUP == place);
        all.take(self.active as usize)
    }
}

/// A tenant on a node.
pub(super) fn target(number: u32, node: usize) -> Target {
    let access = Access {
        username: format!("{}.device", slug(number)),
        password: secret(number).expose().to_owned(),
    };
    access.at(mqtt_address(node))
}

/// The first six bytes become the key id, which must be unique.
fn secret(number: u32) -> GeneratedSecret {
    let mut bytes = [0; _];
    bytes[2..6].copy_from_slice(&number.to_be_bytes());
    GeneratedSecret::from_random(SecretKind::Device, bytes)
}

async fn for_each<T>(
    tenants: impl Iterator<Item = u32>,
    work: impl AsyncFn(u32) -> anyhow::Result<T>,
) -> anyhow::Result<Vec<T>> {
    let work = &work;
    let jobs = stream::iter(tenants).map(|number| async move {
        let done = async { timeout(CLIENT_MAX, work(number)).await? }.await;
        done.with_context(|| format!("tenant {}", slug(number)))
    });
    jobs.buffer_unordered(AT_ONCE).try_collect().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples_of_dormant_tenants_have_no_active_one_and_none_in_common() {
        let sample =
            |tenants, place| Vec::from_iter(Population { tenants, active: 2 }.dormant(place));
        assert_eq!([sample(100, 0), sample(100, 1)], [[10, 20], [11, 21]]);
        assert!(sample(2, 0).is_empty());
    }
}
