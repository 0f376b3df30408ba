"""Files of a cell as a bank. Balances are the contents of /bank/accounts/NUMBER, transfers those of
/bank/transfers/NAME. An account is made by its first transfer, so all have nothing at first."""
import json
import time
from collections.abc import Iterator
from datetime import datetime

from harness.cases import expect
from harness.cell import Cell
from harness.lock_commands import Commands


class CellBank:
    kind = "cell"

    def __init__(self, cell: Cell) -> None:
        self.cell = cell
        self.commands = Commands(cell)
        self.commands.good("put", "-p", "-d", "/bank/accounts")
        self.commands.good("put", "-d", "/bank/transfers")

    def connection(self) -> str:
        """As txn_transfers takes it."""
        return f"cell:{self.cell.chubby_hosts()}"

    def recovery_options(self) -> list[str]:
        """Of `conclave txn recover`, where another cell decides."""
        return ["--conclave", self.cell.chubby_hosts()]

    def promised(self) -> dict[str, float]:
        """For how long what is promised has been so, in seconds; nothing if the cell does not answer."""
        code, out, _ = self.commands.run("ls", "--json", "/txn/held")
        now = time.time()
        return {} if code else {one["name"]: now - datetime.fromisoformat(one["modified"]).timestamp()
                                for one in json.loads(out)}

    def read(self, directory: str) -> Iterator[tuple[str, int]]:
        """Names and numbers of the files there."""
        code, out, errors = self.commands.run("export", "--servers", self.cell.hosts(), directory)
        expect(code == 0, f"export {directory}: {code} {errors}")
        for line in out.splitlines():
            node = json.loads(line)
            if node["path"] != directory:
                yield node["path"].rsplit("/", 1)[1], int(node["data"])

    def total(self) -> int:
        return sum(balance for _, balance in self.read("/bank/accounts"))

    def transfers(self) -> list[tuple[str, int]]:
        return list(self.read("/bank/transfers"))
