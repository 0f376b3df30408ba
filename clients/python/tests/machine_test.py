"""The core of the direct client against a scripted master, in virtual time."""
import random

import pytest

from built import conclave
from conclave.direct.calls import Call, Handle
from conclave.direct.locator import Address, Locator, parse_servers
from conclave.direct.machine import Machine
from conclave.v1 import chubby_pb2 as pb

MEMBERS = {"cell_uid": 5, "addresses": [{"host": "learned", "port": 1}]}


class Master:
    """The session opens at time 0, with a lease of 10 s."""

    def __init__(self):
        self.machine = Machine(pb.Hello(), Locator(parse_servers("given:1"), random.Random(1)), 0.0)
        self.welcome(1)

    def say(self, **body):
        frame = pb.ServerMessage(**body).SerializeToString()
        for byte in len(frame).to_bytes(4, "big") + frame:
            self.machine.received(bytes([byte]))

    def welcome(self, epoch, features=0):
        self.epoch, self.keep_alives = epoch, 0
        self.machine.connected()
        self.say(welcome={"session": 7, "epoch": epoch, "lease_ms": 10_000, "strict": True, "members": MEMBERS,
                          "features": features})
        self.renew()

    def renew(self, *notices):
        self.keep_alives += 1
        self.say(keep_alive={"number": self.keep_alives, "epoch": self.epoch, "lease_us": 10**7, "notices": notices})

    def messages(self):
        self.machine.flush()
        output, found = self.machine.output, []
        while output:
            end = 4 + int.from_bytes(output[:4], "big")
            found.append(pb.ClientMessage.FromString(bytes(output[4:end])))
            del output[:end]
        return found

    def calls(self):
        """Returns the number, the kind and `answered_below` of the calls that were sent."""
        calls = [message.call for message in self.messages() if message.call.number]
        return [(call.number, call.WhichOneof("body"), call.answered_below) for call in calls]

    def submit(self, handle, kind, body):
        self.machine.calls.submit(call := Call(handle, kind, body, waits=True))
        return call

    def acquiring(self):
        self.submit(handle := Handle(1), "open", pb.Open(handle=1))
        self.calls()
        self.say(reply={"number": 1, "opened": {"handle": {"number": 1}}})
        call = self.submit(handle, "acquire", pb.Acquire(handle=1))
        assert self.calls() == [(2, "acquire", 2)]
        return handle, call


@pytest.fixture
def master():
    return Master()


def test_holder_is_told_a_tenth_of_the_lease_early(master):
    handle, _ = master.acquiring()
    master.say(reply={"number": 2})
    master.machine.advance(8.89)
    master.renew()  # This lease counts from time 0, when it was requested.
    assert not handle.lost.is_set and master.machine.due_s == pytest.approx(8.9)
    master.machine.advance(8.91)
    master.renew()
    assert handle.lost.is_set and master.machine.is_safe
    assert master.calls() == [], "the lock stays until its holder has stopped"


def test_grant_that_arrives_without_a_lease_is_requested_again(master):
    _, call = master.acquiring()
    master.machine.advance(20)
    master.say(reply={"number": 2})
    assert not call.done.is_set and master.calls() == []
    master.machine.advance(21)
    master.welcome(1)
    assert master.calls() == [(2, "acquire", 2)]


def test_close_waits_for_the_outcome_of_an_abandoned_acquisition(master):
    handle, call = master.acquiring()
    master.machine.calls.abandon(call)
    master.machine.calls.close(handle)
    master.say(reply={"number": 2, "code": pb.UNAVAILABLE})
    assert master.calls() == []
    master.machine.advance(1)
    assert master.calls() == [(2, "acquire", 2)]
    master.say(reply={"number": 2})
    assert master.calls() == [(3, "close", 3)]
    master.say(reply={"number": 3})
    assert handle.closed.is_set and not master.machine.calls.handles and not master.machine.calls.holders


def test_new_master_gets_the_handles_first(master):
    master.acquiring()
    master.machine.disconnected("killed")
    master.welcome(2)
    master.submit(None, "check_sequencer", pb.CheckSequencer())
    assert master.calls() == [(3, "reopen", 2)]
    master.say(reply={"number": 3, "reopened": {"codes": [pb.OK]}})
    assert master.calls() == [(2, "acquire", 2), (4, "check_sequencer", 2)]
    master.say(reply={"number": 2, "code": pb.REFUSED_BEFORE})
    assert master.calls() == [(5, "acquire", 4)]


def test_dropped_events_cannot_hide_a_deleted_lock_file(master):
    handle, _ = master.acquiring()
    master.say(reply={"number": 2})
    master.renew({"sequence": 1, "event": {}}, {"sequence": 2, "fail_over": {}})
    assert master.calls() == [(3, "reopen", 3)]
    master.say(reply={"number": 3, "reopened": {"codes": [pb.HANDLE_INVALID]}})
    assert handle.lost.is_set


@pytest.mark.parametrize("size, sent", [(1, 256), (256 << 10, 2)])
def test_calls_in_flight_are_bounded_and_a_wait_does_not_count(master, size, sent):
    handle, _ = master.acquiring()
    master.say(reply={"number": 2, "code": pb.LOCK_HELD})
    assert master.calls() == [(3, "await_lock", 3)]
    body = pb.SetContents(contents=bytes(size))
    writes = [master.submit(handle, "set_contents", body) for _ in range(300)]
    assert master.calls() == [(4 + n, "set_contents", 4) for n in range(sent)]
    for write in writes:
        master.machine.calls.abandon(write)
    master.say(reply={"number": 4})
    assert master.calls() == []


def test_guarded_call_never_reaches_a_master_without_guards(master):
    def guarded():
        master.machine.calls.submit(call := Call(None, "delete", pb.Delete(), sequencer="token"))
        return call

    unsent = guarded()
    assert master.calls() == [] and isinstance(unsent.error, conclave.Unsupported) and unsent.done.is_set
    master.machine.disconnected("upgraded")
    master.welcome(2, pb.FEATURE_GUARDS)
    sent = guarded()
    assert master.messages()[-1].call.sequencer == "token"
    master.machine.disconnected("killed")
    master.welcome(3)
    master.submit(None, "delete", pb.Delete())
    assert master.calls() == [(3, "delete", 3)]
    assert sent.error.code == conclave.Code.CODE_UNKNOWN and "outcome is unknown" in str(sent.error)


def test_again_repeats_hello_and_the_calls_on_the_same_connection(master):
    master.acquiring()
    attempt = master.machine.attempt
    master.say(again={})
    master.machine.advance(8)
    message, = master.messages()
    assert message.hello.session == 7 and message.hello.stays and master.machine.attempt is attempt
    assert master.machine.state(8) == conclave.ConnectionState.RECONNECTING
    master.welcome(1)
    assert master.calls() == [(2, "acquire", 2)]


@pytest.mark.parametrize("epoch, until_s", [(0, 8.9), (1, 8.9), (2, 9.67)])
def test_again_outlasts_the_lease_only_with_a_new_master(master, epoch, until_s):
    master.machine.advance(3)
    attempt = master.machine.attempt
    master.say(again={"epoch": epoch})
    master.machine.advance(until_s - 0.05)
    master.machine.flush()
    assert master.machine.attempt is attempt
    master.machine.advance(until_s + 0.05)
    master.machine.flush()
    assert master.machine.attempt is not attempt


def test_attempts_behind_a_balancer_are_brief_and_ask_for_forwarding(master):
    machine, attempts = master.machine, []
    machine.disconnected("reset")
    while len(attempts) < 12:
        attempt = machine.attempt
        machine.connected()
        attempts.append((attempt.address.host, master.messages()[0].hello.forward, attempt.start_s))
        while machine.attempt is attempt:
            machine.advance(machine.due_s)
            machine.flush()
    given, learned = ("given", True), ("learned", False)
    assert [each[:2] for each in attempts[:6]] == [given, learned, given, given, given, learned]
    assert attempts[4][2] < 1 and attempts[11][2] - attempts[10][2] >= 10 / 6


def test_silent_member_does_not_hide_the_others():
    locator = Locator(parse_servers("given:1"), random.Random(1))
    locator.learn(pb.Members(cell_uid=5, addresses=[{"host": host, "port": 1} for host in "abc"]))
    tried = set()
    for _ in range(15):
        tried.add(locator.next(True)[0].host)
        locator.timed_out()
    assert tried == {"given", *"abc"}


def test_retries_back_off():
    locator = Locator(parse_servers("given:1"), random.Random(1))
    pauses_s = [locator.next(False)[1] for _ in range(40)]
    assert max(pauses_s[:3]) < 0.1 and all(0.5 <= pause_s <= 1 for pause_s in pauses_s[30:])


def test_only_the_own_cell_can_end_the_session(master):
    for cell_uid, is_over in (6, False), (5, True):
        master.machine.disconnected("reset")
        master.say(session_over={"cell_uid": cell_uid})
        assert master.machine.over.is_set == is_over


def test_session_expires_after_the_grace_period(master):
    master.machine.advance(54.8)
    assert master.machine.error is None
    master.machine.advance(55)
    assert isinstance(master.machine.error, conclave.SessionExpired)


@pytest.mark.parametrize("data", [b"HTTP/1.1 400 Bad Request", b"\0\0\0\2\xff\xff"])
def test_another_protocol_ends_only_the_connection(master, data):
    master.machine.received(data)
    assert not master.machine.is_welcomed and master.machine.error is None


def test_replaced_cell_is_accepted_only_at_a_configured_address():
    for answering, is_accepted in ("learned", False), ("given", True):
        locator = Locator(parse_servers("given:1"), random.Random(1))
        locator.learn(pb.Members(**MEMBERS))
        for attempt in range(20):
            if locator.next(False)[0].host == answering:
                locator.redirected(pb.Elsewhere(members={"cell_uid": 6}))
            assert attempt > 4 or locator.cell_uid == 5
        assert (locator.cell_uid == 6) == is_accepted


def test_server_lists():
    assert parse_servers("a, [::1]:65535\n") == parse_servers(["a:2190", "[::1]:65535"])
    assert parse_servers(",a,,b,") == parse_servers("a,b")
    assert parse_servers("[::1]") == [Address("::1", 2190)]
    for wrong in "", " , ", "2190", "a:0", "a:65536", "http://a", "a:1/chroot", "one=a;two=b", []:
        with pytest.raises(ValueError):
            parse_servers(wrong)
