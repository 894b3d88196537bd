//! Recognizes messages that come again because their acknowledgements were lost with a connection or a node.

use std::collections::{HashSet, VecDeque};

/// A node sends on before acknowledgements are on its disk, so it can repeat more than one window.
const IDS_MAX: usize = 4_096;

/// The ids of the last messages that a consumer has finished with.
#[derive(Debug, Default)]
pub(super) struct Recent {
    ids: VecDeque<String>,
    /// Those from before this connection. Usually there is none, and a message then costs no hash.
    may_repeat: HashSet<String>,
}

impl Recent {
    pub(super) fn note(&mut self, id: String) {
        if self.ids.len() == IDS_MAX
            && let Some(oldest) = self.ids.pop_front()
            && !self.may_repeat.is_empty()
        {
            self.may_repeat.remove(&oldest);
        }
        self.ids.push_back(id);
    }

    pub(super) fn note_new_connection(&mut self) {
        self.may_repeat = self.ids.iter().cloned().collect();
    }

    pub(super) fn is_repeated(&self, id: &str) -> bool {
        self.may_repeat.contains(id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_ids_are_known_over_several_connections() {
        let mut recent = Recent::default();
        recent.note("a".to_owned());
        recent.note_new_connection();
        recent.note("b".to_owned());
        recent.note_new_connection();
        assert_eq!(
            ["a", "b", "c"].map(|id| recent.is_repeated(id)),
            [true, true, false]
        );
        for id in 0..IDS_MAX {
            recent.note(id.to_string());
        }
        assert_eq!((recent.ids.len(), recent.may_repeat.len()), (IDS_MAX, 0));
    }
}
