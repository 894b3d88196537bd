//! The operator's file.

use std::time::Duration;

use tessera_config::ProvidedValues;
use tessera_settings::{FileSettings, SettingsProvider as _};

use crate::support::{ACME, BETA, question};

#[tokio::test(start_paused = true)]
async fn the_file_is_read_again_and_says_of_each_tenant_what_holds() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("tenants.json");
    let settings = FileSettings::open(path.clone());
    let ask = async |tenant, slug| {
        tokio::time::advance(Duration::from_secs(5)).await;
        settings.values(&question(tenant, slug)).await
    };
    let error = ask(ACME, "acme").await.unwrap_err();
    assert!(error.contains("tenants.json"), "{error}");
    let five = br#"{"limits":{"connections":5}}"#;
    let text = r#"{"acme":{"limits":{"connections":5}},"beta":[]}"#;
    std::fs::write(&path, text).unwrap();
    assert_eq!(
        ask(ACME, "acme").await,
        Ok(ProvidedValues::read(five).unwrap())
    );
    // One wrong entry concerns one tenant.
    assert!(ask(BETA, "beta").await.is_err());
    assert_eq!(ask(BETA, "other").await, Ok(ProvidedValues::default()));
    std::fs::write(&path, "{").unwrap();
    assert!(ask(ACME, "acme").await.is_err());
    std::fs::write(&path, "{}").unwrap();
    assert_eq!(ask(ACME, "acme").await, Ok(ProvidedValues::default()));
}

#[tokio::test]
async fn the_file_and_the_answer_of_a_service_may_have_a_byte_order_mark() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("tenants.json");
    let values = r#"{"limits":{"connections":5}}"#;
    std::fs::write(&path, format!("\u{feff}{{\"acme\":{values}}}")).unwrap();
    let answered = ProvidedValues::read(format!("\u{feff}{values}").as_bytes()).unwrap();
    assert_ne!(answered, ProvidedValues::default());
    let settings = FileSettings::open(path);
    assert_eq!(settings.values(&question(ACME, "acme")).await, Ok(answered));
}
