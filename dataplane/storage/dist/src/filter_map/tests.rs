use std::collections::BTreeMap;

use proptest::prelude::*;

use super::*;

fn filter(text: &str) -> TopicFilter {
    TopicFilter::try_from(text).unwrap()
}

/// Names of equal length, so that none is the beginning of another one.
fn entries() -> impl Strategy<Value = Vec<(String, [u8; 2])>> {
    prop::collection::vec(("[ab/]{1,4}", any::<[bool; 2]>()), 0..20).prop_map(|entries| {
        let entries = entries.into_iter();
        entries
            .map(|(filter, name)| (filter, name.map(u8::from)))
            .collect()
    })
}

proptest! {
    #[test]
    fn it_finds_values_by_filter_and_name(
        entries in entries(),
        removed in entries(),
        asked in entries(),
    ) {
        let (mut map, mut model) = (FilterMap::default(), BTreeMap::new());
        for (value, (text, name)) in entries.into_iter().enumerate() {
            let before = map.insert(&filter(&text), &name, value);
            prop_assert_eq!(before, model.insert((text, name), value));
        }
        for (text, name) in removed {
            let before = map.remove(&filter(&text), &name);
            prop_assert_eq!(before, model.remove(&(text, name)));
        }
        prop_assert_eq!(map.len(), model.len());
        for (text, name) in asked {
            prop_assert_eq!(map.get(&filter(&text), &name), model.get(&(text.clone(), name)));
            for start in [&name[..0], &name[..1], &name] {
                let mut same = model.keys().filter(|(known, _)| *known == text);
                let expected = same.any(|(_, known)| known.starts_with(start));
                prop_assert_eq!(map.has_any(&filter(&text), start), expected);
            }
        }
    }
}
