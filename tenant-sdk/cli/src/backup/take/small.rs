//! Backs up small tenants, several in one call, and gathers them into packs.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tessera_domain::backup_call::{BackupCall, SmallTenant};
use tessera_tenancy::TenantId;
use tessera_tenancy::backup::Checksum;

use super::tenant::{Taken, Taking, credentials_file, data_file};
use crate::backup::contents::{StoredFile, TenantFiles};
use crate::backup::folder::{Folder, Pack};

impl Taking<'_> {
    /// Reads those of the tenants that are small, and the control plane's server keys. Whatever hinders that is left to the single
    /// steps, which explain it.
    pub(super) async fn read_small(
        &self,
        tenants: &[TenantId],
    ) -> (Vec<SmallTenant>, Vec<Checksum>) {
        let found = self.calls.node_for_small(tenants, self.node).await;
        let Some((first, (node, server_keys))) = tenants.first().zip(found) else {
            return Default::default();
        };
        let save = BackupCall::SaveSmall(self.backup, node, tenants.to_vec());
        let saving = async { Ok(self.calls.call::<Vec<SmallTenant>>(save).await?) };
        let saved = self.unless_gone((*first, node), saving).await;
        (saved.unwrap_or_default(), server_keys)
    }

    pub(super) async fn pack_small(
        &self,
        (saved, server_keys): (Vec<SmallTenant>, Vec<Checksum>),
        pack: &mut Pack,
    ) -> anyhow::Result<Vec<Taken>> {
        let mut all = Vec::new();
        for tenant in saved {
            let mut folder = Folder::for_pack(self.storage);
            let files = self
                .write_small(tenant, server_keys.clone(), &mut folder)
                .await?;
            // The single steps read a configuration again whose pages do not fit together.
            if files.check(&folder).await.is_ok() {
                let mut taken = Taken::write(&files, &mut folder).await?;
                taken.entry.line = pack.add(&folder)?;
                self.progress.add_bytes(files.data.bytes);
                all.push(taken);
            }
        }
        Ok(all)
    }

    async fn write_small(
        &self,
        SmallTenant {
            config,
            file,
            base64,
        }: SmallTenant,
        server_keys: Vec<Checksum>,
        folder: &mut Folder<'_>,
    ) -> anyhow::Result<TenantFiles> {
        let (id, mut credential_pages) = (config.tenant.id, Vec::new());
        for page in config.pages.iter().filter(|page| page.count() > 0) {
            let name = credentials_file(id, credential_pages.len());
            credential_pages
                .push(StoredFile::write(folder, name, serde_json::to_vec(page)?).await?);
        }
        let data = StoredFile::write(folder, data_file(id, 0), BASE64.decode(base64)?).await?;
        Ok(TenantFiles {
            backup: self.backup,
            tenant: config.tenant,
            server_keys,
            credentials: config.pages.iter().map(|page| page.live().len()).sum(),
            credential_pages,
            data: file,
            data_parts: vec![data],
        })
    }
}
