package conclave

import (
	"context"
	"encoding/pem"
	"errors"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"example.com/conclave/internal/wire"
)

const someSequencer = "conclave-lock/1 x 2a /l"

func inBackground(call func() error) chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	return result
}

func TestMasterWithoutGuardsNeverGetsAGuardedCall(t *testing.T) {
	m := newMaster(t)
	write := func() error {
		_, err := m.client.Guard(someSequencer).CompareAndSwap(background, "/f", 0, nil)
		return err
	}
	result := inBackground(write)
	expect(t, m.receive("Open", 1).Sequencer, someSequencer)
	m.conn.Close()
	m.features = 0
	m.welcome(2)
	expect(t, m.receive("Close", 2).AnsweredBelow, uint64(2))
	err := <-result
	expect(t, []bool{errors.Is(err, ErrOutcomeUnknown), errors.Is(err, ErrUnsupported)}, []bool{true, false})
	expect(t, errors.Is(write(), ErrUnsupported), true)

	result = inBackground(func() error {
		_, err := m.client.Lock(background, "/l", Ephemeral(), LockDelay(time.Second))
		return err
	})
	m.answer(m.receive("Open", 4), wire.Code_OK)
	m.receive("Close", 5)
	expect(t, errors.Is(<-result, ErrUnsupported), true)
}

func TestSharedLockIsNoGuard(t *testing.T) {
	guard := (&Client{}).Guard("conclave-lock/1 s 2a /l")
	expect(t, errors.Is(guard.Delete(background, "/f"), ErrInvalid), true)
}

func TestTLSFromTheEnvironmentIsNamedWhenDialFails(t *testing.T) {
	secure, plain := httptest.NewTLSServer(nil), httptest.NewServer(nil)
	defer secure.Close()
	defer plain.Close()
	file := t.TempDir() + "/ca"
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	expect(t, os.WriteFile(file, authority, 0o600), nil)
	t.Setenv("CONCLAVE_TLS_CA", file)
	for _, noTLS := range []bool{false, true} {
		ctx, cancel := context.WithTimeout(background, 50*time.Millisecond)
		_, err := Dial(ctx, Config{Servers: plain.Listener.Addr().String(), NoTLS: noTLS})
		cancel()
		expect(t, strings.Contains(err.Error(), "CONCLAVE_TLS_CA"), !noTLS)
	}
}

func TestGuardedDeleteOfItsOwnLockDoesNotAcquireIt(t *testing.T) {
	m := newMaster(t)
	own := exclusiveSequencer("/l", 0) // This master reports no generations.
	result := inBackground(func() error { return m.client.Guard(own).Delete(background, "/l") })
	m.answer(m.receive("Open", 1), wire.Code_OK)
	call := m.receive("Delete", 2)
	expect(t, call.Sequencer, own)
	m.answer(call, wire.Code_LOCK_NOT_HELD)
	m.answer(m.receive("Close", 3), wire.Code_OK)
	expect(t, errors.Is(<-result, ErrLockLost), true)
}

func TestDeleteWorksWhereTheLockIsRefused(t *testing.T) {
	m := newMaster(t)
	result := inBackground(func() error { return m.client.Delete(background, "/f") })
	m.answer(m.receive("Open", 1), wire.Code_OK)
	m.answer(m.receive("Acquire", 2), wire.Code_BAD_ARGUMENT)
	m.answer(m.receive("Delete", 3), wire.Code_OK)
	expect(t, <-result, nil)
}

func TestDeleteOutwaitsTheLockOfAnotherDelete(t *testing.T) {
	m := newMaster(t)
	result := inBackground(func() error { return m.client.Delete(background, "/f") })
	m.answer(m.receive("Open", 1), wire.Code_OK)
	m.answer(m.receive("Acquire", 2), wire.Code_LOCK_HELD)
	m.answer(m.receive("Acquire", 3), wire.Code_HANDLE_INVALID)
	m.answer(m.receive("Close", 4), wire.Code_OK)
	m.answer(m.receive("Open", 5), wire.Code_NO_NODE)
	expect(t, errors.Is(<-result, ErrNotExist), true)
}

func TestAgainRepeatsTheHandshakeAndIsReported(t *testing.T) {
	m := newMaster(t)
	states := m.client.WatchState(background)
	expect(t, <-states.Changes(), Connected)
	m.say(&wire.ServerMessage{Body: &wire.ServerMessage_Again{Again: &wire.Again{}}})
	expect(t, <-states.Changes(), Reconnecting)
	asked := &wire.ClientMessage{}
	for asked.GetHello() == nil {
		expect(t, wire.Read(m.conn, asked), nil)
	}
	expect(t, asked.GetHello().Session, int64(7))
	welcome := &wire.Welcome{Session: 7, Epoch: 2, LeaseMs: 3600e3}
	m.say(&wire.ServerMessage{Body: &wire.ServerMessage_Welcome{Welcome: welcome}})
	expect(t, wire.Read(m.conn, asked), nil)
	expect(t, asked.GetKeepAlive().GetNumber(), uint64(1))
	expect(t, <-states.Changes(), Connected)
	m.client.current.safeUntil.Store(int64(now()))
	expect(t, <-states.Changes(), Jeopardy)
	go m.client.Close()
	expect(t, <-states.Changes(), Disconnected)
	_, isOpen := <-states.Changes()
	expect(t, []any{isOpen, states.Err()}, []any{false, ErrClosed})
}

func TestAgainOutlastsTheLeaseOnlyWithANewMasterAndNoLock(t *testing.T) {
	s := &session{client: &Client{locator: newLocator([]string{"proxy:1"})}, calls: newCalls(), lease: 12 * time.Second}
	s.safeUntil.Store(int64(now() + time.Second))
	s.epoch = 5
	expect(t, s.timeoutAfterAgain(5), 2*time.Second)
	expect(t, s.timeoutAfterAgain(6), 8*time.Second)
	s.calls.holders = map[uint64]*handle{1: nil}
	expect(t, s.timeoutAfterAgain(6), 2*time.Second)
}

func TestBalancerIsRetriedBetweenSilentMembers(t *testing.T) {
	l := newLocator([]string{"lb:1"})
	l.next(true)
	l.learn(&wire.Members{CellUid: 5, Addresses: []*wire.Members_Address{{Host: "a", Port: 1}, {Host: "b", Port: 1},
		{Host: "c", Port: 1}}})
	expect(t, l.wantsForwarding(), false)
	l.succeeded()
	var members []string
	for sinceMember := balancerRounds; len(members) < 4; l.timedOut() {
		address, _ := l.next(true)
		expect(t, l.wantsForwarding(), address == "lb:1")
		if sinceMember++; address != "lb:1" {
			expect(t, sinceMember > balancerRounds, true)
			members, sinceMember = append(members, address), 0
		}
	}
	expect(t, members, []string{"a:1", "b:1", "c:1", "a:1"})
}

func TestReplicaThatNamesAnUnreachedMasterIsAskedOnceToForward(t *testing.T) {
	for relayed, wanted := range map[bool][]string{false: {"b:1+", "a:1"}, true: {"a:1", "b:1"}} {
		l := newLocator([]string{"b:1"})
		ask := func() string {
			address, _ := l.next(false)
			if l.wantsForwarding() {
				address += "+"
			}
			if l.last == "b:1" {
				l.redirected(&wire.Elsewhere{MasterHost: "a", MasterPort: 1,
					Members: &wire.Members{CellUid: 5, Relayed: relayed}})
			}
			return address
		}
		expect(t, []string{ask(), ask(), ask()}, []string{"b:1", "a:1", "b:1"})
		expect(t, []string{ask(), ask()}, wanted)
	}
}

func TestBriefAttemptsGrowToTheUsualTimeout(t *testing.T) {
	s := &session{client: &Client{locator: newLocator([]string{"lb:1"})}, lease: 12 * time.Second,
		briefPatience: 200 * time.Millisecond}
	s.client.locator.learned = []string{"a:1"}
	for _, ms := range []int64{200, 200, 200, 200, 300, 450, 675, 1012, 1518, 2000} {
		patience, isBrief := s.patience()
		expect(t, patience.Milliseconds(), ms)
		s.extendPatience(patience, isBrief)
	}
}

func TestPasswordIsFetchedForEachConnection(t *testing.T) {
	file := t.TempDir() + "/password"
	t.Setenv("CONCLAVE_PASSWORD_FILE", file)
	c := &Client{config: Config{User: "ann", NoTLS: true}}
	expect(t, errors.Is(c.config.complete(background), ErrInvalid), true)
	expect(t, os.WriteFile(file, []byte("one\n"), 0o600), nil)
	expect(t, c.config.complete(background), nil)
	for _, step := range [][2]string{{"\ufefft wo \r\nmore", "ann:t wo "}, {"", "ann:t wo "}, {"three", "ann:three"}} {
		expect(t, os.WriteFile(file, []byte(step[0]), 0o600), nil)
		expect(t, string(c.credentials(background)[0].Secret), step[1])
	}
	c.config.Password, c.config.PasswordFunc = "", func(context.Context) (string, error) { return "own", nil }
	expect(t, c.config.complete(background), nil)
	expect(t, string(c.credentials(background)[0].Secret), "ann:own")
}

func TestBadTLSVariablesAreRefusedUnlessTLSIsOff(t *testing.T) {
	for _, files := range [][3]string{{"missing", "", ""}, {"go.mod", "", ""}, {"", "cert", ""}, {"", "", "key"}} {
		for i, name := range []string{"CA", "CERT", "KEY"} {
			t.Setenv("CONCLAVE_TLS_"+name, files[i])
		}
		expect(t, errors.Is((&Config{}).complete(background), ErrInvalid), true)
		expect(t, (&Config{NoTLS: true}).complete(background), nil)
	}
}
