"""The planted bugs that `--plant all` hunts; docs/internals/consistency.md says which checker finds each."""
import dataclasses


@dataclasses.dataclass
class Hunt:
    """Where to look unless the command line says so. None: everywhere."""

    engines: list[str] | None = None
    faults: list[str] | None = None


HUNTED = {
    "stale_version_accepted": Hunt(),
    "lost_disk_promises": Hunt(engines=["paxos"], faults=["lost-disk"]),
    "caches_not_waited_for": Hunt(),
    "left_behind_and_done": Hunt(),
    "reply_overtakes": Hunt(),
    "ephemeral_left_behind": Hunt(),
    "reply_before_event": Hunt(),
    "missed_event_not_told": Hunt(),
    "leases_shortened_by_new_master": Hunt(),
    "evaluated_on_applied_state": Hunt(),
    "range_without_barrier": Hunt(),
}
