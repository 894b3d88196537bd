//! A partial configuration copies tenants from a whole one, while both get pushes.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use proptest::prelude::*;
use tessera_config::{
    AppliedPoint, Config, CopyError, CopyPage, Disk as _, LoginHint, MemoryDisk, MessageWriter,
    PushRefused, TenantName,
};
use tessera_tenancy::{ChangeBody, ChangeId, CredentialId, Frame, Revision, TenantId};

use crate::objects::{ISSUER, issued_by, issuer, set_object};
use crate::support::*;

type Bodies = Vec<(TenantId, ChangeBody)>;

/// The revision at which the nodes begin.
const START: u64 = 10;

struct Node {
    disk: MemoryDisk,
    config: Config,
}

fn two_tenants() -> Bodies {
    vec![
        set_tenant(ACME, "acme"),
        set_tenant(GLOBEX, "globex"),
        set_credential(GLOBEX, 2, "sensor", &[2]),
        set_credential(ACME, 1, "sensor", &[1]),
    ]
}

fn revocation() -> Bodies {
    vec![remove_credential(ACME, 1)]
}

fn slug(text: &str) -> TenantName {
    TenantName::Slug(text.parse().unwrap())
}

impl Node {
    fn empty() -> Self {
        let disk = MemoryDisk::new();
        Self {
            config: open(&disk),
            disk,
        }
    }

    fn whole() -> Self {
        let node = Self::empty();
        Stream::open(&node.config, START)
            .send_all(snapshot(START, two_tenants()))
            .unwrap();
        node
    }

    fn whole_and_partial() -> (Self, Self) {
        let (whole, partial) = (Self::whole(), Self::empty());
        partial.config.make_partial();
        partial.config.start_at(whole.points()[0]);
        (whole, partial)
    }

    fn points(&self) -> Vec<AppliedPoint> {
        self.config.recent_points(8)
    }

    fn push(&self, bodies: Bodies) {
        let after = self.config.position().1.0;
        Stream::open(&self.config, after)
            .send(changes(after, bodies))
            .unwrap();
    }

    /// Takes the snapshot of a restored database, in which Acme's sensor was then revoked.
    fn restore(&self, revision: u64) {
        let end = Frame::SnapshotEnd {
            revision: Revision(revision),
            last: Some(ChangeId::from_bytes([0xee; 16])),
        };
        let frames = [
            begin(revision),
            staged(revision, two_tenants()[..3].to_vec()),
            end,
        ];
        Stream::open(&self.config, revision)
            .send_all(frames)
            .unwrap();
    }

    fn next_page(&self, tenant: TenantId, source: &Self) -> Option<CopyPage> {
        let start = self.config.missing_page(tenant)?;
        Some(
            source
                .config
                .read_page(tenant, start, &self.points())
                .unwrap(),
        )
    }

    fn copy(&self, name: TenantName, source: &Self) -> Result<(), CopyError> {
        let names = [name];
        let resolved = source.config.resolve(&names, &self.points())?;
        for tenant in self.config.tenants_to_copy(&names, resolved)? {
            while let Some(page) = self.next_page(tenant, source) {
                self.config.store_page(page)?;
            }
        }
        Ok(())
    }

    fn assert_cannot_copy(&self, name: TenantName, source: &Self) {
        let outcome = self.copy(name, source);
        assert!(matches!(outcome, Err(CopyError::MayDiffer)), "{outcome:?}");
    }

    fn admits(&self, tenant: TenantId) -> bool {
        self.config
            .credential(tenant, &"sensor".parse().unwrap())
            .is_some()
    }

    fn sweep(&self) {
        for tenant in self.config.begin_sweep_of_copies() {
            self.config.drop_unused_copy(tenant).unwrap();
        }
    }

    /// The rows with the tenant's id in their key or value, without their bank.
    fn rows_of(&self, tenant: TenantId) -> BTreeSet<Vec<u8>> {
        let mut rows = BTreeSet::new();
        let scanned = self.disk.scan(&[], &mut |key, value| {
            let mut row = [key, value].concat();
            if row.windows(16).any(|bytes| bytes == tenant.as_bytes()) {
                row.remove(16);
                rows.insert(row);
            }
            ControlFlow::Continue(())
        });
        scanned.unwrap();
        rows
    }
}

#[test]
fn a_node_has_the_rows_of_the_named_tenant_and_none_of_others() {
    for name in [
        slug("acme"),
        TenantName::KeyId(key_id(1)),
        TenantName::Id(ACME),
    ] {
        let (whole, partial) = Node::whole_and_partial();
        assert!(!partial.config.use_copy(&name));
        partial.copy(name.clone(), &whole).unwrap();
        assert!(partial.config.use_copy(&name) && partial.admits(ACME));
        for node in [&whole, &partial] {
            node.push(vec![
                set_credential(GLOBEX, 3, "new", &[3]),
                remove_credential(ACME, 1),
            ]);
        }
        assert!(!partial.admits(ACME));
        assert_eq!(partial.rows_of(ACME), whole.rows_of(ACME));
        assert_eq!(partial.rows_of(GLOBEX).len(), 0);
        assert!(
            partial.config.try_tenant(GLOBEX).is_err(),
            "not copied is not unknown"
        );
        partial.push(vec![remove_tenant(GLOBEX)]);
        assert!(partial.config.is_being_erased(GLOBEX));
        assert_eq!(partial.config.failed_lookups(), 0);
    }
}

#[test]
fn a_node_that_lacks_a_change_in_a_copy_learns_that_it_is_behind() {
    let (whole, partial) = Node::whole_and_partial();
    for node in [&whole, &partial] {
        node.push(vec![set_credential(ACME, 3, "new", &[3])]);
    }
    partial.copy(slug("acme"), &whole).unwrap();
    let last = partial.config.last_change(ACME).unwrap();
    assert!(whole.config.includes(last) && !Node::whole().config.includes(last));
}

#[test]
fn a_page_that_a_revocation_has_overtaken_is_refused() {
    let (whole, partial) = Node::whole_and_partial();
    let page = partial.next_page(ACME, &whole).unwrap();
    partial.push(revocation());
    assert!(matches!(
        partial.config.store_page(page),
        Err(CopyError::MayDiffer)
    ));
    assert!(!partial.admits(ACME));
}

#[test]
fn if_either_node_is_behind_only_the_changed_tenant_waits() {
    for is_source_ahead in [true, false] {
        let (whole, partial) = Node::whole_and_partial();
        let (ahead, behind) = if is_source_ahead {
            (&whole, &partial)
        } else {
            (&partial, &whole)
        };
        ahead.push(revocation());
        partial.assert_cannot_copy(slug("acme"), &whole);
        partial.copy(slug("globex"), &whole).unwrap();
        behind.push(revocation());
        partial.copy(slug("acme"), &whole).unwrap();
        assert!(!partial.admits(ACME) && partial.admits(GLOBEX));
    }
}

#[test]
fn a_copy_that_is_older_than_the_remembered_changes_is_refused() {
    let (whole, partial) = Node::whole_and_partial();
    let page = partial.next_page(ACME, &whole).unwrap();
    partial.push(revocation());
    for _ in 0..64 {
        partial.push(vec![remove_credential(GLOBEX, 9); Frame::CHANGES_MAX]);
    }
    assert!(matches!(
        partial.config.store_page(page),
        Err(CopyError::MayDiffer)
    ));
    partial.assert_cannot_copy(slug("globex"), &whole);
}

#[test]
fn after_a_restore_nothing_is_taken_from_a_node_with_the_former_history() {
    for revision in [START - 1, START, START + 1] {
        let (former, partial) = Node::whole_and_partial();
        let restored = Node::whole();
        partial.copy(slug("globex"), &former).unwrap();
        restored.restore(revision);
        partial.restore(revision);
        assert!(partial.admits(GLOBEX));
        let page = partial.next_page(ACME, &former).unwrap();
        assert!(matches!(
            partial.config.store_page(page),
            Err(CopyError::MayDiffer)
        ));
        assert_eq!(partial.rows_of(ACME).len(), 0);
        partial.copy(slug("acme"), &restored).unwrap();
        assert!(partial.config.tenant(ACME).is_some() && !partial.admits(ACME));
        let (former, restored) = (former.points(), restored.points());
        assert_eq!(AppliedPoint::newest(&[&former, &former, &restored]), None);
    }
}

#[test]
fn a_new_node_starts_where_the_foremost_one_is() {
    let (ahead, behind) = (Node::whole(), Node::whole());
    ahead.push(revocation());
    let (ahead, behind) = (ahead.points(), behind.points());
    assert_eq!(
        AppliedPoint::newest(&[&behind, &ahead, &behind]),
        Some(ahead[0])
    );
}

#[test]
fn a_snapshot_holds_copies_back_and_an_empty_database_is_refused() {
    let (whole, partial) = Node::whole_and_partial();
    let mut stream = Stream::open(&partial.config, 0);
    stream.send(begin(0)).unwrap();
    assert!(matches!(
        partial.copy(slug("acme"), &whole),
        Err(CopyError::Interrupted)
    ));
    assert!(matches!(
        stream.send(end(0)),
        Err(PushRefused::EmptyDatabase { .. })
    ));
    partial.copy(slug("acme"), &whole).unwrap();
}

#[test]
fn a_large_tenant_may_change_between_its_pages_and_is_hidden_until_the_last() {
    let (whole, partial) = Node::whole_and_partial();
    let id_of = |number: u32| CredentialId::from_bytes(u128::from(number).to_be_bytes());
    let set = |number: u32, name: u32| {
        let (id, record) = (id_of(number), credential(&format!("d{name}"), &[name]));
        (ACME, ChangeBody::Credential { id, record })
    };
    let remove = |number: u32| {
        let (id, former) = (id_of(number), Some(credential("gone", &[])));
        (ACME, ChangeBody::CredentialRemoved { id, former })
    };
    let push = |bodies: Bodies| {
        whole.push(bodies.clone());
        partial.push(bodies);
    };
    for first in (100..1_300).step_by(200) {
        push(
            (first..first + 200)
                .map(|number| set(number, number))
                .collect(),
        );
    }
    push(vec![remove(500), remove(501), set(501, 501)]);
    assert_eq!(
        whole.config.has_more_credentials_than(ACME, 1_199),
        Ok(true)
    );
    assert_eq!(
        whole.config.has_more_credentials_than(ACME, 1_200),
        Ok(false)
    );
    let first = partial.next_page(ACME, &whole).unwrap();
    partial.config.store_page(first).unwrap();
    // Names move between a page that is stored and one that is not.
    push(vec![
        remove(100),
        remove(1_299),
        set(1_298, 100),
        set(101, 1_299),
        set_tenant(ACME, "acme"),
    ]);
    assert!(partial.config.tenant(ACME).is_none() && !partial.config.use_copy(&slug("acme")));
    partial.copy(slug("acme"), &whole).unwrap();
    assert_eq!(partial.rows_of(ACME), whole.rows_of(ACME));
    assert!(matches!(
        partial.config.message_writer(ACME, id_of(500)),
        Some(MessageWriter::Deleted(Some(_)))
    ));
}

#[test]
fn guessed_names_write_nothing_and_drop_nothing() {
    let (whole, partial) = Node::whole_and_partial();
    partial.copy(slug("acme"), &whole).unwrap();
    let rows = partial.disk.row_count();
    for number in 100..200 {
        partial
            .copy(slug(&format!("guess-{number}")), &whole)
            .unwrap();
        partial
            .copy(TenantName::KeyId(key_id(number)), &whole)
            .unwrap();
    }
    assert_eq!(partial.disk.row_count(), rows);
    assert!(partial.admits(ACME));
}

#[test]
fn a_hint_is_never_answered_from_some_of_its_tenants() {
    let (whole, partial) = Node::whole_and_partial();
    let hint = TenantName::Hint(LoginHint::of_token_issuer(ISSUER));
    let register = |tenant| vec![set_object(tenant, 1, issuer(ISSUER))];
    whole.push(register(ACME));
    partial.push(register(ACME));
    partial.copy(hint.clone(), &whole).unwrap();
    assert_eq!(issued_by(&partial.config), [ACME]);
    partial.push(register(GLOBEX));
    assert!(!partial.config.use_copy(&hint));
    partial.assert_cannot_copy(hint.clone(), &whole);
    whole.push(register(GLOBEX));
    partial.copy(hint, &whole).unwrap();
    assert_eq!(issued_by(&partial.config).len(), 2);
}

#[test]
fn only_unused_copies_are_dropped_and_a_cached_credential_goes_with_them() {
    let (whole, partial) = Node::whole_and_partial();
    for tenant in [ACME, GLOBEX] {
        partial.copy(TenantName::Id(tenant), &whole).unwrap();
        assert!(partial.admits(tenant));
    }
    partial.sweep();
    partial.config.pin(GLOBEX);
    partial.config.drop_unused_copy(GLOBEX).unwrap();
    partial.config.unpin(GLOBEX);
    let unused = partial.config.begin_sweep_of_copies();
    assert!(partial.config.use_copy(&slug("globex")));
    for tenant in unused {
        partial.config.drop_unused_copy(tenant).unwrap();
    }
    assert_eq!(partial.rows_of(ACME).len(), 0);
    whole.push(revocation());
    partial.push(revocation());
    partial.copy(slug("acme"), &whole).unwrap();
    assert!(!partial.admits(ACME) && partial.admits(GLOBEX));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn in_any_order_of_steps_a_copy_has_the_secret_of_the_applied_revision(steps in prop::collection::vec(0..5_u8, 30)) {
        let (whole, partial) = Node::whole_and_partial();
        let applied = |node: &Node| u32::try_from(node.config.position().1.0 - START).unwrap();
        // Every third change rotates the secret.
        let secret = |changes: u32| 1 + changes / 3 * 10;
        let advance = |node: &Node| node.push(vec![match applied(node) + 1 {
            next if next.is_multiple_of(3) => set_credential(ACME, 1, "sensor", &[secret(next)]),
            _ => remove_credential(GLOBEX, 9),
        }]);
        let mut pages = Vec::new();
        for step in steps {
            match step {
                0 => advance(&whole),
                1 => advance(&partial),
                2 => pages.extend(partial.next_page(ACME, &whole)),
                3 => drop(pages.pop().map(|page| partial.config.store_page(page))),
                _ => partial.sweep(),
            }
            let found = partial.config.credential(ACME, &"sensor".parse().unwrap());
            let expected = partial.config.missing_page(ACME).is_none().then(|| key_id(secret(applied(&partial))));
            prop_assert_eq!(found.map(|(_, record)| record.secrets[0].key_id), expected);
        }
    }
}
