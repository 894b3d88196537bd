//! Measures a quiet tenant alone, and beside each kind of load of another tenant. Both are made for the run, and deleted
//! after it.

mod noise;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::{Args, ValueEnum as _};
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};
use tessera_mqtt::Qos;
use tessera_sdk::rest::{self, TenantClient, Wait};
use tessera_sdk::types::{ApiKeyCreate, CredentialCreate, Role, TenantEnsure};

use self::noise::{Noise, Shape};
use crate::client::Client;
use crate::report::print_json;
use crate::target::{Target, TargetOptions};

/// Pause between two rounds of the quiet tenant.
const PAUSE: Duration = Duration::from_millis(5);
/// The 99th percentile may double beside the load, or grow by this much.
const MORE_US_MAX: u64 = 5_000;
/// How long the removal of a tenant's data may take. It would disturb the next measurement.
const DELETION_MAX: Duration = Duration::from_secs(120);

#[derive(Debug, Args)]
pub(crate) struct NeighbourOptions {
    /// The plan of the noisy tenant; dev has no limits on rates
    #[arg(long, default_value = "free")]
    plan: String,
    /// Only this kind of load; may be repeated
    #[arg(long)]
    shape: Vec<Shape>,
    /// Seconds of each measurement
    #[arg(long, default_value_t = 10)]
    seconds: u64,
}

#[derive(Deserialize)]
struct ReadyFile {
    api_url: String,
    platform_api_key: String,
}

/// Microseconds of the 99th percentile, by what the quiet tenant did.
type Latencies = BTreeMap<&'static str, u64>;

/// The result for one kind of load.
#[derive(Serialize)]
struct Line<'a> {
    shape: Shape,
    /// Writes and requests of the noisy tenant.
    noise_rounds: u64,
    alone_p99_us: &'a Latencies,
    beside_p99_us: Latencies,
    is_within_bound: bool,
}

struct Tenant {
    devices: Target,
    /// With its own key.
    api: TenantClient,
    /// With the platform's.
    managed: TenantClient,
}

impl NeighbourOptions {
    /// Prints a line of JSON for each kind of load.
    pub(crate) async fn run(&self, ready: Option<PathBuf>) -> anyhow::Result<()> {
        let ready = ready.context("noisy-neighbour needs --ready-file")?;
        let broker = TargetOptions::from_ready_file(&ready)?;
        let file: ReadyFile = serde_json::from_slice(&std::fs::read(&ready)?)?;
        let platform = rest::Client::builder(file.api_url)
            .api_key(file.platform_api_key)
            .build()?;
        let time = Duration::from_secs(self.seconds);
        let quiet = Tenant::create(&platform, &broker, "quiet", "dev").await?;
        let alone = quiet.measure(time).await?;
        let shapes = if self.shape.is_empty() {
            Shape::value_variants()
        } else {
            &self.shape
        };
        let mut felt = Vec::new();
        for (at, &shape) in shapes.iter().enumerate() {
            let noisy =
                Tenant::create(&platform, &broker, &format!("noisy-{at}"), &self.plan).await?;
            let noise = Noise::start(shape, &noisy.devices, &noisy.api)?;
            let beside = quiet.measure(time).await;
            let noise_rounds = noise.stop();
            noisy.delete(&platform).await?;
            let beside = beside?;
            let mut pairs = alone.values().zip(beside.values());
            let is_within_bound =
                pairs.all(|(alone, beside)| *beside <= alone + MORE_US_MAX.max(*alone));
            felt.extend((!is_within_bound).then_some(shape));
            print_json(&Line {
                shape,
                noise_rounds,
                alone_p99_us: &alone,
                beside_p99_us: beside,
                is_within_bound,
            });
        }
        quiet.delete(&platform).await?;
        ensure!(felt.is_empty(), "the quiet tenant was slowed by {felt:?}");
        Ok(())
    }
}

impl Tenant {
    async fn create(
        platform: &rest::Client,
        broker: &Target,
        name: &str,
        plan: &str,
    ) -> anyhow::Result<Self> {
        let slug = format!("{name}-{}", std::process::id());
        let ensure = TenantEnsure {
            plan: plan.to_owned(),
            organization: None,
            labels: BTreeMap::new(),
        };
        platform
            .ensure_tenant(&slug, &ensure, Wait::Committed)
            .await?;
        let managed = platform.tenant(&slug);
        let key = ApiKeyCreate {
            name: "load".to_owned(),
            role: Role::TenantViewer,
        };
        let key = managed.create_api_key(&key).await?;
        let api = rest::Client::builder(platform.address())
            .api_key(key.secret.expose())
            .build()?;
        let credential = CredentialCreate {
            username: "device".to_owned(),
            policy: None,
        };
        let made = managed
            .create_credential(&credential, Wait::Applied)
            .await?;
        let devices = Target {
            username: Some(made.credential.mqtt_username),
            password: Some(made.secret.expose().to_owned()),
            ..broker.clone()
        };
        Ok(Self {
            devices,
            api: api.tenant(slug),
            managed,
        })
    }

    async fn delete(self, platform: &rest::Client) -> anyhow::Result<()> {
        if let Some(operation) = self.managed.begin_delete(Wait::Applied).await?.operation {
            platform.finished_operation(operation, DELETION_MAX).await?;
        }
        Ok(())
    }

    /// Does one thing after the other, round by round.
    async fn measure(&self, time: Duration) -> anyhow::Result<Latencies> {
        let mut device = Client::connect(&self.devices, "device").await?;
        let mut reader = Client::connect(&self.devices, "reader").await?;
        reader.subscribe("live", Qos::AtMostOnce).await?;
        let (mut times, empty) = (BTreeMap::new(), Histogram::<u64>::new(3)?);
        let end = Instant::now() + time;
        while Instant::now() < end {
            tokio::time::sleep(PAUSE).await;
            let mut since = Instant::now();
            let mut done = |what| {
                let took = std::mem::replace(&mut since, Instant::now()).elapsed();
                let times = times.entry(what).or_insert_with(|| empty.clone());
                anyhow::Ok(times.record(took.as_micros().try_into()?)?)
            };
            device.ping().await?;
            done("ping")?;
            device.publish_acknowledged("live", "x").await?;
            reader.next_publish().await?;
            done("deliver")?;
            device.retain("stored", "x").await?;
            done("store")?;
            device.subscribe("other", Qos::AtLeastOnce).await?;
            done("subscribe")?;
            Client::connect(&self.devices, "new")
                .await?
                .disconnect()
                .await?;
            done("connect")?;
            self.api.get().await?;
            done("rest")?;
        }
        Ok(times
            .into_iter()
            .map(|(what, times)| (what, times.value_at_quantile(0.99)))
            .collect())
    }
}
