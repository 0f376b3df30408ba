"""The lock service of a Conclave cell, through its gRPC gateway. docs/develop/gateway.md is the manual.

    with conclave.Session("127.0.0.1:2290") as session:
        with session.lock("/jobs/nightly") as lock:
            work(lock.sequencer)
"""
from .errors import CallError, Code, GatewayUnreachable, SessionExpired
from .group import Group, GroupMember, GroupMessage, GroupOrder, GroupOut, GroupService, GroupView
from .handle import Event, EventKind, Handle
from .lock import Lock
from .locks import Locks
from .session import Session, State
from . import txn

__all__ = ["CallError", "Code", "Event", "EventKind", "GatewayUnreachable", "Group", "GroupMember", "GroupMessage",
           "GroupOrder", "GroupOut", "GroupService", "GroupView", "Handle", "Lock", "Locks", "Session",
           "SessionExpired", "State", "txn"]
