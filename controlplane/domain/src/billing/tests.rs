use proptest::prelude::*;
use serde_json::json;
use time::macros::datetime;
use time::{Duration, OffsetDateTime};

use super::*;

const GIB: u64 = 1 << 30;

fn money(millionths: u64) -> Money {
    Money::from_millionths(millionths)
}

fn price(included: u64, price: u64, per: u64) -> Price {
    Price::check("", included, price, per).unwrap()
}

fn stop_at(amount: u64) -> SpendLimit {
    SpendLimit {
        amount: money(amount),
        action: SpendAction::Stop,
    }
}

fn example_prices() -> Prices {
    Prices {
        base: money(5_000_000),
        messages: price(1_000_000, 800_000, 1_000_000),
        traffic_gib: price(1, 90_000, 1),
        connection_minutes: price(0, 80_000, 1_000_000),
        storage_gib_days: price(30, 10_000, 1),
    }
}

fn messages(count: u64) -> BilledUsage {
    BilledUsage {
        messages: count,
        ..BilledUsage::default()
    }
}

/// The lines of a month with one plan.
fn lines_of(prices: Prices, usage: BilledUsage) -> Vec<Line> {
    let began_at = OffsetDateTime::UNIX_EPOCH;
    let tenant = TenantHistory {
        slug: "acme".parse().unwrap(),
        in_use_since: None,
        is_prorated: true,
        cap: None,
        periods: vec![PlanPeriod {
            plan: "metered".parse().unwrap(),
            plan_version: 1,
            prices,
            began_at,
            usage,
        }],
    };
    let bills = price_lineage(Month::of(began_at), &[tenant]);
    bills[0].lines.iter().map(|of| of.line).collect()
}

fn message_charge(messages_price: Price, count: u64) -> u64 {
    let prices = Prices {
        messages: messages_price,
        ..Prices::default()
    };
    let lines = lines_of(prices, messages(count));
    Charges::of(&lines).total().millionths()
}

#[test]
fn each_line_charges_what_is_not_included() {
    let lines = lines_of(
        example_prices(),
        BilledUsage {
            messages: 3_500_000,
            bytes: 2 * GIB + GIB / 2,
            connection_seconds: 60 * 44_640,
            stored_byte_days: 29 * GIB,
        },
    );
    let charged: Vec<u64> = lines.iter().map(|line| line.charge.millionths()).collect();
    assert_eq!(charged, [5_000_000, 2_000_000, 135_000, 3_571, 0]);
    let charges = Charges::of(&lines);
    assert_eq!(charges.spent(), money(2_138_571));
    assert_eq!(charges.total().to_string(), "7.138571");
    assert_eq!(charges.capped(Some(Money::ZERO)).total(), money(5_000_000));
}

#[test]
fn a_half_is_rounded_up_and_a_huge_charge_saturates() {
    let tenth = price(0, 1, 10);
    assert_eq!(
        [4, 5, 14, 15].map(|n| message_charge(tenth, n)),
        [0, 1, 1, 2]
    );
    let dearest = price(0, Money::INPUT_MAX, 1);
    assert_eq!(message_charge(dearest, u64::MAX), STORED_MAX);
}

#[test]
fn money_is_shown_with_the_decimals_that_it_needs() {
    let shown = [0, 1, 12_500_000, 3_040_500].map(|amount| money(amount).to_string());
    assert_eq!(shown, ["0.00", "0.000001", "12.50", "3.0405"]);
}

#[test]
fn numbers_beyond_their_bounds_are_refused_by_name() {
    let refused = |included, price, per| Price::check("/p", included, price, per).unwrap_err();
    assert_eq!(refused(INCLUDED_MAX + 1, 0, 1).pointer, "/p/included");
    assert_eq!(refused(0, Money::INPUT_MAX + 1, 1).pointer, "/p/price");
    assert_eq!(refused(0, 0, 0).pointer, "/p/per");
    assert_eq!(refused(0, 0, PER_MAX + 1).pointer, "/p/per");
    for code in ["eur", "EU", "EURO", "€"] {
        assert!(check_currency("", code).is_err(), "{code}");
    }
}

#[test]
fn the_stored_forms_are_golden() {
    let stored = json!({
        "base": 5_000_000,
        "messages": {"included": 1_000_000, "price": 800_000, "per": 1_000_000},
        "traffic_gib": {"included": 1, "price": 90_000, "per": 1},
        "connection_minutes": {"included": 0, "price": 80_000, "per": 1_000_000},
        "storage_gib_days": {"included": 30, "price": 10_000, "per": 1},
    });
    let prices: Prices = serde_json::from_value(stored.clone()).unwrap();
    assert_eq!((prices, json!(prices)), (example_prices(), stored));
    let lines = json!([
        {"item": "base", "used": 1, "included": 0, "price": 5_000_000, "per": 1, "charge": 5_000_000},
        {"item": "messages", "used": 7, "included": 1_000_000, "price": 800_000, "per": 1_000_000, "charge": 0},
        {"item": "traffic", "used": 0, "included": GIB, "price": 90_000, "per": GIB, "charge": 0},
        {"item": "connection_time", "used": 0, "included": 0, "price": 80_000, "per": 60_000_000, "charge": 0},
        {"item": "storage", "used": 0, "included": 30 * GIB, "price": 10_000, "per": GIB, "charge": 0},
    ]);
    assert_eq!(json!(lines_of(prices, messages(7))), lines);
}

#[test]
fn a_month_is_a_calendar_month_in_utc() {
    let february: Month = "2028-02".parse().unwrap();
    assert_eq!(Month::of(datetime!(2028-03-01 0:30 +1)), february);
    assert_eq!(february.end() - february.start(), Duration::days(29));
    assert_eq!(february.previous().previous().to_string(), "2027-12");
    for text in [
        "2028-2",
        "2028-13",
        "+2028-02",
        "1999-12",
        "99999-01",
        "2028-02-01",
        "",
    ] {
        assert_eq!(text.parse::<Month>(), Err(InvalidMonth), "{text}");
    }
}

#[test]
fn a_forecast_goes_on_at_the_rate_since_the_tenant_began() {
    let april: Month = "2027-04".parse().unwrap();
    let usage = BilledUsage {
        stored_byte_days: 11,
        ..messages(100)
    };
    let forecast = |created_at, now| {
        let forecast = usage.forecast(april, created_at, now);
        (forecast.messages, forecast.stored_byte_days)
    };
    let (long_ago, eleventh) = (
        datetime!(2020-01-01 0:00 UTC),
        datetime!(2027-04-11 0:00 UTC),
    );
    assert_eq!(forecast(long_ago, eleventh), (300, 30));
    let twenty_first = datetime!(2027-04-21 0:00 UTC);
    assert_eq!(forecast(eleventh, twenty_first), (200, 20));
    // Only for storage does the first day count as a whole one.
    assert_eq!(
        forecast(twenty_first, twenty_first + Duration::HOUR),
        (24_000, 110)
    );
    assert_eq!(forecast(twenty_first, twenty_first), (1_440_100, 110));
    assert_eq!(forecast(long_ago, april.end()), (100, 11));
}

#[test]
fn each_share_is_notified_once_until_the_limit_is_raised() {
    let mut state = SpendState::default();
    let notices = [49, 50, 79, 120, 90, 130].map(|spent| {
        let notice;
        (state, notice) = state.checked(stop_at(100), money(spent));
        notice
    });
    assert_eq!(notices, [None, Some(50), None, Some(100), None, None]);
    let raised = state.under_new_limit(stop_at(200), money(130));
    assert_eq!(raised.checked(stop_at(200), money(159)).1, None);
    assert_eq!(raised.checked(stop_at(200), money(160)).1, Some(80));
}

#[test]
fn a_limit_of_zero_allows_what_is_included() {
    assert!(!stop_at(0).is_stopping(Money::ZERO));
    assert!(stop_at(0).is_stopping(money(1)));
    assert!(stop_at(7).is_stopping(money(7)));
    let notify = SpendLimit {
        action: SpendAction::Notify,
        ..stop_at(0)
    };
    assert!(!notify.is_stopping(money(1)));
    assert_eq!(notify.first_cap(money(1), Some(money(1))), None);
}

/// What a customer does in a month.
#[derive(Debug, Clone)]
enum Act {
    /// Uses this much at once, unless it is stopped.
    Use(u64),
    Set(u64),
    Remove,
}

fn any_act() -> impl Strategy<Value = Act> {
    prop_oneof![
        (0..100_u64).prop_map(Act::Use),
        (0..500_u64).prop_map(Act::Set),
        Just(Act::Remove),
    ]
}

fn any_price() -> impl Strategy<Value = Price> {
    (0..=INCLUDED_MAX, 0..=Money::INPUT_MAX, 1..=PER_MAX).prop_map(|(a, b, c)| price(a, b, c))
}

proptest! {
    #[test]
    fn a_charge_is_within_half_a_millionth_of_the_exact_one(price in any_price(), used: u64, shift in 0..64) {
        let used = used >> shift;
        let charge = message_charge(price, used);
        let exact = u128::from(used.saturating_sub(price.included)) * u128::from(price.price.millionths());
        let (charged, per) = (u128::from(charge) * u128::from(price.per), u128::from(price.per));
        if charge == STORED_MAX {
            prop_assert!(exact + per >= charged);
        } else {
            prop_assert!(2 * charged.abs_diff(exact) <= per);
        }
    }

    #[test]
    fn a_forecast_is_never_below_the_usage(used in 0..=STORED_MAX, created in -99_i64..99, now in -99_i64..99) {
        let month = Month::of(OffsetDateTime::UNIX_EPOCH);
        let at = |hours: i64| month.start() + Duration::hours(10 * hours);
        let usage = BilledUsage { stored_byte_days: used, ..messages(used) };
        let forecast = usage.forecast(month, at(created), at(now));
        prop_assert!(forecast.messages >= used && forecast.stored_byte_days >= used);
    }

    /// However a customer changes its limit: its invoice never falls, and only a part of its last use is free.
    #[test]
    fn a_cap_waives_only_what_came_before_the_last_stop(acts in prop::collection::vec(any_act(), 0..60)) {
        let (mut limit, mut cap) = (None::<SpendLimit>, None);
        let (mut used, mut last_use, mut charged) = (Money::ZERO, Money::ZERO, Money::ZERO);
        for act in acts {
            match act {
                Act::Use(_) if limit.is_some_and(|limit| limit.is_stopping(used)) => {}
                Act::Use(amount) => (used, last_use) = (used.plus(money(amount)), money(amount)),
                Act::Set(amount) => {
                    (limit, cap) = (Some(stop_at(amount)), stop_at(amount).first_cap(used, cap));
                }
                Act::Remove => (limit, cap) = (None, None),
            }
            let charges = Charges { usage: used, ..Charges::default() }.capped(cap);
            prop_assert!(charges.spent() >= charged && charges.waived <= last_use);
            prop_assert!(limit.is_none_or(|limit| charges.spent() <= limit.amount.max(charged)));
            charged = charges.spent();
        }
    }
}
