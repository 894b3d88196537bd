//! Random numbers for choices that need no security, such as the member of a shared subscription that gets a
//! message.

use std::sync::atomic::{AtomicU64, Ordering};

/// Added to the state for each number (`SplitMix64`). It is odd, so the state takes every value before it
/// repeats.
const STEP: u64 = 0x9E37_79B9_7F4A_7C15;

/// A random number generator that many threads can use at once, without a lock. The same seed gives the same
/// numbers. Not for secrets.
#[derive(Debug)]
pub(crate) struct Rng(AtomicU64);

impl Rng {
    /// With this seed.
    pub(crate) const fn new(seed: u64) -> Self {
        Self(AtomicU64::new(seed))
    }

    /// A random number below `bound`. 0 if `bound` is 0.
    pub(crate) fn below(&self, bound: usize) -> usize {
        let bound = u128::try_from(bound).unwrap_or_default();
        // The upper half of the product is below `bound`. This is faster than a division, and the error is too small
        // to matter.
        usize::try_from((u128::from(self.next()) * bound) >> 64).unwrap_or_default()
    }

    fn next(&self) -> u64 {
        let mut mixed = self.0.fetch_add(STEP, Ordering::Relaxed).wrapping_add(STEP);
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_gives_the_numbers_that_its_authors_published() {
        let rng = Rng::new(1_234_567);
        let first = [(); 3].map(|()| rng.next());
        let published = [
            6_457_827_717_110_365_317,
            3_203_168_211_198_807_973,
            9_817_491_932_198_370_423,
        ];
        assert_eq!(first, published);
    }

    #[test]
    fn every_number_below_the_bound_is_as_likely() {
        const BOUND: usize = 7;
        const CASTS: u32 = 70_000;
        let rng = Rng::new(42);
        let mut counts = [0_u32; BOUND];
        for _ in 0..CASTS {
            counts[rng.below(BOUND)] += 1;
        }
        // Six standard deviations are 556.
        for count in counts {
            assert!(count.abs_diff(10_000) < 556, "{counts:?}");
        }
        assert_eq!((rng.below(1), rng.below(0)), (0, 0));
    }
}
