//! A certificate authority, and the files that it makes.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, DnType, IsCa, Issuer,
    KeyIdMethod, KeyPair, KeyUsagePurpose, RevokedCertParams, SerialNumber, date_time_ymd,
};
use tempfile::TempDir;
use tessera_listeners::CertificateFiles;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

/// A certificate and its key.
pub(crate) struct Identity {
    pub(crate) certificate: CertificateDer<'static>,
    pub(crate) key: PrivateKeyDer<'static>,
}

impl Clone for Identity {
    fn clone(&self) -> Self {
        Self {
            certificate: self.certificate.clone(),
            key: self.key.clone_key(),
        }
    }
}

pub(crate) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    pub(crate) certificate: CertificateDer<'static>,
    folder: TempDir,
}

impl Authority {
    pub(crate) fn new(name: &str) -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        params.distinguished_name.push(DnType::CommonName, name);
        let key = KeyPair::generate().unwrap();
        let certificate = params.self_signed(&key).unwrap();
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("ca.pem"), certificate.pem()).unwrap();
        fs::write(folder.path().join("ca.key"), key.serialize_pem()).unwrap();
        Self {
            issuer: Issuer::new(params, key),
            certificate: certificate.der().clone(),
            folder,
        }
    }

    /// Where the authority's certificate is.
    pub(crate) fn file(&self) -> PathBuf {
        self.path("ca.pem")
    }

    /// Where a file in the authority's folder is.
    pub(crate) fn path(&self, file: &str) -> PathBuf {
        self.folder.path().join(file)
    }

    /// A certificate as tutorials make it. `key` is the argument of `openssl req -newkey`.
    pub(crate) fn issue_version_1(&self, serial: u64, key: &str) -> Identity {
        let request = format!("req -new -newkey {key} -nodes -subj /CN=old -keyout old.key");
        assert!(self.openssl(&format!("{request} -out old.csr")));
        let rest =
            format!("-in old.csr -CA ca.pem -CAkey ca.key -set_serial {serial} -out old.pem");
        // From OpenSSL 3.2 on, version 1 needs an option that older ones do not know.
        assert!(
            self.openssl(&format!("req -x509v1 {rest}"))
                || self.openssl(&format!("x509 -req {rest}"))
        );
        let read = |file| fs::read(self.path(file)).unwrap();
        let certificate = tessera_pem::certificates(&read("old.pem"))
            .unwrap()
            .remove(0);
        let read_as_version_3 = webpki::EndEntityCert::try_from(&certificate).err();
        assert_eq!(
            read_as_version_3,
            Some(webpki::Error::UnsupportedCertVersion)
        );
        let key = tessera_pem::private_key(&read("old.key")).unwrap();
        Identity { certificate, key }
    }

    /// Writes a list as `openssl ca` makes it without further settings.
    pub(crate) fn revoke_with_version_1(&self, serial: u8) -> PathBuf {
        let entry = format!("R\t491231000000Z\t210101000000Z\t{serial:02X}\tunknown\t/CN=old\n");
        fs::write(self.path("index"), entry).unwrap();
        fs::write(
            self.path("ca.cnf"),
            "[ca]\ndefault_ca=own\n[own]\ndatabase=index\n",
        )
        .unwrap();
        let files = "-config ca.cnf -cert ca.pem -keyfile ca.key -out old.crl";
        assert!(self.openssl(&format!("ca -gencrl -md sha256 -crldays 30 {files}")));
        self.path("old.crl")
    }

    /// Whether the command has succeeded.
    fn openssl(&self, arguments: &str) -> bool {
        let mut command = Command::new("openssl");
        command.args(arguments.split(' ')).current_dir(&self.folder);
        command.output().unwrap().status.success()
    }

    /// A certificate that is valid until the end of a year.
    pub(crate) fn issue(&self, names: &[&str], serial: u64, last_year: i32) -> (Identity, String) {
        let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
        let mut params = CertificateParams::new(names).unwrap();
        params.serial_number = Some(SerialNumber::from(serial));
        params.not_before = date_time_ymd(2_020, 1, 1);
        params.not_after = date_time_ymd(last_year, 12, 31);
        params.use_authority_key_identifier_extension = true;
        let key = KeyPair::generate().unwrap();
        let certificate = params.signed_by(&key, &self.issuer).unwrap();
        let identity = Identity {
            certificate: certificate.der().clone(),
            key: PrivateKeyDer::try_from(key.serialize_der()).unwrap(),
        };
        let pem = certificate.pem() + &key.serialize_pem();
        (identity, pem)
    }

    /// Writes a new certificate of the server. Certificate and key are in one file.
    pub(crate) fn write(&self, file: &str, names: &[&str]) -> (CertificateFiles, Identity) {
        let (identity, pem) = self.issue(names, 1, 4_000);
        let path = self.folder.path().join(file);
        fs::write(&path, pem).unwrap();
        let files = CertificateFiles {
            chain: path.clone(),
            key: path,
        };
        (files, identity)
    }

    /// Writes the list of revoked certificates.
    pub(crate) fn revoke(&self, serials: &[u64]) -> PathBuf {
        self.revoke_until(serials, 4_000)
    }

    /// The same with a next update at the beginning of a year.
    pub(crate) fn revoke_until(&self, serials: &[u64], year: i32) -> PathBuf {
        let revoked = serials.iter().map(|serial| RevokedCertParams {
            serial_number: SerialNumber::from(*serial),
            revocation_time: date_time_ymd(2_021, 1, 1),
            reason_code: None,
            invalidity_date: None,
        });
        let list = CertificateRevocationListParams {
            this_update: date_time_ymd(2_021, 1, 1),
            next_update: date_time_ymd(year, 1, 1),
            crl_number: SerialNumber::from(1),
            issuing_distribution_point: None,
            revoked_certs: revoked.collect(),
            key_identifier_method: KeyIdMethod::Sha256,
        };
        let list = list.signed_by(&self.issuer).unwrap();
        let path = self.folder.path().join("revoked.pem");
        fs::write(&path, list.pem().unwrap()).unwrap();
        path
    }
}
