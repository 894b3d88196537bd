//! The fuzz targets. Each is a family of readers, and the first byte of an input chooses the crate.
//!
//! The checks are in the modules `fuzzing` of the crates, whose tests run them too.

/// The importers are part of a binary, which no crate can depend on. So their pure files are compiled here again.
#[path = "../../tenant-sdk/cli/src/import"]
mod import {
    mod emqx;
    mod found;
    pub(crate) mod fuzzing;
    mod mosquitto;
    mod records;
    mod sharing;
    mod text;
}

/// The functions of a module `fuzzing`.
struct Readers {
    /// Panics if an invariant is broken. Returns whether the input was accepted.
    check: fn(&[u8]) -> bool,
    /// Inputs that are accepted.
    seeds: fn() -> Vec<Vec<u8>>,
}

macro_rules! readers {
    ($($parent:ident),+) => {
        &[$(Readers { check: $parent::fuzzing::check, seeds: $parent::fuzzing::seeds }),+]
    };
}

/// One fuzz target.
pub struct Target {
    /// The name of its binary and of its corpus.
    pub name: &'static str,
    readers: &'static [Readers],
}

/// What a port reads before MQTT.
pub const WEBSOCKET: Target = Target::new("websocket", readers![tessera_listeners]);
/// SCRAM messages and certificates.
pub const SCRAM: Target = Target::new("scram", readers![tessera_login_methods]);
/// Frames and requests between nodes.
pub const NODES: Target = Target::new("nodes", readers![tessera_cluster, tessera_shard]);
/// The file of a backup, and its pages.
pub const BACKUP: Target = Target::new(
    "backup",
    readers![tessera_node, tessera_inbox, tessera_retain],
);
/// The files of mosquitto and EMQX.
pub const IMPORT: Target = Target::new("import", readers![import]);

/// All targets.
pub const TARGETS: [Target; 5] = [WEBSOCKET, SCRAM, NODES, BACKUP, IMPORT];

impl Target {
    const fn new(name: &'static str, readers: &'static [Readers]) -> Self {
        Self { name, readers }
    }

    /// Panics if the input breaks an invariant.
    pub fn check(&self, input: &[u8]) {
        if let Some((&choice, input)) = input.split_first() {
            (self.readers[usize::from(choice) % self.readers.len()].check)(input);
        }
    }

    /// The inputs that a corpus begins with.
    pub fn seeds(&self) -> impl Iterator<Item = Vec<u8>> {
        self.readers.iter().zip(0..).flat_map(|(readers, choice)| {
            let seeds = (readers.seeds)().into_iter();
            seeds.map(move |seed| [vec![choice], seed].concat())
        })
    }
}
