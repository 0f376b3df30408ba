"""A cell of real processes in which some replicas are witnesses."""
from collections.abc import Collection, Mapping
from typing import Any

from cell import HOST, Cell, Replica, four_letter_word, wait_for


class WitnessCell(Cell):
    """`listed`: the replicas that each configuration names besides its own; all unless given."""

    def __init__(self, witnesses: Collection[int] = (3,), listed: Collection[int] | None = None,
                 **options: Any) -> None:
        self.witnesses = set(witnesses)
        self.listed = listed
        super().__init__(**options)

    def spec(self, number: int, role: str = "") -> str:
        """As `conclave member add` takes it."""
        replica = self.replicas[number]
        return f"{number}={HOST}:{replica.peer_ports[0]}:{replica.peer_ports[1]}{role};{replica.address}"

    def configure(self, replica: Replica) -> None:
        listed = {*(self.listed or self.replicas), replica.number}
        absent = {f"conclave.chubby.server.{number}" for number in self.replicas
                  if number not in listed or number in self.witnesses}
        settings: Mapping[str, object] = self.default_settings() | self.settings | {"dataDir": replica.data_dir}
        lines = [f"{key}={value}" for key, value in settings.items() if key not in absent]
        lines += [f"server.{self.spec(n, ':witness' if n in self.witnesses else '')}" for n in sorted(listed)]
        replica.config.write_text("".join(f"{line}\n" for line in lines))
        (replica.data_dir / "myid").write_text(f"{replica.number}\n")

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
