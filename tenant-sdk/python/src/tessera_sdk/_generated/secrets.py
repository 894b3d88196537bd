# Written by tenant-sdk/generate. Do not edit.
"""The members of responses that hold a secret."""

SECRET_MEMBERS = frozenset(["client_key", "headers", "password", "recovery_codes", "secret", "signing_secret", "token", "uri"])
