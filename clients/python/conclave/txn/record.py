"""Names and records of transactions, as docs/internals/protocols/transactions.md has them. Pure."""
import dataclasses
import enum
import re
import secrets
import time
from typing import Iterable

DIRECTORY = "/txn"
BRANCHES_MAX = 63
TIMEOUT_S = 3.0
CELL_NAMES = re.compile(r"([0-9a-f]{12})( [0-9a-f]{12})*")  # now, and before it came back from a backup
TRANSACTION_NAME = re.compile(r"[0-9a-f]{24}")
BEGINS = "conclave transaction 1\nstate "


class Outcome(enum.Enum):
    COMMITTED = "committed"
    ABORTED = "aborted"
    UNDECIDED = "undecided"  # not known here, since the cell did not answer: Session.settle() tells, as soon as it does
    UNKNOWN = "unknown"  # only from settle(): the cell no longer has the evidence, so check the databases


@dataclasses.dataclass(frozen=True)
class Branch:
    """The part of a transaction that one database does."""
    cell: str
    transaction: str
    number: int  # from 1

    @property
    def common(self) -> str:
        """The same for all branches."""
        return f"conclave-{self.cell}-{self.transaction}"

    @property
    def name(self) -> str:
        return f"{self.common}-{self.number}"


def draw_cell_name() -> str:
    return secrets.token_hex(6)


def draw_transaction_name(cell: str) -> str:
    """Returns 12 random digits, the time in seconds since 1970, and the first digits of the cell's name."""
    return f"{secrets.token_hex(6)}{min(max(int(time.time()), 1), 0xffffffff):08x}{cell[:4]}"


def is_dated_by(transaction: str, cell: str) -> bool:
    """False for a transaction of another cell or directory, for one that began before a restore, and for one of release
    0.3.0 or earlier, whose digits are all random."""
    return transaction.endswith(cell[:4])


def start_time_s(transaction: str) -> int:
    return int(transaction[12:20], 16)


def record_of(databases: Iterable[str], timeout_s: float) -> str:
    """The record of a transaction that is not decided, with its databases in the order of their branches."""
    lines = "".join(f"waits {_escaped(database)}\n" for database in databases)
    return f"{BEGINS}open\ntimeout_ms {round(timeout_s * 1000)}\n{lines}"


def state_in(record: str) -> str:
    """"open", "committed" or "aborted"."""
    state = record[len(BEGINS):].split("\n", 1)[0]
    if not record.startswith(BEGINS) or state not in ("open", "committed", "aborted"):
        raise ValueError("the transaction record is not recognized by this release")
    return state


def decided(record: str, outcome: Outcome) -> str:
    """A record that was open, with the decision. The rest stays as whoever made it wrote it."""
    return record.replace(f"{BEGINS}open\n", f"{BEGINS}{outcome.value}\n", 1)


def _escaped(text: str) -> str:
    return "".join(f"%{ord(c):02X}" if c < " " or c in "%\x7f" else c for c in text)
