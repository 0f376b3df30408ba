"""The credentials of a session (docs/operate/logins.md)."""
import functools
import os
from typing import Callable, Dict, List, Sequence, Union

Password = Union[str, Callable[[], str]]
LINE_LENGTH_MAX = 4096


def credentials_of(user: str, password: Password, users: Sequence[str]) -> List[Dict[str, object]]:
    """Returns the fields of the message Credential, which both protocols have."""
    if users and isinstance(users, str):
        raise TypeError('users must be a list of "name:password"; a user of the cell logs in with user= and password=')
    if ":" in (user or "") or (password and not user):
        raise ValueError("a password needs a user, whose name must not contain a colon")
    if callable(password) and not isinstance(password := password(), str):
        raise TypeError(f"the password function must return a str, not {type(password).__name__}")
    secrets = [("digest", each) for each in users] + ([("sasl", f"{user}:{password}")] if user else [])
    return [{"scheme": scheme, "secret": secret.encode()} for scheme, secret in secrets]


def password_source(user: str, password: Password) -> Password:
    """A user without a password has it in $CONCLAVE_PASSWORD_FILE. If that is a pipe, it can be read only once."""
    path = os.environ.get("CONCLAVE_PASSWORD_FILE")
    if password or not user or not path:
        return password
    return functools.partial(read_password, os.path.abspath(path)) if os.path.isfile(path) else read_password(path)


def read_password(path: str) -> str:
    try:
        with open(path, encoding="utf-8-sig") as file:
            password = file.readline(LINE_LENGTH_MAX).rstrip("\n")
    except (OSError, UnicodeError) as error:
        reason = error.strerror if isinstance(error, OSError) else "it is not in UTF-8"
        raise ValueError(f"cannot read CONCLAVE_PASSWORD_FILE={path}: {reason}") from None
    if not password:
        raise ValueError(f"the password in CONCLAVE_PASSWORD_FILE={path} is empty")
    return password
