//! How the provider is asked, whatever it is.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tessera_config::{Config, ConfigChange, Listener, MemoryDisk, ProvidedValues};
use tessera_settings::{SettingsFuture, SettingsProvider, SettingsQuestion, TenantSettings};
use tessera_tenancy::TenantId;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio_util::sync::CancellationToken;

use crate::support::{ACME, BETA, config, connections};

/// Allows each tenant so many connections. It never answers for a tenant that is not there, and fails for 0.
#[derive(Debug, Clone, Default)]
struct MadeUp(Arc<Mutex<HashMap<TenantId, u64>>>);

impl SettingsProvider for MadeUp {
    fn values<'a>(&'a self, of: &'a SettingsQuestion) -> SettingsFuture<'a> {
        let known = self.0.lock().get(&of.tenant).copied();
        Box::pin(async move {
            match known {
                None => std::future::pending().await,
                Some(0) => Err("out of order".into()),
                Some(connections) => {
                    let json = format!(r#"{{"limits":{{"connections":{connections}}}}}"#);
                    Ok(ProvidedValues::read(json.as_bytes()).unwrap())
                }
            }
        })
    }
}

/// Tells which tenant has changed.
struct Changed(UnboundedSender<TenantId>);

impl Listener for Changed {
    fn applied(&self, change: ConfigChange<'_>) {
        if let ConfigChange::TenantSet { tenant, .. } = change {
            self.0.send(tenant).unwrap();
        }
    }
}

fn changes(config: &Config) -> UnboundedReceiver<TenantId> {
    let (sender, receiver) = unbounded_channel();
    config.subscribe(Arc::new(Changed(sender)));
    receiver
}

fn start(config: &Config, provider: &MadeUp) -> (TenantSettings, CancellationToken) {
    let settings = TenantSettings::new(config.clone(), Arc::new(provider.clone()));
    let stop = CancellationToken::new();
    tokio::spawn(settings.clone().run(|| vec![ACME, BETA], stop.clone()));
    (settings, stop)
}

#[tokio::test(start_paused = true)]
async fn a_tenant_whose_answer_does_not_come_delays_no_other() {
    let config = config(&MemoryDisk::new());
    let provider = MadeUp::default();
    provider.0.lock().insert(BETA, 5);
    let mut changes = changes(&config);
    let pushed = connections(&config, ACME);
    let (settings, _stop) = start(&config, &provider);
    for connections_of_beta in [5, 6, 7] {
        provider.0.lock().insert(BETA, connections_of_beta);
        assert_eq!(changes.recv().await, Some(BETA));
        assert_eq!(connections(&config, BETA), Some(connections_of_beta));
    }
    assert_eq!(settings.failures(), 0, "it was waited for all the time");
    assert_eq!(connections(&config, ACME), pushed);
    // It is asked again after some time.
    provider.0.lock().insert(ACME, 8);
    assert_eq!(changes.recv().await, Some(ACME));
    assert_eq!(settings.failures(), 1);
}

#[tokio::test(start_paused = true)]
async fn if_the_provider_fails_its_last_answer_holds_also_after_a_restart() {
    let disk = MemoryDisk::new();
    let provider = MadeUp::default();
    provider.0.lock().extend([(ACME, 5), (BETA, 6)]);
    let first = config(&disk);
    let mut changed = changes(&first);
    let (_, stop) = start(&first, &provider);
    assert!(changed.recv().await.is_some() && changed.recv().await.is_some());
    stop.cancel();

    provider.0.lock().insert(ACME, 0);
    let second = config(&disk);
    let mut changed = changes(&second);
    let (settings, _stop) = start(&second, &provider);
    provider.0.lock().insert(BETA, 7);
    assert_eq!(changed.recv().await, Some(BETA));
    assert_eq!(connections(&second, ACME), Some(5));
    assert!(settings.failures() > 0);
}
