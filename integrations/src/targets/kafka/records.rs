//! What a message looks like in Kafka, and which partition gets it.

use std::borrow::Cow;

use rskafka::chrono::DateTime;
use rskafka::record::Record as KafkaRecord;

use crate::record::Record;
use crate::targets::properties::Properties;

/// All user properties share one header. So a device cannot set another header, and repeated names are kept.
pub(super) fn kafka_record(record: &Record) -> KafkaRecord {
    let (message, properties) = (&record.message, Properties::of(&record.message));
    let user_properties = Some(properties.user_properties).filter(|all| !all.is_empty());
    let headers = [
        ("id", Some(record.id.clone())),
        ("tenant", Some(record.origin.tenant_slug.clone())),
        ("tenant_id", Some(record.origin.tenant_id.clone())),
        ("qos", Some(message.qos.as_u8().to_string())),
        ("retain", Some(message.retain.to_string())),
        ("client_id", record.client_id.clone()),
        ("username", record.username.clone()),
        ("content_type", properties.content_type),
        ("response_topic", properties.response_topic),
        (
            "correlation_data_base64",
            properties.correlation_data_base64,
        ),
        (
            "user_properties",
            user_properties.and_then(|all| serde_json::to_string(&all).ok()),
        ),
    ];
    KafkaRecord {
        key: Some(key_of(record).into_owned().into_bytes()),
        value: Some(message.payload.to_vec()),
        headers: headers
            .into_iter()
            .filter_map(|(name, value)| Some((name.to_owned(), value?.into_bytes())))
            .collect(),
        timestamp: DateTime::from_timestamp_millis(record.time_ms.cast_signed())
            .unwrap_or_default(),
    }
}

/// The MQTT topic. Copies of a template put the tenant first, or the same topic of all tenants would fill one partition, and
/// compaction would keep only one tenant's message.
pub(super) fn key_of(record: &Record) -> Cow<'_, str> {
    let topic = record.message.topic.as_str();
    match record.origin.is_copy {
        true => format!("{}/{topic}", record.origin.tenant_slug).into(),
        false => topic.into(),
    }
}

/// The partition that Kafka's own producer chooses, so that topics with the same keys can be joined.
pub(super) fn partition_of(key: &[u8], partitions: i32) -> i32 {
    (murmur2(key).cast_signed() & i32::MAX) % partitions
}

fn murmur2(key: &[u8]) -> u32 {
    const SEED: u32 = 0x9747_b28c;
    let mix = |value: u32| value.wrapping_mul(0x5bd1_e995);
    let (words, tail) = key.as_chunks::<4>();
    let mut hash = SEED ^ u32::try_from(key.len()).unwrap_or(u32::MAX);
    for word in words {
        let word = mix(u32::from_le_bytes(*word));
        hash = mix(hash) ^ mix(word ^ (word >> 24));
    }
    if !tail.is_empty() {
        let word = tail
            .iter()
            .rfold(0_u32, |word, byte| (word << 8) | u32::from(*byte));
        hash = mix(hash ^ word);
    }
    hash = mix(hash ^ (hash >> 13));
    hash ^ (hash >> 15)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::targets::fixtures::record;

    /// The numbers were computed with the Java client of Kafka.
    #[test]
    fn keys_go_to_the_same_partitions_as_with_other_producers() {
        let keys = [
            "a",
            "a/",
            "a/b",
            "door",
            "sensors/17/temperature",
            "küche/ä",
        ];
        assert_eq!(
            keys.map(|key| partition_of(key.as_bytes(), 1_000)),
            [524, 477, 10, 522, 829, 427]
        );
    }

    #[test]
    fn each_record_names_its_tenant_and_so_does_the_key_of_a_copy() {
        let mut message = record("1", "a/b", b"");
        let handmade = kafka_record(&message);
        assert_eq!(handmade.key.unwrap(), b"a/b");
        assert_eq!(handmade.headers["tenant"], b"acme");
        assert_eq!(handmade.headers["tenant_id"], b"ten_1");
        std::sync::Arc::get_mut(&mut message.origin)
            .unwrap()
            .is_copy = true;
        assert_eq!(kafka_record(&message).key.unwrap(), b"acme/a/b");
    }

    #[test]
    fn a_device_cannot_set_a_header() {
        let headers = kafka_record(&record("real", "a", b"")).headers;
        assert_eq!(headers["id"], b"real");
        assert_eq!(
            headers["user_properties"],
            br#"[{"name":"id","value":"forged"}]"#
        );
    }
}
