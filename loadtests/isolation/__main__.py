"""Checks that the tenants of a running Tessera cannot reach each other.

    python3 loadtests/isolation ready.json

`ready.json` is the file that `tessera dev --ready-file ready.json` writes. The program creates two tenants, tries to
get from one to the other in every way that it knows, and deletes them. It prints a line for each attempt and ends with
status 0 only if all sentences are true. It needs Python 3.15 and nothing else.

Each attempt also does the same within one tenant, where it must work. Otherwise nothing would follow from a message
that does not arrive.
"""

import argparse
import ipaddress
import json
import secrets
import sys
from pathlib import Path
from urllib.parse import urlsplit

import certificates  # noqa: F401  (each of these modules adds its attempts to the list)
import messages  # noqa: F401
import names  # noqa: F401
import rights  # noqa: F401
import server_names  # noqa: F401
import sessions  # noqa: F401
import tokens  # noqa: F401
from failure import Failure
from registry import ATTEMPTS, Attempt
from rest import Refused
from tenants import Installation, Tenant


def is_loopback(host: str) -> bool:
    try:
        return host == "localhost" or ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="isolation", description=(__doc__ or "").split("\n")[0])
    parser.add_argument("ready_file", type=Path, help="the file that `tessera dev --ready-file` writes")
    parser.add_argument("--allow-remote", action="store_true", help="run against an address that is not loopback")
    parser.add_argument("--plan", default="enterprise", help="the plan of the two tenants (default: %(default)s)")
    known = [tried.name for tried in ATTEMPTS]
    parser.add_argument("--only", nargs="+", choices=known, metavar="NAME", help="try only these: %(choices)s")
    parser.add_argument(
        "--self-test",
        action="store_true",
        help="let one tenant play both, and check that each attempt to get from one to the other then fails",
    )
    return parser.parse_args()


def error_of(tried: Attempt, attacker: Tenant, victim: Tenant) -> str | None:
    """Runs an attempt. Returns what was wrong."""
    try:
        tried.run(attacker, victim)
        attacker.installation.end_devices()
    except (Failure, Refused, OSError) as error:
        return f"{type(error).__name__}: {error}"
    finally:
        attacker.installation.close_devices()
    return None


def try_all(installation: Installation, attempts: list[Attempt]) -> bool:
    """Prints a line for each attempt. Returns whether all sentences are true."""
    # The victim's name begins with the attacker's.
    slug = f"isolation-{secrets.token_hex(4)}"
    attacker, victim = installation.create_tenant(slug), installation.create_tenant(f"{slug}b")
    all_hold = True
    for tried in attempts:
        error = error_of(tried, attacker, victim)
        print(f"{'FAILED' if error else 'ok'} {tried.name}: {tried.sentence}", flush=True)
        if error:
            print(f"       {error}", flush=True)
            all_hold = False
    return all_hold


def test_all(installation: Installation, attempts: list[Attempt]) -> bool:
    """Returns whether each attempt notices that its two tenants are one."""
    all_notice = True
    for tried in attempts:
        if tried.crosses:
            tenant = installation.create_tenant(f"isolation-{secrets.token_hex(4)}")
            error = error_of(tried, tenant, tenant.double())
            print(f"{'ok' if error else 'FAILED'} {tried.name}: notices one tenant in place of two", flush=True)
            all_notice = all_notice and error is not None
    return all_notice


def main() -> None:
    given = options()
    ready = json.loads(given.ready_file.read_text())
    hosts = [str(ready["mqtt_host"]), urlsplit(ready["api_url"]).hostname or ""]
    remote = [host for host in hosts if not is_loopback(host)]
    if remote and not given.allow_remote:
        sys.exit(f"{remote[0]} is not on this machine. If you may test it, add --allow-remote.")
    attempts = [tried for tried in ATTEMPTS if not given.only or tried.name in given.only]
    installation = Installation(ready, given.plan)
    try:
        is_fine = (test_all if given.self_test else try_all)(installation, attempts)
    finally:
        installation.remove_all()
    sys.exit(0 if is_fine else 1)


main()
