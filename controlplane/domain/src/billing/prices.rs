//! The prices of a plan's version, and the lines of an invoice that follow from them.

use serde::{Deserialize, Serialize};

use super::{BilledUsage, Money, saturated};
use crate::text::Violation;

/// The largest included amount, in the unit of its price.
pub const INCLUDED_MAX: u64 = 1_000_000_000_000;
/// The most units that one price can be for.
pub const PER_MAX: u64 = 1_000_000;

const GIB: u64 = 1 << 30;

/// What a tenant pays in a month. By default everything is free. This is also the stored form.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Prices {
    /// For each month with usage.
    pub base: Money,
    /// For messages from and to devices.
    pub messages: Price,
    /// For GiB from and to devices.
    pub traffic_gib: Price,
    /// For the minutes of all connections.
    pub connection_minutes: Price,
    /// For stored GiB, added up over the days.
    pub storage_gib_days: Price,
}

/// What one kind of usage costs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Price {
    /// Units that are free each month.
    pub included: u64,
    /// What `per` further units cost.
    pub price: Money,
    /// At least 1.
    pub per: u64,
}

/// What a line of an invoice is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Item {
    /// The base price.
    Base,
    /// Messages from and to devices.
    Messages,
    /// Bytes from and to devices.
    Traffic,
    /// Seconds of all connections.
    ConnectionTime,
    /// Stored bytes, added up over the days.
    Storage,
}

/// A line of an invoice. Its quantities are in [`Item::unit`], so they are whole numbers. This is also the stored form.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// What it is for.
    pub item: Item,
    /// What was used.
    pub used: u64,
    /// What is free.
    pub included: u64,
    /// What `per` further units cost.
    pub price: Money,
    /// At least 1.
    pub per: u64,
    /// Rounded to the nearest millionth; a half is rounded up.
    pub charge: Money,
}

impl Prices {
    /// The lines of a month with this usage.
    pub fn lines(&self, usage: &BilledUsage) -> Vec<Line> {
        let base = Price {
            price: self.base,
            ..Price::default()
        };
        vec![
            base.line(Item::Base, 1),
            self.messages.line(Item::Messages, usage.messages),
            self.traffic_gib.line(Item::Traffic, usage.bytes),
            self.connection_minutes
                .line(Item::ConnectionTime, usage.connection_seconds),
            self.storage_gib_days
                .line(Item::Storage, usage.stored_byte_days),
        ]
    }
}

impl Price {
    /// A price that a body has at `pointer`.
    pub fn check(pointer: &str, included: u64, price: u64, per: u64) -> Result<Self, Violation> {
        for (name, number, least, most) in [
            ("included", included, 0, INCLUDED_MAX),
            ("per", per, 1, PER_MAX),
        ] {
            if !(least..=most).contains(&number) {
                let (pointer, detail) = (
                    format!("{pointer}/{name}"),
                    format!("must be from {least} to {most}; is {number}"),
                );
                return Err(Violation::new(pointer, "invalid_value", detail));
            }
        }
        Ok(Self {
            included,
            price: Money::check(&format!("{pointer}/price"), price)?,
            per,
        })
    }

    fn line(self, item: Item, used: u64) -> Line {
        let in_units = |number: u64| saturated(u128::from(number) * u128::from(item.scale()));
        let (included, per) = (in_units(self.included), in_units(self.per).max(1));
        // A product of two numbers of 64 bits leaves room for the half that is added.
        let exact = u128::from(used.saturating_sub(included)) * u128::from(self.price.millionths());
        let rounded = (exact + u128::from(per / 2)) / u128::from(per);
        Line {
            item,
            used,
            included,
            price: self.price,
            per,
            charge: Money::from_millionths(rounded),
        }
    }
}

impl Default for Price {
    fn default() -> Self {
        Self {
            included: 0,
            price: Money::ZERO,
            per: 1,
        }
    }
}

impl Item {
    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Base => "base",
            Self::Messages => "messages",
            Self::Traffic => "traffic",
            Self::ConnectionTime => "connection_time",
            Self::Storage => "storage",
        }
    }

    /// What its line counts.
    pub const fn unit(self) -> &'static str {
        match self {
            Self::Base => "months",
            Self::Messages => "messages",
            Self::Traffic => "bytes",
            Self::ConnectionTime => "seconds",
            Self::Storage => "byte_days",
        }
    }

    /// How many units of its line make one unit of its price.
    const fn scale(self) -> u64 {
        match self {
            Self::Base | Self::Messages => 1,
            Self::Traffic | Self::Storage => GIB,
            Self::ConnectionTime => 60,
        }
    }
}
