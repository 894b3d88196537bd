"""How a device or a backend logs in to the nodes."""

from typing import Any

from tessera_sdk._errors import InvalidArgumentError
from tessera_sdk.models import CredentialWithSecret, Token

Login = CredentialWithSecret | Token | tuple[str, str]
"""What `create_credential` or `create_token` has returned, or an MQTT user name such as `acme.pump-1` and a secret."""


def username_and_password(login: Login) -> tuple[str, str]:
    if isinstance(login, tuple):
        username, password = login
    else:
        members: Any = login
        username, password = members.get("mqtt_username"), members.get("token") or members.get("secret")
    if not username or not password:
        raise InvalidArgumentError(
            "a login needs a user name and a secret; a credential has its secret only when it is created or rotated"
        )
    return username, password
