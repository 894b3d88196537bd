use proptest::prelude::*;
use serde_json::json;
use time::Duration;

use super::*;
use crate::billing::{BilledUsage, PlanPeriod, Price, Prices, SpendAction, SpendLimit};

const DAY: i64 = 86_400;

/// A version of a plan: its slug, its base price, its included messages, and the price of a further one.
#[derive(Debug, Clone, Copy)]
struct Plan(&'static str, u64, u64, u64);

#[derive(Debug, Clone, Copy)]
enum Event {
    /// So many seconds pass. A wrong clock makes them negative.
    Wait(i64),
    /// The tenant uses so many messages, unless it is stopped.
    Use(u64),
    /// It gets another plan, or other prices of its plan.
    Change(Plan),
    /// It is deleted, and one with this slug is created.
    Replace(&'static str),
    /// It is deleted and restored.
    Restore,
    /// It gets a limit that stops it.
    Limit(u64),
}

use Event::{Change, Limit, Replace, Restore, Use, Wait};

/// A lineage in April, as the store would record it.
struct Customer {
    now: OffsetDateTime,
    plan: Plan,
    limit: Option<SpendLimit>,
    lineage: Vec<TenantHistory>,
}

fn april() -> Month {
    "2027-04".parse().unwrap()
}

impl Customer {
    fn after(plan: Plan, events: &[Event]) -> Self {
        Self::created_at(0, plan, events)
    }

    /// Its first tenant is created so many seconds after the month has begun.
    fn created_at(seconds: i64, plan: Plan, events: &[Event]) -> Self {
        let mut customer = Self {
            now: april().start() + Duration::seconds(seconds),
            plan,
            limit: None,
            lineage: Vec::new(),
        };
        customer.apply(Replace("first"));
        events.iter().for_each(|event| customer.apply(*event));
        customer
    }

    fn apply(&mut self, event: Event) {
        match event {
            Wait(seconds) => self.now += Duration::seconds(seconds),
            Use(_) if self.is_stopped() => {}
            Use(count) => self.tenant().periods.last_mut().unwrap().usage.messages += count,
            Change(plan) => self.begin_period(plan),
            Replace(slug) => {
                self.limit = None;
                self.lineage.push(TenantHistory {
                    slug: slug.parse().unwrap(),
                    in_use_since: None,
                    is_prorated: true,
                    cap: None,
                    periods: Vec::new(),
                });
                self.begin_period(self.plan);
            }
            Restore => {
                let restored = TenantHistory {
                    periods: Vec::new(),
                    ..self.tenant().clone()
                };
                self.lineage.push(restored);
                self.begin_period(self.plan);
            }
            Limit(amount) => {
                let limit = SpendLimit {
                    amount: Money::from_millionths(amount),
                    action: SpendAction::Stop,
                };
                let counted = self.bills().last().unwrap().counted_under_cap;
                self.tenant().cap = limit.first_cap(counted, self.tenant().cap);
                self.limit = Some(limit);
            }
        }
    }

    fn begin_period(&mut self, plan: Plan) {
        let Plan(slug, base, included, price) = plan;
        let period = PlanPeriod {
            plan: slug.parse().unwrap(),
            plan_version: 1,
            prices: Prices {
                base: Money::from_millionths(base),
                messages: Price::check("", included, price, 1).unwrap(),
                ..Prices::default()
            },
            began_at: self.now,
            usage: BilledUsage::default(),
        };
        self.plan = plan;
        self.tenant().periods.push(period);
    }

    fn tenant(&mut self) -> &mut TenantHistory {
        self.lineage.last_mut().unwrap()
    }

    fn bills(&self) -> Vec<TenantBill> {
        price_lineage(april(), &self.lineage)
    }

    fn counted(&self) -> Money {
        self.bills().last().unwrap().counted
    }

    fn is_stopped(&self) -> bool {
        self.limit
            .is_some_and(|limit| limit.is_stopping(self.counted()))
    }

    fn charges(&self) -> Charges {
        self.bills()
            .iter()
            .map(|bill| bill.charges)
            .fold(Charges::default(), Charges::plus)
    }

    fn lines(&self, item: Item) -> Vec<Line> {
        let lines = self.bills().into_iter().flat_map(|bill| bill.lines);
        lines
            .map(|of| of.line)
            .filter(|line| line.item == item)
            .collect()
    }

    fn charged(&self, item: Item) -> Vec<u64> {
        self.lines(item)
            .iter()
            .map(|line| line.charge.millionths())
            .collect()
    }

    fn lines_with_usage(&self) -> Vec<Line> {
        self.lines(Item::Messages)
            .into_iter()
            .filter(|line| line.used > 0)
            .collect()
    }

    /// The average of a figure of the plans over the month, rounded down. The time before the first one counts as zero.
    fn average(&self, figure: impl Fn(&Prices) -> u64) -> u64 {
        let parts = divide(april(), &self.lineage);
        let weighted = parts
            .iter()
            .map(|part| figure(&part.period.prices) * part.seconds());
        weighted.sum::<u64>() / april().seconds()
    }

    fn assert_lines_add_up(&self) {
        for (tenant, bill) in self.lineage.iter().zip(self.bills()) {
            let lines = || bill.lines.iter().map(|of| of.line);
            let sum = lines()
                .map(|line| line.charge)
                .fold(Money::ZERO, Money::plus);
            assert_eq!(sum, bill.charges.total().plus(bill.charges.waived));
            assert!(tenant.cap.is_none_or(|cap| bill.charges.under_cap() <= cap));
            assert!(bill.charges.charged_back <= bill.charges.spent());
            for line in lines() {
                let exact = line.used.saturating_sub(line.included) * line.price.millionths();
                assert_eq!(line.charge.millionths(), (exact + line.per / 2) / line.per);
            }
        }
        let base = self.charged(Item::Base);
        let by_time = self.average(|prices| prices.base.millionths());
        assert!(base.iter().sum::<u64>().abs_diff(by_time) <= base.len() as u64);
        let included: u64 = self
            .lines(Item::Messages)
            .iter()
            .map(|line| line.included)
            .sum();
        let by_time = self.average(|prices| prices.messages.included);
        assert!(included <= by_time && by_time - included <= base.len() as u64);
    }
}

const SMALL: Plan = Plan("small", 30, 300, 2);
const LARGE: Plan = Plan("large", 90, 3_000, 1);

#[test]
fn an_upgrade_neither_charges_what_was_free_nor_frees_what_was_charged() {
    let customer = Customer::after(
        SMALL,
        &[Use(350), Wait(10 * DAY), Change(LARGE), Use(2_000)],
    );
    assert_eq!(customer.charged(Item::Base), [10, 60]);
    // The month includes 100 + 2,000 messages, of which the first part has taken 300.
    assert_eq!(customer.charged(Item::Messages), [2 * 50, 200]);
}

#[test]
fn a_first_month_is_prorated_from_the_creation_and_from_each_change() {
    let customer = Customer::created_at(20 * DAY, SMALL, &[Use(101)]);
    assert_eq!(customer.charged(Item::Base), [10]);
    assert_eq!(customer.charged(Item::Messages), [2]);
    let events = [Use(101), Wait(8 * DAY), Change(LARGE), Use(200)];
    let customer = Customer::created_at(20 * DAY, SMALL, &events);
    assert_eq!(customer.charged(Item::Base), [8, 6]);
    // The month includes 80 + 200 messages, of which the first part has taken 100.
    assert_eq!(customer.charged(Item::Messages), [2, 20]);
}

#[test]
fn a_tenant_from_before_proration_keeps_its_whole_first_month() {
    let mut customer =
        Customer::created_at(20 * DAY, SMALL, &[Use(300), Replace("second"), Use(1)]);
    customer.lineage[0].is_prorated = false;
    assert_eq!(customer.charged(Item::Base), [30, 0]);
    assert_eq!(customer.charged(Item::Messages), [0, 2]);
}

#[test]
fn joining_a_deleted_tenant_charges_back_only_units_that_were_free() {
    let mut customer = Customer::after(SMALL, &[Use(300), Wait(20 * DAY)]);
    customer.plan = Plan("other", 30, 300, 1);
    // On its own, the second tenant had 100 messages included, and its cap waived 50.
    for event in [Replace("second"), Use(150), Wait(DAY), Change(SMALL)] {
        customer.apply(event);
    }
    customer.tenant().cap = Some(Money::ZERO);
    let charges = customer.charges();
    assert_eq!(
        [charges.charged_back, charges.waived].map(Money::millionths),
        [100, 50]
    );
}

#[test]
fn a_forecast_needs_a_day_of_usage() {
    let mut customer = Customer::created_at(20 * DAY, Plan("small", 30, 0, 1), &[Use(7)]);
    let since = customer.now;
    customer.tenant().in_use_since = Some(since);
    for (seconds, has_forecast, total) in [(0, false, 17), (DAY - 1, false, 17), (DAY, true, 80)] {
        let now = since + Duration::seconds(seconds);
        assert_eq!(customer.lineage[0].has_forecast(now), has_forecast);
        assert_eq!(
            forecast_lineage(april(), &customer.lineage, now)[0]
                .total()
                .millionths(),
            total
        );
    }
}

#[test]
fn one_day_of_a_large_plan_does_not_buy_its_whole_month() {
    let customer = Customer::after(LARGE, &[Use(3_000), Wait(DAY), Change(SMALL)]);
    assert_eq!(customer.charged(Item::Base), [3, 29]);
    assert_eq!(customer.charged(Item::Messages), [3_000 - 100 - 290, 0]);
}

#[test]
fn a_cap_waives_a_late_stop_but_not_what_a_downgrade_charges_back() {
    let events = [Limit(10), Use(3_050), Wait(DAY), Change(SMALL)];
    let charges = Customer::after(LARGE, &events).charges();
    assert_eq!(charges.waived.millionths(), 40);
    assert_eq!(charges.spent().millionths(), 10 + 3_000 - 100 - 290);
}

#[test]
fn unused_units_stay_with_their_plan() {
    let events = [
        Wait(10 * DAY),
        Change(SMALL),
        Use(250),
        Wait(10 * DAY),
        Change(LARGE),
        Use(2_000),
    ];
    assert_eq!(
        Customer::after(LARGE, &events).charged(Item::Messages),
        [0, 2 * 50, 100]
    );
}

#[test]
fn a_plan_that_only_sets_a_tenant_up_has_no_lines() {
    let customer = Customer::after(LARGE, &[Wait(20), Change(SMALL), Use(1)]);
    assert_eq!(customer.charged(Item::Base), [30]);
}

#[test]
fn the_stored_form_is_golden_and_extends_that_without_periods() {
    let line = Customer::after(SMALL, &[])
        .bills()
        .remove(0)
        .lines
        .remove(0);
    let mut stored =
        json!({"item": "base", "used": 1, "included": 0, "price": 30, "per": 1, "charge": 30});
    let former: PeriodLine = serde_json::from_value(stored.clone()).unwrap();
    assert_eq!((former.line, former.period), (line.line, None));
    stored["period"] =
        json!({"plan": "small", "plan_version": 1, "start": 1_806_537_600, "end": 1_809_129_600});
    assert_eq!(json!(line), stored);
    assert_eq!(serde_json::from_value::<Line>(stored).unwrap(), line.line);
}

fn any_plan() -> impl Strategy<Value = Plan> {
    use prop::sample::select;
    (
        select(vec!["small", "medium", "large"]),
        select(vec![0, 999, 50_000_000]),
        select(vec![0, 100, 777]),
        0..4_u64,
    )
        .prop_map(|(slug, base, included, price)| Plan(slug, base, included, price))
}

/// When a first tenant is created: before the month, or in it.
fn any_creation() -> impl Strategy<Value = i64> {
    -10 * DAY..30 * DAY
}

fn any_event_within_a_plan() -> impl Strategy<Value = Event> {
    prop_oneof![
        2 => (-DAY..7 * DAY).prop_map(Wait),
        1 => (0..600_i64).prop_map(Wait),
        4 => (1..300_u64).prop_map(Use),
        1 => prop::sample::select(vec!["first", "second", "third"]).prop_map(Replace),
        1 => Just(Restore),
        1 => (0..2_000_u64).prop_map(Limit),
    ]
}

fn any_event() -> impl Strategy<Value = Event> {
    prop_oneof![3 => any_event_within_a_plan(), 1 => any_plan().prop_map(Change)]
}

proptest! {
    #[test]
    fn lines_add_up_and_no_event_reprices_earlier_usage(
        created in any_creation(),
        plan in any_plan(),
        events in prop::collection::vec(any_event(), 0..40),
    ) {
        let mut customer = Customer::created_at(created, plan, &[]);
        // Each line as it was after its last usage.
        let mut as_used = Vec::<Line>::new();
        for event in events {
            let (before, charges) = (customer.lines_with_usage(), customer.charges());
            let Plan(_, _, included, price) = customer.plan;
            let is_stopped = customer.is_stopped();
            customer.apply(event);
            customer.assert_lines_add_up();
            let after = customer.lines_with_usage();
            let mut earlier = after.len();
            match event {
                Use(count) if !is_stopped => {
                    earlier -= 1;
                    let used = before.get(earlier).map_or(0, |line| line.used) + count;
                    prop_assert_eq!((after[earlier].used, after[earlier].price.millionths()), (used, price));
                    as_used.truncate(earlier);
                    as_used.push(after[earlier]);
                }
                Use(_) | Wait(_) | Replace(_) | Restore => prop_assert_eq!(customer.charges(), charges),
                Limit(_) => prop_assert!(customer.charges().total() >= charges.total()),
                Change(_) => prop_assert_eq!(customer.charges().waived, charges.waived),
            }
            prop_assert_eq!(after.len(), as_used.len());
            let repriced = Charges::of(&after).usage.minus(Charges::of(&as_used).usage);
            prop_assert_eq!(customer.charges().charged_back, repriced);
            for ((now, before), first) in after.iter().zip(&before).zip(&as_used).take(earlier) {
                prop_assert_eq!((now.used, now.price), (first.used, first.price));
                // Only units that were used in advance depend on what the rest of the month includes.
                match customer.plan.2.cmp(&included) {
                    std::cmp::Ordering::Equal => prop_assert_eq!(now.charge, before.charge),
                    std::cmp::Ordering::Greater => prop_assert!((first.charge..=before.charge).contains(&now.charge)),
                    std::cmp::Ordering::Less => prop_assert!(now.charge >= before.charge),
                }
            }
        }
    }

    #[test]
    fn replaced_tenants_cost_as_much_as_one_and_only_one_late_stop_is_free(
        created in any_creation(),
        plan in any_plan(),
        events in prop::collection::vec(any_event_within_a_plan(), 0..60),
    ) {
        let customer = Customer::created_at(created, plan, &events);
        let used = customer.lines(Item::Messages).iter().map(|line| line.used).sum();
        let (charges, of_one) = (customer.charges(), Customer::created_at(created, plan, &[Use(used)]).charges());
        prop_assert_eq!((charges.base, charges.usage), (of_one.base, of_one.usage));
        prop_assert!(charges.waived.millionths() <= 300 * plan.3);
    }

    #[test]
    fn the_tenants_of_an_organization_add_up_under_its_cap(used in prop::collection::vec(0..99_u64, 0..9), cap in 0..400_u64) {
        let cap = Some(Money::from_millionths(cap));
        let (mut whole, mut parts) = (Charges::default(), Charges::default());
        for usage in used.into_iter().map(Money::from_millionths) {
            let tenant = Charges { usage, charged_back: usage.minus(Money::from_millionths(70_u64)), ..Charges::default() };
            parts = parts.plus(tenant.capped_after(whole.under_cap(), cap));
            whole = whole.plus(tenant);
        }
        prop_assert_eq!(parts, whole.capped(cap));
    }
}
