//! The prices of a plan's version, and the lines of an invoice that follow from them.

use serde::{Deserialize, Serialize};

use super::{Money, saturated};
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

/// A line of an invoice. Its quantities are in [`Line::unit`], so they are whole numbers. This is also the stored form.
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
    /// What is free in a whole month, in the unit of the item's line.
    pub(super) fn included(&self, item: Item) -> u64 {
        item.in_units(self.of(item).included)
    }

    /// The line of an item. Both quantities are in its unit.
    pub(super) fn line(&self, item: Item, used: u64, included: u64) -> Line {
        let Price { price, per, .. } = self.of(item);
        Line::new(item, used, included, price, item.in_units(per))
    }

    /// The base price for `seconds` of the `whole_seconds` of a month.
    pub(super) fn base_line(&self, seconds: u64, whole_seconds: u64) -> Line {
        let (used, per) = match seconds {
            0 => (0, 1),
            _ if seconds == whole_seconds => (1, 1),
            _ => (seconds, whole_seconds),
        };
        Line::new(Item::Base, used, 0, self.base, per)
    }

    fn of(&self, item: Item) -> Price {
        match item {
            Item::Base => Price {
                price: self.base,
                ..Price::default()
            },
            Item::Messages => self.messages,
            Item::Traffic => self.traffic_gib,
            Item::ConnectionTime => self.connection_minutes,
            Item::Storage => self.storage_gib_days,
        }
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
}

impl Line {
    /// What it counts.
    pub const fn unit(&self) -> &'static str {
        match self.item {
            Item::Base if self.per == 1 => "months",
            Item::Base | Item::ConnectionTime => "seconds",
            Item::Messages => "messages",
            Item::Traffic => "bytes",
            Item::Storage => "byte_days",
        }
    }

    fn new(item: Item, used: u64, included: u64, price: Money, per: u64) -> Self {
        let per = per.max(1);
        // A product of two numbers of 64 bits leaves room for the half that is added.
        let exact = u128::from(used.saturating_sub(included)) * u128::from(price.millionths());
        let rounded = (exact + u128::from(per / 2)) / u128::from(per);
        Self {
            item,
            used,
            included,
            price,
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
    /// All but the base price, in the order of an invoice.
    pub(super) const METERED: [Self; 4] = [
        Self::Messages,
        Self::Traffic,
        Self::ConnectionTime,
        Self::Storage,
    ];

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

    /// A number of units of its price, in the unit of its line.
    fn in_units(self, number: u64) -> u64 {
        saturated(u128::from(number) * u128::from(self.scale()))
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
