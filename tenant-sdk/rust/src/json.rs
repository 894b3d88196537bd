//! Reads the JSON of a server that may be newer than this library.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use tessera_api_types::EventData;

/// All types of events share [`EventData`], and a new type may give one of its names another kind of value. Such a member is
/// left out. An error would stop a stream, a list or a webhook at that event for good.
pub(crate) fn read<T: DeserializeOwned>(text: &[u8]) -> serde_json::Result<T> {
    serde_json::from_slice(text).or_else(|error| {
        let mut value = serde_json::from_slice(text)?;
        drop_unfit_details(&mut value);
        // The first error has the position in the original text.
        serde_json::from_slice(&serde_json::to_vec(&value)?).or(Err(error))
    })
}

/// Takes an event, or a list or page of them. The parser has bounded the depth.
fn drop_unfit_details(value: &mut Value) {
    match value {
        Value::Object(event) if event.contains_key("specversion") => {
            let mut details = match event.remove("data") {
                Some(Value::Object(details)) => details,
                _ => Map::new(),
            };
            details.retain(|name, detail| fits(name, detail));
            event.insert("data".to_owned(), Value::Object(details));
        }
        Value::Object(page) => page.values_mut().for_each(drop_unfit_details),
        Value::Array(items) => items.iter_mut().for_each(drop_unfit_details),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn fits(name: &str, detail: &Value) -> bool {
    serde_json::from_value::<EventData>(json!({ name: detail })).is_ok()
}
