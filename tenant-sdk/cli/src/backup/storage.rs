//! Where a backup is: a folder, or a prefix in a bucket of S3-compatible storage. A file is there whole or not at all.

use std::fs::{self, DirBuilder};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use object_store::aws::AmazonS3Builder;
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{Certificate, ClientOptions, ObjectStore, ObjectStoreExt as _, RetryConfig};

use crate::trust::{host_of, warn_of_plain_text};

/// The largest file that is read: the index of a million tenants.
const FILE_BYTES_MAX: u64 = 512 << 20;
/// How long one request to S3 may take, and how long a failed one is repeated.
const S3_TIME_MAX: Duration = Duration::from_mins(1);

/// How to reach S3-compatible storage.
#[derive(Debug, clap::Args)]
pub(super) struct S3Args {
    /// The address of the storage: `https://HOST[:PORT]`. Default: that of Amazon S3 in the region.
    #[arg(long, value_name = "URL", env = "AWS_ENDPOINT_URL")]
    s3_endpoint: Option<String>,
    /// The region of the bucket.
    #[arg(
        long,
        value_name = "REGION",
        env = "AWS_REGION",
        default_value = "us-east-1"
    )]
    s3_region: String,
    /// The id of the access key.
    #[arg(long, value_name = "ID", env = "AWS_ACCESS_KEY_ID")]
    s3_access_key_id: Option<String>,
    /// The secret of the access key.
    #[arg(
        long,
        value_name = "KEY",
        env = "AWS_SECRET_ACCESS_KEY",
        hide_env_values = true
    )]
    s3_secret_access_key: Option<String>,
    /// The token of a temporary access key.
    #[arg(
        long,
        value_name = "TOKEN",
        env = "AWS_SESSION_TOKEN",
        hide_env_values = true
    )]
    s3_session_token: Option<String>,
    /// Trusts the storage only if its certificate comes from an authority in this file (PEM).
    #[arg(long, value_name = "FILE", env = "AWS_CA_BUNDLE")]
    s3_ca_file: Option<PathBuf>,
}

/// See the module.
#[derive(Debug)]
pub(super) struct Storage {
    store: Box<dyn ObjectStore>,
    /// As the operator has named it.
    pub(super) place: String,
}

impl Storage {
    /// For a new backup. A folder that does not exist is made, for this user only.
    pub(super) fn create(place: &str, s3: &S3Args) -> anyhow::Result<Self> {
        if !place.contains("://") {
            let mut folder = DirBuilder::new();
            #[cfg(unix)]
            std::os::unix::fs::DirBuilderExt::mode(&mut folder, 0o700);
            let made = folder.recursive(true).create(place);
            made.with_context(|| format!("creating the folder {place}"))?;
        }
        Self::open(place, s3)
    }

    pub(super) fn open(place: &str, s3: &S3Args) -> anyhow::Result<Self> {
        let store: Box<dyn ObjectStore> = match place.split_once("://") {
            Some(("s3", rest)) => s3.open(rest)?,
            Some(_) => bail!("{place} is neither a folder nor of the form s3://BUCKET/PREFIX"),
            None => {
                fs::read_dir(place).with_context(|| format!("opening the folder {place}"))?;
                Box::new(LocalFileSystem::new_with_prefix(place)?.with_fsync(true))
            }
        };
        let place = place.trim_end_matches('/').to_owned();
        Ok(Self { store, place })
    }

    /// `None`: there is no such file.
    pub(super) async fn read(&self, name: &str) -> anyhow::Result<Option<Vec<u8>>> {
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

    pub(super) async fn write(&self, name: &str, bytes: Vec<u8>) -> anyhow::Result<()> {
        let written = self.store.put(&Path::from(name), bytes.into()).await;
        let written = written.map(drop).map_err(one_line);
        written.with_context(|| format!("writing {}/{name}", self.place))
    }
}

impl S3Args {
    /// `place` is `BUCKET/PREFIX`.
    fn open(&self, place: &str) -> anyhow::Result<Box<dyn ObjectStore>> {
        let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
        let retry = RetryConfig {
            retry_timeout: S3_TIME_MAX,
            ..RetryConfig::default()
        };
        let mut builder = self
            .builder_with_keys()?
            .with_bucket_name(plain_name("the name of the bucket", bucket)?)
            .with_region(plain_name("--s3-region", &self.s3_region)?)
            .with_retry(retry);
        if let Some(endpoint) = given(self.s3_endpoint.as_deref()) {
            builder = builder.with_endpoint(check_endpoint(endpoint)?);
        }
        let builder = builder.with_client_options(self.client_options()?);
        Ok(Box::new(PrefixStore::new(
            builder.build()?,
            Path::parse(prefix)?,
        )))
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
        let options = ClientOptions::new().with_timeout(S3_TIME_MAX);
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
        let authorities = Certificate::from_pem_bundle(&pem).unwrap_or_default();
        ensure!(
            !authorities.is_empty(),
            "{} has no certificate in PEM form",
            file.display()
        );
        let options = options.with_no_system_certificates(true);
        Ok(authorities
            .into_iter()
            .fold(options, ClientOptions::with_root_certificate))
    }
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
mod tests {
    use super::*;

    fn options(endpoint: &str, id: &str, secret: &str) -> S3Args {
        S3Args {
            s3_endpoint: Some(endpoint.to_owned()),
            s3_region: "here".to_owned(),
            s3_access_key_id: Some(id.to_owned()),
            s3_secret_access_key: Some(secret.to_owned()),
            s3_session_token: None,
            s3_ca_file: None,
        }
    }

    #[test]
    fn wrong_options_are_refused_before_any_request() {
        let good = "http://127.0.0.1:1";
        for (place, options, why) in [
            ("s3://b/p", options(good, "", ""), "needs an access key"),
            ("s3://b/p", options(good, "id", ""), "needs an access key"),
            ("s3://b/p", options(good, "i\nd", "s"), "visible ASCII"),
            (
                "s3://b/p",
                options("http://127.0.0.1:1/<", "id", "s"),
                "not of the form",
            ),
            (
                "s3://b/p",
                options("127.0.0.1:1", "id", "s"),
                "not of the form",
            ),
            ("s3:///p", options(good, "id", "s"), "name of the bucket"),
            ("gs://b/p", options(good, "id", "s"), "neither a folder"),
        ] {
            let error = Storage::open(place, &options).unwrap_err().to_string();
            assert!(error.contains(why), "{error}");
        }
        assert!(Storage::open("s3://b/p", &options(good, "id", "s")).is_ok());
    }
}
