//! The limit of a large organization is checked in turns with those of others.

use tessera_store::Tx;

use super::{CORP, add_deleted_tenants, priced_rig, set_limit, use_messages};
use crate::pruning::{committed, store};
use crate::row_security::count;

#[tokio::test]
async fn a_large_check_lets_a_small_one_pass_and_ends_under_steady_usage() {
    let rig = priced_rig().await;
    rig.execute(
        "update jobs set due_at = now() + interval '1 day' where name = 'enforce_spend_limits'",
    )
    .await;
    let corp = rig.organization("corp").await;
    let (acme, small) = (
        rig.tenant_of(&corp, "acme").await,
        rig.tenant("small").await,
    );
    set_limit(&rig, CORP, 1_000, "stop").await;
    set_limit(&rig, "/v1/tenants/small", 1, "stop").await;
    add_deleted_tenants(&rig, 1_100, "organization_id").await;
    use_messages(&rig, &small, 1).await;
    let (store, mut owner) = (store(&rig).await, rig.database.owner().await);
    for stopping in [0, 1, 2] {
        use_messages(&rig, &acme, 1).await;
        committed(&store, Tx::check_spend_limits).await;
        assert_eq!(
            count(&mut owner, "spend_limits where is_stopping").await,
            stopping
        );
    }
}
