package conclave

// These tests script a master. tests/system/conformance_test.py runs the client against real cells.

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"reflect"
	"runtime"
	"testing"
	"time"

	"example.com/conclave/internal/wire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
)

var background = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func expect(t *testing.T, got, wanted any) {
	t.Helper()
	if !reflect.DeepEqual(got, wanted) {
		t.Fatalf("got %v, wanted %v", got, wanted)
	}
}

type master struct {
	t        *testing.T
	listener net.Listener
	conn     net.Conn
	client   *Client
	features uint64
}

// newMaster connects a client, whose lease of an hour does not end by itself.
func newMaster(t *testing.T) *master {
	m := &master{t: t, listener: must(net.Listen("tcp", "127.0.0.1:0")), features: uint64(wire.Feature_FEATURE_GUARDS)}
	ctx, cancel := context.WithTimeout(background, time.Minute)
	defer cancel()
	dialled := make(chan *Client)
	config := Config{Servers: m.listener.Addr().String(), Logger: log.New(io.Discard, "", 0)}
	go func() { dialled <- must(Dial(ctx, config)) }()
	m.welcome(1)
	m.client = <-dialled
	t.Cleanup(func() {
		m.say(&wire.ServerMessage{Body: &wire.ServerMessage_SessionOver{SessionOver: &wire.SessionOver{}}})
		m.listener.Close()
	})
	return m
}

func (m *master) say(message *wire.ServerMessage) { m.conn.Write(wire.Append(nil, message)) }

func (m *master) welcome(epoch uint64) {
	// On a busy machine, the client may have given up a connection already.
	for asked := (&wire.ClientMessage{}); asked.GetKeepAlive() == nil; {
		m.conn = must(m.listener.Accept())
		m.conn.SetDeadline(time.Now().Add(time.Minute))
		wire.Read(m.conn, asked)
		welcome := &wire.Welcome{Session: 7, Epoch: epoch, LeaseMs: 3600e3, Features: m.features}
		m.say(&wire.ServerMessage{Body: &wire.ServerMessage_Welcome{Welcome: welcome}})
		wire.Read(m.conn, asked)
	}
	lease := &wire.KeepAliveReply{Number: 1, Epoch: epoch, LeaseUs: 3600e6}
	m.say(&wire.ServerMessage{Body: &wire.ServerMessage_KeepAlive{KeepAlive: lease}})
}

func (m *master) receive(kind string, number uint64) *wire.Call {
	m.t.Helper()
	message := &wire.ClientMessage{}
	for message.GetCall() == nil {
		expect(m.t, wire.Read(m.conn, message), nil)
	}
	call := message.GetCall()
	expect(m.t, []any{reflect.TypeOf(call.Body).Elem().Name(), call.Number}, []any{"Call_" + kind, number})
	return call
}

func (m *master) answer(call *wire.Call, code wire.Code) {
	reply := &wire.Reply{Number: call.Number, Code: code}
	if open := call.GetOpen(); open != nil {
		reply.Body = &wire.Reply_Opened{Opened: &wire.Opened{Handle: &wire.Handle{Number: open.Handle}}}
	} else if call.GetReopen() != nil {
		reply.Body = &wire.Reply_Reopened{Reopened: &wire.Reopened{Codes: []wire.Code{code}}}
	}
	m.say(&wire.ServerMessage{Body: &wire.ServerMessage_Reply{Reply: reply}})
}

func (m *master) acquiring(ctx context.Context) (*wire.Call, chan *Lock) {
	result := make(chan *Lock, 1)
	go func() {
		lock, _ := m.client.Lock(ctx, "/l")
		result <- lock
	}()
	m.answer(m.receive("Open", 1), wire.Code_OK)
	return m.receive("Acquire", 2), result
}

func TestContextEndsATenthOfTheLeaseEarly(t *testing.T) {
	before := now()
	m := newMaster(t)
	ctx, cancel := context.WithCancel(background)
	call, result := m.acquiring(ctx)
	m.answer(call, wire.Code_OK)
	lock := <-result
	cancel()
	expect(t, lock.Context().Err(), nil)
	requested := time.Duration(lock.node.session.safeUntil.Load()) - time.Hour*89/100
	expect(t, before <= requested && requested <= now(), true)
	child, cancel := context.WithTimeout(lock.Context(), time.Minute)
	defer cancel()
	lock.node.session.safeUntil.Store(int64(now()))
	<-child.Done()
	expect(t, child.Err(), context.Canceled)
	expect(t, errors.Is(lock.Unlock(), ErrLockLost), true)
}

func TestCloseWaitsForTheOutcomeOfACancelledAcquisition(t *testing.T) {
	m := newMaster(t)
	ctx, cancel := context.WithCancel(background)
	call, result := m.acquiring(ctx)
	cancel()
	expect(t, <-result == nil, true)
	m.answer(call, wire.Code_UNAVAILABLE)
	m.answer(m.receive("Acquire", 2), wire.Code_OK)
	m.receive("Close", 3)
}

func TestNewMasterGetsTheHandlesFirst(t *testing.T) {
	m := newMaster(t)
	_, result := m.acquiring(background)
	m.conn.Close()
	m.welcome(2)
	reopen := m.receive("Reopen", 3)
	expect(t, reopen.AnsweredBelow, uint64(2))
	m.answer(reopen, wire.Code_OK)
	m.answer(m.receive("Acquire", 2), wire.Code_REFUSED_BEFORE)
	m.answer(m.receive("Acquire", 4), wire.Code_OK)
	lock := <-result
	m.conn.Close()
	m.welcome(3)
	m.answer(m.receive("Reopen", 5), wire.Code_HANDLE_INVALID)
	expect(t, within(time.Minute, lock.Context().Done()), true)
}

func TestCloseWakesWaitersAndLeavesNoGoroutine(t *testing.T) {
	before := runtime.NumGoroutine()
	m := newMaster(t)
	call, result := m.acquiring(background)
	m.answer(call, wire.Code_LOCK_HELD)
	m.receive("AwaitLock", 3)
	expect(t, m.client.Close() != nil, true) // This master does not confirm it.
	expect(t, <-result == nil, true)
	for began := time.Now(); runtime.NumGoroutine() > before; time.Sleep(time.Millisecond) {
		expect(t, time.Since(began) < time.Minute, true)
	}
}

func TestCloseGivesAHolderItsLockDelay(t *testing.T) {
	m := newMaster(t)
	call, result := m.acquiring(background)
	m.answer(call, wire.Code_OK)
	lock := <-result
	m.client.mu.Lock()
	lock.node.session.lease, lock.node.handle.issued.LockDelayMs = time.Millisecond, 60e3
	m.client.mu.Unlock()
	go m.client.Close()
	<-lock.Context().Done()
	time.Sleep(100 * time.Millisecond)
	lock.Unlock()
	m.receive("Close", 3)
	m.receive("EndSession", 4)
}

func TestCallsInFlightAreBounded(t *testing.T) {
	for size, sent := range map[int]int{1: callsMax, fileBytesMax: 2} {
		table, n, contents := newCalls(), &node{handle: &handle{}}, make([]byte, size)
		for i := 0; i < 300; i++ {
			table.submit(n.handle, n.writing(contents, 0), false)
		}
		expect(t, len(table.due(1)), sent)
	}
}

func TestReplacedCellIsAcceptedOnlyAtAConfiguredAddress(t *testing.T) {
	for answering, cellUID := range map[string]uint64{"learned:1": 5, "given:1": 6} {
		l := newLocator([]string{"given:1"})
		l.learn(&wire.Members{CellUid: 5, Addresses: []*wire.Members_Address{{Host: "learned", Port: 1}}})
		for attempt := 0; attempt < 20; attempt++ {
			if address, _ := l.next(false); address == answering {
				l.redirected(&wire.Elsewhere{Members: &wire.Members{CellUid: 6}})
			}
			expect(t, attempt > 4 || l.cellUID == 5, true)
		}
		expect(t, l.cellUID, cellUID)
	}
}

func TestBadInput(t *testing.T) {
	expect(t, must(parseServers("a,, [::1]:65535,\n")), []string{"a:2190", "[::1]:65535"})
	for _, servers := range []string{"", " , ", "2190", "a:0", "a:65536", "http://a", "a:1/chroot", "one=a;two=b"} {
		_, err := parseServers(servers)
		expect(t, errors.Is(err, ErrInvalid), true)
	}
	expect(t, must(pathIn("own", "/ls/own/é")), "/é")
	for _, name := range []string{"/ls/other/a", "/\xff", "/ls//a"} {
		_, err := pathIn("own", name)
		expect(t, errors.Is(err, ErrInvalid), true)
	}
}

func TestVerifierContinuesAfterARestart(t *testing.T) {
	var verifier, restarted Verifier
	expect(t, verifier.AcceptShared("conclave-lock/1 s 2a /a b", "/a b"), true)
	restarted.Restore(verifier.Newest())
	expect(t, restarted.Accept("conclave-lock/1 x 29 /a b", "/a b"), false)
	expect(t, restarted.Accept("conclave-lock/1 x 2b /a b", "/a b"), true)
}

func TestGeneratedCodeIsCurrent(t *testing.T) {
	file, set := t.TempDir()+"/set", &descriptorpb.FileDescriptorSet{}
	expect(t, exec.Command("protoc", "-I../../src/wire/chubby", "-o", file, "chubby.proto").Run(), nil)
	expect(t, proto.Unmarshal(must(os.ReadFile(file)), set), nil)
	if !proto.Equal(set.File[0], protodesc.ToFileDescriptorProto(wire.File_chubby_proto)) {
		t.Fatal("chubby.proto has changed: install protoc-gen-go, and run `tools/go clients/go go generate ./...`")
	}
}
