"""The credentials of a session (docs/operate/logins.md)."""
from typing import Dict, List, Sequence


def credentials_of(user: str, password: str, users: Sequence[str]) -> List[Dict[str, object]]:
    """Returns the fields of the message Credential, which both protocols have."""
    if users and isinstance(users, str):
        raise TypeError('users must be a list of "name:password"; a user of the cell logs in with user= and password=')
    if ":" in (user or "") or (password and not user):
        raise ValueError("a password needs a user, whose name must not contain a colon")
    secrets = [("digest", each) for each in users] + ([("sasl", f"{user}:{password}")] if user else [])
    return [{"scheme": scheme, "secret": secret.encode()} for scheme, secret in secrets]
