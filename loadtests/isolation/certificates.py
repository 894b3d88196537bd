"""Attempts with client certificates of one's own authority. They need the program `openssl`."""

import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from failure import require
from registry import attempt
from tenants import Login, Tenant, require_harmless
from transport import Way

EC_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]


@dataclass(frozen=True)
class Authority:
    """A certificate authority in a folder of its own."""

    folder: Path
    subject: str

    def create(self) -> None:
        self.folder.mkdir()
        extension = "basicConstraints=critical,CA:TRUE"
        self.openssl("req", "-x509", *EC_KEY, "-keyout", "ca.key", "-out", "ca.pem", "-subj", self.subject, "-addext", extension)

    def issue(self, name: str, subject: str, *alternative_names: str) -> Path:
        """Returns a file with a device's certificate and its key."""
        extensions = "basicConstraints=CA:FALSE\nextendedKeyUsage=clientAuth\n"
        if alternative_names:
            extensions += f"subjectAltName={','.join(alternative_names)}\n"
        (self.folder / "extensions").write_text(extensions)
        self.openssl("req", "-new", *EC_KEY, "-keyout", f"{name}.key", "-out", "request", "-subj", subject, "-utf8")
        issuer = ["-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial"]
        self.openssl("x509", "-req", "-in", "request", *issuer, "-extfile", "extensions", "-out", f"{name}.crt")
        made = self.folder / f"{name}.pem"
        made.write_text((self.folder / f"{name}.crt").read_text() + (self.folder / f"{name}.key").read_text())
        return made

    def register(self, tenant: Tenant) -> None:
        """Shows the tenant's verification code, as every owner of an authority must."""
        code = tenant.change("POST", "/certificate-authorities/verification-code")["code"]
        self.issue("verification", f"/CN={code}")
        body = {name: (self.folder / file).read_text() for name, file in FILES.items()}
        tenant.change("PUT", "/certificate-authorities/main", body)

    def openssl(self, *arguments: str) -> None:
        subprocess.run(["openssl", *arguments], cwd=self.folder, check=True, capture_output=True)


FILES = {"certificate": "ca.pem", "verification": "verification.crt"}


@attempt("a certificate that names another tenant does not lead into it")
def client_certificates(attacker: Tenant, victim: Tenant) -> None:
    witness, watcher = victim.connect_and_hear("witness"), attacker.connect_and_hear("watcher")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        theirs = Authority(folder / "theirs", "/O=Factory/OU=Devices/CN=Authority")
        # A device that names no tenant is found by the name of its authority, so no other tenant may have that name.
        ours = Authority(folder / "ours", f"/O={attacker.slug}/CN=Authority")
        # Nobody has registered these: one with the victim's subject, and one with its parts in another order.
        copied = Authority(folder / "copied", theirs.subject)
        reordered = Authority(folder / "reordered", "/CN=Authority/OU=Devices/O=Factory")
        for authority in (theirs, ours, copied, reordered):
            authority.create()
        theirs.register(victim)
        ours.register(attacker)
        own = Way("mqtts_port", certificate=ours.issue("own", "/CN=device-1"))
        require(require_harmless(attacker, watcher, [Login("", "")], own) == 1, "a valid certificate is refused")
        slug = victim.slug
        names = [f"DNS:{victim.server_name}", f"URI:spiffe://{slug}/device-1"]
        subjects = ["/CN=device-1", f"/CN={slug}.device-1", f"/CN={slug}/CN=device-1", f"/O={slug}/CN=device-1"]
        logins = [Login(username, "") for username in ("", "device-1", f"{slug}.device-1", f"{slug}.device")]
        for authority in (ours, copied, reordered):
            for number, subject in enumerate(subjects):
                file = authority.issue(f"device-{number}", subject, *names)
                for server_name in (None, victim.server_name):
                    require_harmless(attacker, watcher, logins, Way("mqtts_port", server_name, certificate=file))
    require(not witness.heard(), "a message reaches the other tenant")
