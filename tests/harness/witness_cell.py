"""A cell of real processes in which some replicas are witnesses."""
from collections.abc import Collection
from typing import Any

from harness.cell import Cell, Replica, four_letter_word, wait_for


class WitnessCell(Cell):
    def __init__(self, witnesses: Collection[int] = (3,), **options: Any) -> None:
        self.witnesses = set(witnesses)
        super().__init__(client_addresses=True, **options)

    def settings_of(self, replica: Replica) -> dict[str, object]:
        settings = super().settings_of(replica) | {"clientPort": None, "clientPortAddress": None}
        for number in self.witnesses:
            if f"server.{number}" in settings:
                settings[f"server.{number}"] = self.spec(number, ":witness").partition("=")[2]
                settings[f"conclave.chubby.server.{number}"] = None
        return settings

    def figure(self, number: int, name: str) -> str:
        """Of the word `cell`, which a replica answers also while it does not serve."""
        lines = (four_letter_word(self.replicas[number].client_port, "cell") or "").splitlines()
        return dict(line.split("\t", 1) for line in lines if "\t" in line).get(name, "")

    def wait_in_step(self, *numbers: int, deadline_s: float = 60) -> int:
        """Until the full ones of these serve, and all have applied what the master had then. Returns the master."""
        master: int = self.wait_serving(*(set(numbers) - self.witnesses), deadline_s=deadline_s)
        goal = int(self.figure(master, "conclave_applied"))
        wait_for(lambda: all(int(self.figure(n, "conclave_applied") or -1) >= goal for n in numbers), deadline_s,
                 lambda: f"replicas {numbers} at index {goal}\n{self.describe()}")
        return master
