"""Certificates that are valid from the year 2000 to the year 9999. Needs `openssl`."""

import subprocess
from dataclasses import dataclass
from pathlib import Path

# Only `openssl ca` can set the first day of a certificate in OpenSSL 3.0.
CONFIGURATION = """
[ca]
default_ca = any
[any]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
default_startdate = 20000101000000Z
default_enddate = 99991231235959Z
policy = names
[names]
commonName = supplied
[authority]
basicConstraints = critical, CA:TRUE
keyUsage = keyCertSign, cRLSign
[device]
basicConstraints = CA:FALSE
extendedKeyUsage = clientAuth
[server]
basicConstraints = CA:FALSE
extendedKeyUsage = serverAuth
subjectAltName = IP:127.0.0.1
"""


@dataclass
class Certificate:
    file: Path
    key_file: Path

    def pem(self) -> dict[str, str]:
        return {"certificate": self.file.read_text(), "key": self.key_file.read_text()}


def issue(folder: Path, kind: str, name: str, issuer: Certificate | None = None) -> Certificate:
    """`kind` is a section of `CONFIGURATION`, and `name` the common name. Without an issuer it is self-signed."""

    def openssl(*arguments: str | Path) -> None:
        subprocess.run(["openssl", *arguments], cwd=folder, check=True, capture_output=True)

    (folder / "openssl.cnf").write_text(CONFIGURATION)
    (folder / "index").touch()
    new = Certificate(folder / f"{name}.pem", folder / f"{name}.key")
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    openssl("req", "-new", *key, "-keyout", new.key_file, "-subj", f"/CN={name}", "-out", "request")
    signer: list[str | Path] = ["-selfsign", "-keyfile", new.key_file]
    if issuer:
        signer = ["-cert", issuer.file, "-keyfile", issuer.key_file]
    openssl("ca", "-batch", "-notext", "-config", "openssl.cnf", "-extensions", kind, *signer, "-in", "request", "-out", new.file)
    return new
