use super::*;
use proptest::prelude::*;
use tessera_tenancy::{OrganizationId, TenantId};

/// The tenants from this number on belong to one company.
const FIRST_OF_COMPANY: u8 = 100;

fn queue<T>() -> FairQueue<T> {
    let payers = Payers::default();
    payers.find_with(|tenant| {
        let is_owned = tenant.as_bytes()[0] >= FIRST_OF_COMPANY;
        Payer::of(
            tenant,
            is_owned.then(|| OrganizationId::from_bytes([1; 16])),
        )
    });
    FairQueue::new(payers)
}

fn company() -> impl Iterator<Item = Scope> {
    (FIRST_OF_COMPANY..FIRST_OF_COMPANY + 40).map(tenant)
}

fn tenant(number: u8) -> Scope {
    Scope::Tenant(TenantId::from_bytes([number; 16]))
}

#[test]
fn attachments_take_no_room_and_count_for_the_turns() {
    let mut queue = queue();
    for part in 0..4 {
        assert!(queue.has_room(tenant(1), 10, 1_000));
        queue.push_with_attachment(tenant(1), 10, 100_000, part);
    }
    queue.push(tenant(2), 10, 9);
    assert_eq!(queue.bytes(), 400_050);
    assert_eq!(queue.take_batch(1_000, 9), [(tenant(2), 9)]);
    assert_eq!(queue.take_batch(1_000, 9), [(tenant(1), 0)]);
    assert!(queue.has_room(tenant(1), 940, 1_000) && !queue.has_room(tenant(1), 941, 1_000));
}

#[test]
fn others_pass_deferred_bulk_and_its_own_scope_does_not() {
    let mut queue = queue();
    queue.push(tenant(1), 10, 'a');
    queue.push(tenant(1), 100_000, 'B');
    queue.push(tenant(1), 10, 'c');
    queue.push(tenant(2), 10, 'x');
    let mut take = |bulk_max| {
        let batch = queue.take_batch_with_bulk(usize::MAX, 9, bulk_max);
        let items = String::from_iter(batch.into_iter().map(|(_, item)| item));
        (items, queue.has_next_without_bulk(), queue.is_empty())
    };
    assert_eq!(take(0), ("ax".into(), false, false));
    assert_eq!(take(0), (String::new(), false, false));
    assert_eq!(take(1), ("Bc".into(), false, true));
}

#[test]
fn scopes_take_turns_with_one_attachment_in_each_batch() {
    let mut queue = queue();
    for scope in [1, 1, 1, 2, 2, 2] {
        queue.push_with_attachment(tenant(scope), 10, 100_000, scope);
    }
    let batches = [(); 6].map(|()| queue.take_batch_with_bulk(usize::MAX, 9, 1));
    let mut scopes = batches.map(|batch| Vec::from_iter(batch.into_iter().map(|(_, scope)| scope)));
    scopes.chunks_mut(2).for_each(<[_]>::sort);
    assert_eq!(scopes, [[1], [2], [1], [2], [1], [2]]);
}

#[test]
fn one_tenant_cannot_fill_the_queue_for_another() {
    let [first, second] = [1, 2].map(|byte| Scope::Tenant(TenantId::from_bytes([byte; 16])));
    let mut queue = queue();
    let fill = |queue: &mut FairQueue<()>, scope| {
        while queue.has_room(scope, 10, 1_000) {
            queue.push(scope, 10, ());
        }
        queue.bytes()
    };
    assert_eq!(fill(&mut queue, first), 500);
    assert_eq!(fill(&mut queue, second), 750);
    assert_eq!(queue.take_batch(400, 100).len(), 40);
    assert!(queue.has_room(first, 10, 1_000));
}

#[test]
fn the_first_batch_contains_a_command_of_a_small_tenant_although_another_one_has_queued_many() {
    let mut queue = queue();
    for i in 0..10_000 {
        queue.push(tenant(1), 1000, i);
    }
    queue.push(tenant(2), 100, 0);
    let batch = queue.take_batch(64 * 1024, 4096);
    assert!(batch.iter().any(|(scope, _)| *scope == tenant(2)));
}

#[test]
fn busy_tenants_send_the_same_number_of_bytes_whatever_the_size_of_their_commands() {
    let mut queue = queue();
    let sizes = [100, 1000, 10_000, 100_000];
    let mut sent = [0usize; 4];
    for _ in 0..200 {
        for (i, (scope, size)) in (0..).map(tenant).zip(sizes).enumerate() {
            let queued = |queue: &FairQueue<usize>| {
                queue
                    .flows
                    .get(&scope)
                    .map_or(0, |flow| flow.waiting.len() * size)
            };
            while queued(&queue) < 400_000 {
                queue.push(scope, size, i);
            }
        }
        for (_, i) in queue.take_batch(256 * 1024, 4096) {
            sent[i] += sizes[i];
        }
    }
    let (least, most) = (sent.iter().min().unwrap(), sent.iter().max().unwrap());
    assert!(most - least <= 2 * 100_000 + 2 * QUANTUM_BYTES, "{sent:?}");
}

#[test]
fn a_command_larger_than_a_batch_gets_a_batch_of_its_own() {
    let mut queue = queue();
    queue.push(tenant(1), 1_000_000, 'a');
    queue.push(tenant(2), 1_000_000, 'b');
    assert_eq!(queue.take_batch(1000, 10).len(), 1);
    assert_eq!(queue.take_batch(1000, 10).len(), 1);
    assert!(queue.is_empty());
}

#[test]
fn the_forty_tenants_of_a_company_leave_a_third_of_the_queue_to_others() {
    let mut queue = queue();
    for scope in company().collect::<Vec<_>>().repeat(100) {
        if queue.has_room(scope, 10, 9_000) {
            queue.push(scope, 10, ());
        }
    }
    assert!(
        (5_800..=6_000).contains(&queue.bytes()),
        "{}",
        queue.bytes()
    );
    assert!(queue.has_room(tenant(1), 3_000, 9_000));
}

#[test]
fn a_company_gets_as_many_turns_as_a_single_tenant_and_its_tenants_share_them() {
    let mut queue = queue();
    for scope in company().chain([tenant(1)]) {
        (0..100).for_each(|_| queue.push(scope, QUANTUM_BYTES, ()));
    }
    let mut turns = HashMap::<_, usize>::new();
    for (scope, ()) in queue.take_batch(usize::MAX, 160) {
        *turns.entry(scope).or_default() += 1;
    }
    assert_eq!(turns[&tenant(1)], 80);
    assert!(company().all(|scope| turns[&scope] == 2));
}

proptest! {
    #[test]
    fn no_item_is_lost_and_each_scope_stays_in_order(
        pushes in prop::collection::vec((98u8..103, 1usize..50_000), 0..200),
        bytes_max in 1usize..100_000,
        count_max in 1usize..50,
    ) {
        let mut queue = queue();
        for (i, (scope, bytes)) in pushes.iter().enumerate() {
            queue.push(tenant(*scope), *bytes, i);
        }
        let mut seen: HashMap<Scope, Vec<usize>> = HashMap::new();
        while !queue.is_empty() {
            let batch = queue.take_batch(bytes_max, count_max);
            prop_assert!(!batch.is_empty() && batch.len() <= count_max);
            let bytes: usize = batch.iter().map(|(_, i)| pushes[*i].1).sum();
            prop_assert!(bytes <= bytes_max || batch.len() == 1);
            for (scope, i) in batch {
                seen.entry(scope).or_default().push(i);
            }
        }
        prop_assert_eq!((queue.bytes(), queue.shares.len()), (0, 0));
        prop_assert_eq!(seen.values().map(Vec::len).sum::<usize>(), pushes.len());
        prop_assert!(seen.values().all(|order| order.is_sorted()));
    }
}
