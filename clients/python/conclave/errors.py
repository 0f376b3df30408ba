"""Why a call failed."""
import enum
from typing import Any, Tuple


class Code(enum.IntEnum):
    """lock_service.proto explains each code."""

    CODE_UNKNOWN = 0
    NO_NODE = 1
    NODE_EXISTS = 2
    NOT_EMPTY = 3
    PERMISSION_DENIED = 4
    NOT_OPEN = 5
    HANDLE_INVALID = 6
    WRONG_MODE = 7
    GENERATION_MISMATCH = 8
    NOT_A_FILE = 9
    NOT_A_DIRECTORY = 10
    LOCK_HELD = 11
    LOCK_DELAYED = 12
    LOCK_NOT_HELD = 13
    TOO_LARGE = 14
    BAD_ARGUMENT = 15
    REFUSED_BEFORE = 16
    CANCELLED = 17
    SESSION_EXPIRED = 18
    POISONED = 19
    SEQUENCER_INVALID = 20
    WRONG_CELL = 21
    NO_SESSION = 22
    BAD_NUMBER = 23
    TOO_MANY_SESSIONS = 24
    TOO_MANY_CALLS = 25
    CELL_UNREACHABLE = 26
    TAKEN_OVER = 27
    STOPPING = 28
    BAD_STREAM = 29


class CallError(Exception):
    """A call was refused, and not done. `code` says why."""

    def __init__(self, code: Code, message: str) -> None:
        super().__init__(f"{code.name}: {message}")
        self.code = code
        self.message = message

    def __reduce__(self) -> Tuple[Any, ...]:
        """A pool of processes hangs on an exception that it cannot unpickle."""
        return Exception.__new__, (type(self), *self.args), self.__dict__


class SessionExpired(CallError):
    """The session is over: its handles, locks and ephemeral files are lost. What was under way may have been done."""

    def __init__(self, message: str, code: Code = Code.SESSION_EXPIRED) -> None:
        super().__init__(code, message)


class LockLost(CallError):
    """Another client may have held the lock before this one released it, or before a guarded write."""

    def __init__(self, message: str) -> None:
        super().__init__(Code.LOCK_NOT_HELD, message)


class Unsupported(CallError):
    """The cell, or the gateway, lacks a feature that the call needs. Nothing was changed."""

    def __init__(self, message: str) -> None:
        super().__init__(Code.BAD_ARGUMENT, message)


class LockHeld(TimeoutError):
    """Another client still had the lock at the timeout. A plain TimeoutError means that the cell did not answer."""


# After these there is no session any more.
GONE = frozenset({Code.SESSION_EXPIRED, Code.NO_SESSION})


def code_of(error: Any) -> Code:
    """The Code in the trailing metadata of a failed call; CODE_UNKNOWN if it is not known what became of it."""
    import grpc

    for key, value in error.trailing_metadata() or ():
        if key == "conclave-code" and value in Code.__members__:
            return Code[value]
    if error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED:
        return Code.TOO_LARGE  # gRPC itself has refused the message
    return Code.CODE_UNKNOWN


def __getattr__(name: str) -> Any:
    """GatewayUnreachable derives from a class of gRPC, which only users of the gateway import."""
    if name != "GatewayUnreachable":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from .stream import GatewayUnreachable

    return GatewayUnreachable
