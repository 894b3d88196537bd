//! The quick form of a fuzz target, for the tests of a crate: its seeds, and the same mutations of them in every run.

use std::panic::catch_unwind;

/// Values at the edges of lengths, flags and tags.
const EDGES: [u8; 6] = [0, 1, 2, 0x7f, 0x80, 0xff];
/// Bytes that one mutation removes or copies.
const SPAN_BYTES_MAX: usize = 24;

/// Runs `check` on each seed and on `mutants` changed seeds. `check` returns whether the reader accepted the input.
///
/// All seeds must be accepted, and of the mutants some but not all. Otherwise the checks would prove little.
pub(crate) fn run(check: fn(&[u8]) -> bool, seeds: &[Vec<u8>], mutants: usize) {
    let is_accepted = |input: &[u8]| {
        let outcome = catch_unwind(|| check(input));
        outcome.unwrap_or_else(|_| panic!("the input was b\"{}\"", input.escape_ascii()))
    };
    for seed in seeds {
        assert!(
            is_accepted(seed),
            "the seed b\"{}\" is refused",
            seed.escape_ascii()
        );
    }
    let mut random = Random(0x9e37_79b9_7f4a_7c15);
    let mut accepted = 0;
    for seed in seeds.iter().cycle().take(mutants) {
        let mut input = seed.clone();
        for _ in 0..=random.below(3) {
            let other = &seeds[random.below(seeds.len())];
            mutate(&mut input, other, &mut random);
        }
        accepted += usize::from(is_accepted(&input));
    }
    assert!(
        (1..mutants).contains(&accepted),
        "{accepted} of {mutants} mutants are accepted"
    );
}

fn mutate(input: &mut Vec<u8>, other: &[u8], random: &mut Random) {
    let span = random.span(input.len());
    match (random.below(8), input.get_mut(span.start)) {
        (0..=1, Some(byte)) => *byte ^= 1 << random.below(8),
        (2..=3, Some(byte)) => *byte = EDGES[random.below(EDGES.len())],
        (4, _) => input.truncate(span.start),
        (5, _) => drop(input.drain(span)),
        _ => {
            let copied = &other[random.span(other.len())];
            input.splice(span.start..span.start, copied.iter().copied());
        }
    }
}

/// A xorshift generator. One of a library could give other numbers after an update.
struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        usize::try_from(self.0 >> 32).unwrap_or_default() % bound
    }

    /// A short range of positions in an input of this length.
    fn span(&mut self, length: usize) -> std::ops::Range<usize> {
        let start = self.below(length + 1);
        start..length.min(start + 1 + self.below(SPAN_BYTES_MAX))
    }
}
