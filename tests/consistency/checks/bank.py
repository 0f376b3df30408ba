"""A bank: transfers are transactions over two accounts, audits read all accounts at once. No money appears or goes."""
from collections.abc import Iterator

from history import OK, Op, Violation, grouped

ACCOUNTS = 4
OPENING_BALANCE = 100


def check(ops: list[Op]) -> Iterator[Violation]:
    """The tree and the etcd keyspace have a bank each."""
    for bank in grouped(ops, lambda op: op.front).values():
        yield from check_bank(bank)


def check_bank(ops: list[Op]) -> Iterator[Violation]:
    """The value of an audit is a list of [balance, version]; that of a transfer, of [account, balance, version] with
    the versions that it requires."""
    balances: dict[tuple[int, int], tuple[int, Op]] = {}  # by account and version
    replaced: dict[tuple[int, int], Op] = {}
    for op in ops:
        if op.outcome != OK or op.kind not in ("audit", "transfer"):
            continue
        if op.kind == "audit":
            total = sum(balance for balance, _ in op.value)
            if total != ACCOUNTS * OPENING_BALANCE or any(balance < 0 for balance, _ in op.value):
                yield Violation(f"the accounts hold {total} instead of {ACCOUNTS * OPENING_BALANCE}, or a debt", [op])
            states = [(account, balance, version) for account, (balance, version) in enumerate(op.value)]
        else:
            for account, _, version in op.value:
                if (other := replaced.setdefault((account, version), op)) is not op:
                    yield Violation(f"two transfers spent the same state of account {account}", [other, op])
            states = [(account, balance, version + 1) for account, balance, version in op.value]
        for account, balance, version in states:
            first, other = balances.setdefault((account, version), (balance, op))
            if first != balance:
                yield Violation(f"account {account} has two balances at version {version}", [other, op])
