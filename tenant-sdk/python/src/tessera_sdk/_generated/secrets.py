# Written by tenant-sdk/generate. Do not edit.
"""The members of responses that hold a secret."""

SECRET_MEMBERS = frozenset(["recovery_codes", "secret", "token", "uri"])
