"""Chooses the replica to ask next. It outlives sessions, so that a new one knows all members."""
import random
import re
from typing import Any, List, NamedTuple, Optional, Sequence, Tuple, Union

DEFAULT_PORT = 2190
LEARNED_MAX = 64
PAUSE_MIN_S, PAUSE_OF_HOLDER_MAX_S, PAUSE_MAX_S = 0.04, 0.32, 1.0
BALANCER_ROUNDS = 3  # A balancer that has timed out may choose another replica next time.
CONFIGURED_ONLY_ROUNDS = 30  # Their pauses outlast an election.
ADDRESS = re.compile(r"(?:\[([\w:.%]+)\]|([\w.-]+))(?::([0-9]{1,5}))?")


class Address(NamedTuple):
    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def parse_servers(servers: Union[str, Sequence[str]]) -> List[Address]:
    addresses = []
    items = (servers if isinstance(servers, str) else ",".join(servers)).split(",")
    for text in [item.strip() for item in items if item.strip()] or [""]:
        parts = ADDRESS.fullmatch(text)
        if not parts or text.isdigit() or not 0 < int(parts[3] or DEFAULT_PORT) < 65536:
            raise ValueError(f"invalid server address {text!r}: expected HOST, HOST:PORT or [IPV6]:PORT of one cell")
        addresses.append(Address(parts[1] or parts[2], int(parts[3] or DEFAULT_PORT)))
    return addresses


class Locator:
    def __init__(self, configured: Sequence[Address], rng: random.Random) -> None:
        self.cell_uid = 0
        self._rng = rng
        self._configured = rng.sample(list(configured), len(configured))
        self._learned: List[Address] = []
        self._is_relayed = False
        self._round: List[Address] = []
        self._rounds = 0  # since the last lease
        self._unanswered_rounds = 0  # since a member of the cell last answered
        self._last = self._configured[0]
        self._hint: Optional[Address] = None
        self._follows_hint = False
        self._is_vouched_for = False  # The last address is configured, or a member has named it.
        self._silent: Optional[Address] = None
        # Behind NAT or a load balancer, learned addresses only time out. They are then avoided for some rounds.
        self._reaches_members = False
        self._configured_only = 0
        self._detour_round = 0  # the unanswered round in which a learned address last timed out
        self._has_tried_direct = False  # or has had a lease, which leaves no time for that
        self._unreached: List[Address] = []  # Their last attempts got no answer.
        self._is_answered = True  # the last attempt
        # A replica that names an unreached master is asked again, this time for forwarding.
        self._will_ask_again = self._asks_again = False

    @property
    def may_be_behind_balancer(self) -> bool:
        """The members have other addresses than the configured ones, and none of those has ever answered."""
        has_others = any(address not in self._configured for address in self._learned)
        return has_others and not self._reaches_members and not self._is_relayed

    @property
    def is_at_configured(self) -> bool:
        return self._last in self._configured

    @property
    def wants_forwarding(self) -> bool:
        """A new client first tries the master's own address, which is faster."""
        return self._asks_again or (self.may_be_behind_balancer and self.is_at_configured and self._has_tried_direct)

    def reconfigure(self, addresses: Sequence[Address]) -> None:
        """The configured addresses have turned out to be ports of another protocol."""
        self._configured, self._round = self._rng.sample(list(addresses), len(addresses)), []
        self._last = self._configured[0]

    def next(self, holds_lock: bool) -> Tuple[Address, float]:
        """Returns an address and the pause before trying it. Only the holder of a lock may bypass a proxy."""
        self._has_tried_direct |= not self.is_at_configured
        if not self._is_answered and self._last not in self._unreached:
            self._unreached = [*self._unreached, self._last][-LEARNED_MAX:]
        self._is_answered, self._asks_again, self._will_ask_again = False, self._will_ask_again, False
        if self._asks_again:
            return self._last, 0.0
        self._follows_hint = self._hint is not None
        if self._hint:
            self._last, self._hint = self._hint, None
            return self._last, 0.0
        pause_s = 0.0 if self._round else self._begin_round(holds_lock)
        self._last = self._round.pop(0)
        self._is_vouched_for = self._last in self._configured
        return self._last, pause_s

    def _begin_round(self, holds_lock: bool) -> float:
        addresses = self._configured
        pause_s = min(PAUSE_MIN_S * self._rounds, PAUSE_OF_HOLDER_MAX_S if holds_lock else PAUSE_MAX_S)
        if self._configured_only > 0 and self._unanswered_rounds - self._detour_round < BALANCER_ROUNDS:
            self._configured_only -= 1
            if self._rounds <= CONFIGURED_ONLY_ROUNDS:
                pause_s = min(pause_s, PAUSE_MIN_S)
        elif holds_lock or not self._is_relayed:
            addresses = addresses + self._learned
        self._round = sorted(dict.fromkeys(addresses), key=lambda address: address == self._silent)
        self._rounds += 1
        self._unanswered_rounds += 1
        return self._rng.uniform(pause_s / 2, pause_s)

    def is_of_cell(self, cell_uid: int) -> bool:
        """Releases up to 0.2.0 report no identity."""
        return cell_uid == self.cell_uid if cell_uid and self.cell_uid else self._is_vouched_for

    def redirected(self, elsewhere: Any) -> None:
        if self.is_of_cell(elsewhere.members.cell_uid):
            self._is_vouched_for = True
            self._note_answer()
            self._add(elsewhere.members)  # This replica may be behind, so its list removes nobody.
        elif elsewhere.members.cell_uid:
            if self._last in self._configured and self._unanswered_rounds > 4:  # The cell was restored or replaced.
                self.cell_uid, self._learned, self._hint = 0, [], self._last
            return
        master = Address(elsewhere.master_host, elsewhere.master_port)
        if master in self._unreached and self._is_answered and not (elsewhere.members.relayed or self.wants_forwarding):
            self._will_ask_again = True
        elif master.host and not self._follows_hint and (not self._configured_only or master in self._configured):
            self._hint = master

    def learn(self, members: Any) -> None:
        """Replaces the learned addresses with the master's list."""
        if members.cell_uid:
            self.cell_uid, self._learned = 0, []
            self._add(members)

    def succeeded(self) -> None:
        self._round, self._rounds, self._has_tried_direct = [], 0, True
        if not self._asks_again:
            self._unreached = []
        self._note_answer()
        if self._configured_only:
            self._configured_only = CONFIGURED_ONLY_ROUNDS

    def timed_out(self) -> None:
        self._silent = self._last
        if not self.is_at_configured and not self._reaches_members:
            self._round, self._configured_only = [], CONFIGURED_ONLY_ROUNDS
            self._detour_round = self._unanswered_rounds
            self._learned.sort(key=lambda address: address == self._last)  # The next detour tries another one.

    def _note_answer(self) -> None:
        self._unanswered_rounds = self._detour_round = 0
        self._is_answered = True
        if self._last in self._unreached:
            self._unreached.remove(self._last)
        if self._silent == self._last:
            self._silent = None
        if self._last not in self._configured:
            self._reaches_members, self._configured_only = True, 0

    def _add(self, members: Any) -> None:
        if not members.cell_uid:
            return
        if not self.cell_uid:
            self.cell_uid, self._is_relayed = members.cell_uid, members.relayed
        told = [Address(each.host, each.port) for each in members.addresses if each.host]
        self._learned = list(dict.fromkeys(self._learned + told))[-LEARNED_MAX:]
