"""Connects the `__enter__` and the `__exit__` of one `with` statement.

A generator can enter in one thread and exit in another. And a signal handler can raise an exception just after
`__enter__` or at the start of `__exit__`, where no `try` can catch it. But a `with` statement looks up `__exit__`
immediately before it calls `__enter__`, and drops the result when it is over, however it ends.
"""
import functools
import threading
import weakref
from typing import Any, Callable, Optional

LOOKED_UP = threading.local()


class Statement:
    def __init__(self, has_begun: bool = False) -> None:
        self.has_begun = has_begun  # It is false if the program itself calls `__exit__`.
        self.finalizer: object = None

    def end(self) -> None:
        self.finalizer = None


class Exit:
    """Decorates `__exit__`, which then gets the keyword argument `statement`."""

    def __init__(self, method: Callable[..., None]) -> None:
        self._method = method

    def __get__(self, manager: object, _: object = None) -> Callable[..., None]:
        if manager is None:
            return self._method
        # No frame refers to a partial while it runs, so a traceback cannot keep it alive.
        bound = functools.partial(self._method, manager, statement=Statement())
        LOOKED_UP.exit = weakref.ref(bound)
        return bound


def begin_statement(manager: object, abandon: Callable[[Statement], None]) -> Optional[Statement]:
    """Is called by `__enter__`. `abandon` is called if the statement is over without a call of `Statement.end`."""
    reference: Any = vars(LOOKED_UP).pop("exit", None)
    bound = reference and reference()
    if bound is None or bound.args[0] is not manager:
        return None
    statement: Statement = bound.keywords["statement"]

    def finalize(_: object) -> None:
        statement.end()
        abandon(statement)

    statement.has_begun, statement.finalizer = True, weakref.ref(bound, finalize)
    return statement
