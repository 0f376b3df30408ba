"""The lock service of a Conclave cell. docs/develop/python.md is the manual.

    with conclave.Client("127.0.0.1:2190") as client, client.lock("/jobs/nightly") as lock:
        work(lock.generation, stop=lock.lost)

Session and Group go through the gateway (docs/develop/gateway.md). gRPC is imported when one of them is first used.
"""
import importlib
from typing import TYPE_CHECKING

from . import txn
from .aio import AsyncClient, AsyncLock
from .backend import File
from .client import Client
from .direct.machine import ConnectionState
from .discovery import AsyncRegistration, Registration
from .errors import CallError, Code, LockHeld, LockLost, SessionExpired, Unsupported
from .handle import Event, EventKind, Handle
from .lock import Lock
from .locks import Locks
from .sequencer import SequencerVerifier
from .watch import ValueWatch, Watch

__all__ = ["AsyncClient", "AsyncLock", "AsyncRegistration", "CallError", "Client", "Code", "ConnectionState", "Event",
           "EventKind", "File", "GatewayUnreachable", "Group", "GroupMember", "GroupMessage", "GroupOrder", "GroupOut",
           "GroupService", "GroupView", "Handle", "Lock", "LockHeld", "LockLost", "Locks", "Registration",
           "SequencerVerifier", "Session", "SessionExpired", "State", "Unsupported", "ValueWatch", "Watch", "txn"]

if TYPE_CHECKING:
    from .group import Group, GroupMember, GroupMessage, GroupOrder, GroupOut, GroupService, GroupView
    from .session import Session, State
    from .stream import GatewayUnreachable
else:
    def __getattr__(name: str) -> object:
        if name in ("group", "session"):
            return importlib.import_module(f".{name}", __name__)
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(importlib.import_module(".group" if name.startswith("Group") else ".session", __name__), name)
