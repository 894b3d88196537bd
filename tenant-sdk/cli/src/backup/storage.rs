//! Where a backup is: a folder, or a prefix in a bucket of S3-compatible storage. A file is there whole or not at all.

use std::fs::{self, DirBuilder};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, anyhow, bail, ensure};
use object_store::aws::{AmazonS3Builder, Checksum};
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{Certificate, ClientOptions, ObjectStore, ObjectStoreExt as _, RetryConfig};

use super::encryption::Encryption;
use crate::trust::{host_of, warn_of_plain_text};

/// The largest file that is read: the index of a million tenants.
const FILE_BYTES_MAX: u64 = 512 << 20;
/// How often a request to S3 is sent if it runs into its time-out each time.
const S3_STALLED_ATTEMPTS: u32 = 3;

/// How to reach S3-compatible storage.
#[derive(Debug, clap::Args)]
pub(super) struct S3Args {
    /// S3 endpoint: `https://HOST[:PORT]`. Default: Amazon S3 in the region.
    #[arg(long, value_name = "URL", env = "AWS_ENDPOINT_URL")]
    s3_endpoint: Option<String>,
    /// Bucket region.
    #[arg(
        long,
        value_name = "REGION",
        env = "AWS_REGION",
        default_value = "us-east-1"
    )]
    s3_region: String,
    /// Access key ID.
    #[arg(long, value_name = "ID", env = "AWS_ACCESS_KEY_ID")]
    s3_access_key_id: Option<String>,
    /// Secret access key.
    #[arg(
        long,
        value_name = "KEY",
        env = "AWS_SECRET_ACCESS_KEY",
        hide_env_values = true
    )]
    s3_secret_access_key: Option<String>,
    /// Session token for temporary credentials.
    #[arg(
        long,
        value_name = "TOKEN",
        env = "AWS_SESSION_TOKEN",
        hide_env_values = true
    )]
    s3_session_token: Option<String>,
    /// CA certificates to trust for the S3 endpoint (PEM).
    #[arg(long, value_name = "FILE", env = "AWS_CA_BUNDLE")]
    s3_ca_file: Option<PathBuf>,
    /// Use virtual-hosted-style URLs (`BUCKET.HOST`). Some providers require them.
    #[arg(long)]
    s3_virtual_hosted: bool,
    /// Omit upload checksums, for providers that reject the header. Buckets with Object Lock require checksums.
    #[arg(long)]
    s3_no_checksum: bool,
    /// Seconds before a request is retried, up to 300. Most files are 4 MiB.
    // Each attempt has the signature of the first, which holds for 15 minutes.
    #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=300))]
    s3_timeout: u64,
}

/// How a new backup is written.
#[derive(Debug, clap::Args)]
pub(super) struct WriteArgs {
    /// Encrypt the backup to this `age` public key. Repeatable.
    #[arg(long, value_name = "KEY")]
    recipient: Vec<String>,
    #[command(flatten)]
    s3: S3Args,
}

/// Reads and writes the files of one backup, in a folder or in S3-compatible storage.
#[derive(Debug)]
pub(super) struct Storage {
    store: Arc<dyn ObjectStore>,
    /// As the operator has named it.
    pub(super) place: String,
    pub(super) encryption: Encryption,
}

impl WriteArgs {
    pub(super) async fn create(&self, place: &str) -> anyhow::Result<Storage> {
        Ok(Storage {
            encryption: Encryption::for_recipients(&self.recipient).await?,
            ..Storage::create(place, &self.s3)?
        })
    }
}

impl Storage {
    /// For a new backup. A folder that does not exist is made, for this user only.
    fn create(place: &str, s3: &S3Args) -> anyhow::Result<Self> {
        make_folder(place)?;
        Self::open(place, s3)
    }

    pub(super) fn open(place: &str, s3: &S3Args) -> anyhow::Result<Self> {
        match place.split_once("://") {
            Some(("s3", rest)) => Ok(Self::new(s3.open(rest)?, place)),
            Some(_) => bail!("{place} is neither a folder nor of the form s3://BUCKET/PREFIX"),
            None => Self::in_folder(place),
        }
    }

    pub(super) fn in_folder(place: &str) -> anyhow::Result<Self> {
        fs::read_dir(place).with_context(|| format!("opening the folder {place}"))?;
        let store = LocalFileSystem::new_with_prefix(place)?.with_fsync(true);
        Ok(Self::new(Box::new(store), place))
    }

    fn new(store: Box<dyn ObjectStore>, place: &str) -> Self {
        let place = place.trim_end_matches('/').to_owned();
        Self {
            store: store.into(),
            place,
            encryption: Encryption::Off,
        }
    }

    /// One of its folders.
    pub(super) fn below(&self, name: &str) -> Self {
        Self {
            store: Arc::new(PrefixStore::new(Arc::clone(&self.store), name)),
            place: format!("{}/{name}", self.place),
            encryption: self.encryption.clone(),
        }
    }

    /// The same for a new backup. Its folder is for this user only, whoever may read the one above.
    pub(super) fn create_below(&self, name: &str) -> anyhow::Result<Self> {
        let below = self.below(name);
        make_folder(&below.place)?;
        Ok(below)
    }

    /// The names of its folders, without symbolic links.
    pub(super) async fn folders(&self) -> anyhow::Result<Vec<String>> {
        if !is_folder(&self.place) {
            let listed = self
                .store
                .list_with_delimiter(None)
                .await
                .map_err(one_line)?;
            let names = listed.common_prefixes.iter().filter_map(Path::filename);
            return Ok(names.map(str::to_owned).collect());
        }
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.place)? {
            let entry = entry?;
            if entry.file_type()?.is_dir() {
                names.extend(entry.file_name().into_string());
            }
        }
        Ok(names)
    }

    /// Removes all that it has, beginning with the files `first`.
    pub(super) async fn remove_all(&self, first: &[&str]) -> anyhow::Result<()> {
        for name in first {
            self.remove(&Path::from(*name)).await?;
        }
        if is_folder(&self.place) {
            // The library lists neither empty folders nor the files that it has not finished.
            return Ok(fs::remove_dir_all(&self.place)?);
        }
        let mut folders = vec![Path::default()];
        while let Some(folder) = folders.pop() {
            let listed = self
                .store
                .list_with_delimiter(Some(&folder))
                .await
                .map_err(one_line)?;
            for file in listed.objects {
                self.remove(&file.location).await?;
            }
            folders.extend(listed.common_prefixes);
        }
        Ok(())
    }

    async fn remove(&self, file: &Path) -> anyhow::Result<()> {
        match self.store.delete(file).await {
            Err(object_store::Error::NotFound { .. }) => Ok(()),
            removed => removed.map_err(one_line),
        }
    }

    /// The error for one of its files.
    pub(super) fn damaged(&self, name: &str, how: &str) -> String {
        format!("the backup in {} is damaged: {name} {how}", self.place)
    }

    /// The plain text of a file. `None`: there is no such file, or this command can only encrypt, and must write it again.
    pub(super) async fn read(&self, name: &str) -> anyhow::Result<Option<Vec<u8>>> {
        if matches!(self.encryption, Encryption::Recipients(_)) {
            return Ok(None);
        }
        let name = self.encryption.stored_name(name);
        let Some(stored) = self.read_stored(&name).await? else {
            return Ok(None);
        };
        // The identity has opened the index, so it is the right one.
        let plain = self.encryption.decrypt(stored).await;
        plain
            .map(Some)
            .with_context(|| self.damaged(&name, "cannot be decrypted"))
    }

    /// Encrypts a file if the backup is encrypted, and writes it.
    pub(super) async fn write(&self, name: &str, bytes: Vec<u8>) -> anyhow::Result<()> {
        let stored = self.encryption.encrypt(bytes).await?;
        self.write_stored(&self.encryption.stored_name(name), stored)
            .await
    }

    /// A file as it is stored. `None`: there is no such file.
    pub(super) async fn read_stored(&self, name: &str) -> anyhow::Result<Option<Vec<u8>>> {
        let reading = || format!("reading {}/{name}", self.place);
        let found = match self.store.get(&Path::from(name)).await {
            Err(object_store::Error::NotFound { .. }) => return Ok(None),
            found => found.map_err(one_line).with_context(reading)?,
        };
        let bytes = found.meta.size;
        ensure!(
            bytes <= FILE_BYTES_MAX,
            "{}: it has {bytes} bytes, more than any file of a backup",
            reading()
        );
        let read = found.bytes().await.map_err(one_line);
        Ok(Some(read.with_context(reading)?.into()))
    }

    /// Writes these very bytes, also into an encrypted backup.
    pub(super) async fn write_stored(&self, name: &str, bytes: Vec<u8>) -> anyhow::Result<()> {
        let written = self.store.put(&Path::from(name), bytes.into()).await;
        let written = written.map(drop).map_err(one_line);
        written.with_context(|| format!("writing {}/{name}", self.place))
    }
}

impl S3Args {
    /// `place` is `BUCKET/PREFIX`.
    fn open(&self, place: &str) -> anyhow::Result<Box<dyn ObjectStore>> {
        let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
        let store = self
            .builder(plain_name("the name of the bucket", bucket)?)?
            .build()?;
        Ok(Box::new(PrefixStore::new(store, Path::parse(prefix)?)))
    }

    fn builder(&self, bucket: &str) -> anyhow::Result<AmazonS3Builder> {
        let timeout = Duration::from_secs(self.s3_timeout);
        let retry = RetryConfig {
            // It counts from the first attempt, so it must be longer than one.
            retry_timeout: timeout * S3_STALLED_ATTEMPTS,
            ..RetryConfig::default()
        };
        let mut builder = self
            .builder_with_keys()?
            .with_bucket_name(bucket)
            .with_region(plain_name("--s3-region", &self.s3_region)?)
            .with_virtual_hosted_style_request(self.s3_virtual_hosted)
            // Not every provider has the request that deletes many files.
            .with_disable_bulk_delete(true)
            .with_retry(retry);
        if !self.s3_no_checksum {
            builder = builder.with_checksum_algorithm(Checksum::SHA256);
        }
        if let Some(endpoint) = given(self.s3_endpoint.as_deref()) {
            builder = builder.with_endpoint(self.endpoint_for(bucket, check_endpoint(endpoint)?)?);
        }
        Ok(builder.with_client_options(self.client_options()?.with_timeout(timeout)))
    }

    /// The library adds the bucket to the path of an endpoint, but not to its host.
    fn endpoint_for(&self, bucket: &str, endpoint: &str) -> anyhow::Result<String> {
        if !self.s3_virtual_hosted {
            return Ok(endpoint.to_owned());
        }
        let host = host_of(endpoint);
        ensure!(
            host.parse::<IpAddr>().is_err(),
            "--s3-virtual-hosted needs an endpoint with a host name, not the address {host}"
        );
        let endpoint = endpoint
            .trim_end_matches('/')
            .replacen("://", &format!("://{bucket}."), 1);
        check_endpoint(&endpoint)?;
        Ok(endpoint)
    }

    /// Without keys the library would ask the metadata service of a cloud for some. Nobody has told it to.
    fn builder_with_keys(&self) -> anyhow::Result<AmazonS3Builder> {
        let id = given(self.s3_access_key_id.as_deref());
        let (Some(id), Some(secret)) = (id, given(self.s3_secret_access_key.as_deref())) else {
            bail!("S3 needs an access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        };
        let token = given(self.s3_session_token.as_deref());
        let mut in_headers = id.bytes().chain(token.unwrap_or_default().bytes());
        ensure!(
            in_headers.all(|byte| byte.is_ascii_graphic()),
            "the id of the access key and the session token may have only visible ASCII characters"
        );
        let builder = AmazonS3Builder::new()
            .with_access_key_id(id)
            .with_secret_access_key(secret);
        Ok(token.into_iter().fold(builder, AmazonS3Builder::with_token))
    }

    fn client_options(&self) -> anyhow::Result<ClientOptions> {
        let options = ClientOptions::new();
        let endpoint = self.s3_endpoint.as_deref().unwrap_or_default();
        if endpoint.starts_with("http://") {
            warn_of_plain_text(host_of(endpoint), "the backup", "https://");
            return Ok(options
                .with_allow_http(true)
                .with_no_system_certificates(true));
        }
        let Some(file) = &self.s3_ca_file else {
            return Ok(options);
        };
        let pem = fs::read(file).with_context(|| format!("reading {}", file.display()))?;
        let authorities = tessera_pem::certificates(&pem);
        let mut options = options.with_no_system_certificates(true);
        for der in authorities.map_err(|fault| anyhow!("{} {fault}", file.display()))? {
            options = options.with_root_certificate(Certificate::from_der(&der)?);
        }
        Ok(options)
    }
}

fn is_folder(place: &str) -> bool {
    !place.contains("://")
}

/// S3 needs none.
fn make_folder(place: &str) -> anyhow::Result<()> {
    if !is_folder(place) {
        return Ok(());
    }
    let mut folder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut folder, 0o700);
    let made = folder.recursive(true).create(place);
    made.with_context(|| format!("creating the folder {place}"))
}

/// A variable that is empty counts as not set.
fn given(option: Option<&str>) -> Option<&str> {
    option.filter(|text| !text.is_empty())
}

fn plain_name<'a>(what: &str, name: &'a str) -> anyhow::Result<&'a str> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    ensure!(
        !name.is_empty() && name.bytes().all(is_plain),
        "{what} is {name:?}: expected letters, digits, `-`, `_` and `.`"
    );
    Ok(name)
}

/// The library panics if it cannot put a URL together.
fn check_endpoint(endpoint: &str) -> anyhow::Result<&str> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.:/[]".contains(&byte);
    let is_url = endpoint.bytes().all(is_plain)
        && tessera_sdk::rest::Client::builder(endpoint).build().is_ok();
    ensure!(
        is_url,
        "the S3 endpoint {endpoint:?} is not of the form https://HOST[:PORT]"
    );
    Ok(endpoint)
}

/// The first cause alone: each error of the library repeats the text of its cause.
fn one_line(error: object_store::Error) -> anyhow::Error {
    let mut cause: &dyn std::error::Error = &error;
    while let Some(deeper) = cause.source() {
        cause = deeper;
    }
    anyhow::anyhow!("{cause}")
}

#[cfg(test)]
mod tests;
