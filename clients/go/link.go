package conclave

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"example.com/conclave/internal/wire"
)

const retryPauseMin, retryPauseMax = 50 * time.Millisecond, time.Second

var (
	errOtherCell = errors.New("the server may belong to another cell")
	errForeign   = errors.New("is this the port of the lock service, and do the TLS settings match?")
	errAgain     = errors.New("the proxy has lost the master, and asks for a new handshake")
)

// A link is one connection of a session, and is guarded by the session's mutex.
type link struct {
	s           *session
	conn        net.Conn
	in          *bufio.Reader
	began       time.Time // the current handshake
	output      []byte
	hasOutput   chan struct{}
	wasAnswered bool
	isPaused    bool // The master has asked for a call to be repeated later.
	retryPause  time.Duration
	keepAlives  uint64
	asked       time.Duration
}

// converse serves one connection, and returns why it has ended.
func (s *session) converse(address string, patience, connectTimeout time.Duration) error {
	l := &link{s: s, hasOutput: make(chan struct{}, 1)}
	credentials := s.credentials()
	l.began = time.Now()
	ctx, cancel := context.WithCancel(s.life)
	defer cancel()
	var err error
	if l.conn, err = s.dial(ctx, address, l.began.Add(patience), connectTimeout); err != nil {
		return err
	}
	l.in = bufio.NewReader(l.conn)
	go l.write(ctx)
	for {
		l.greet(credentials)
		if err := l.read(); !errors.Is(err, errAgain) {
			return err
		}
		credentials, l.began = s.credentials(), time.Now()
	}
}

func (s *session) credentials() []*wire.Credential {
	ctx, cancel := context.WithTimeout(s.life, helloTimeout)
	defer cancel()
	return s.client.credentials(ctx)
}

func (l *link) greet(credentials []*wire.Credential) {
	s := l.s
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hello.CellUid, s.hello.Forward = s.client.locator.cellUID, s.client.locator.wantsForwarding()
	s.hello.Credentials, l.keepAlives = credentials, 0
	l.send(&wire.ClientMessage{Body: &wire.ClientMessage_Hello{Hello: s.hello}})
}

// write leaves errors to read, which gets one too, or else times out.
func (l *link) write(ctx context.Context) {
	var batch []byte
	for {
		select {
		case <-l.hasOutput:
		case <-ctx.Done():
			return
		}
		l.s.mu.Lock()
		batch, l.output = l.output, batch[:0]
		l.s.mu.Unlock()
		if _, err := l.conn.Write(batch); err != nil {
			return
		}
	}
}

func (l *link) read() error {
	for {
		message := &wire.ServerMessage{}
		err := wire.Read(l.in, message)
		if err != nil && !l.wasAnswered && !isTimeout(err) {
			return fmt.Errorf("%v (%w)", err, errForeign)
		} else if err != nil {
			return err
		}
		l.wasAnswered = true
		l.s.mu.Lock()
		l.s.checkClock()
		if err = l.s.life.Err(); err == nil {
			err = l.onMessage(message)
			l.s.flush()
		}
		l.s.mu.Unlock()
		if err != nil {
			return err
		}
	}
}

// The following methods need the mutex. An error ends the connection.

func (l *link) send(message *wire.ClientMessage) {
	l.output = wire.Append(l.output, message)
	poke(l.hasOutput)
}

func (l *link) onMessage(message *wire.ServerMessage) error {
	isWelcomed := l.s.link == l
	switch {
	case message.GetElsewhere() != nil:
		l.s.client.locator.redirected(message.GetElsewhere())
		return errors.New(message.GetElsewhere().Reason)
	case message.GetSessionOver() != nil:
		return l.onSessionOver(message.GetSessionOver())
	case message.Body != nil && (message.GetWelcome() != nil) == isWelcomed:
		return fmt.Errorf("protocol error: unexpected message %T", message.Body)
	case message.GetWelcome() != nil:
		return l.onWelcome(message.GetWelcome())
	case message.GetAgain() != nil:
		l.s.link = nil
		l.s.client.announceState()
		l.conn.SetReadDeadline(time.Now().Add(l.s.timeoutAfterAgain(message.GetAgain().Epoch)))
		return errAgain
	case message.GetKeepAlive() != nil:
		return l.onKeepAlive(message.GetKeepAlive())
	case message.GetReply() != nil:
		return l.onReply(message.GetReply())
	}
	l.s.client.locator.learn(message.GetMembers())
	return nil
}

func (l *link) onSessionOver(over *wire.SessionOver) error {
	s, kind := l.s, ErrSessionExpired
	if s.link != l && !s.client.locator.isOfCell(over.CellUid) {
		return errOtherCell
	}
	if s.hello.Session == 0 {
		kind = ErrRefused
	}
	s.stop(fmt.Errorf("%w (%s: %s)", kind, l.conn.RemoteAddr(), over.Reason))
	return kind
}

func (l *link) onWelcome(welcome *wire.Welcome) error {
	s := l.s
	if s.hello.Session == 0 && s.client.locator.isOfCell(welcome.Members.GetCellUid()) {
		s.hello.Session, s.hello.Password, s.expiry = welcome.Session, welcome.Password, now()+grace
	}
	if welcome.Session != s.hello.Session {
		return errOtherCell
	}
	if welcome.Epoch < s.epoch {
		return errors.New("this replica is no longer the master")
	}
	s.client.locator.learn(welcome.Members)
	s.link, s.cell, s.lease = l, welcome.Cell, time.Duration(welcome.LeaseMs)*time.Millisecond
	s.briefPatience = clamp(clamp(3*time.Since(l.began), s.lease/60, helloTimeoutMax), helloTimeoutMin, helloTimeoutMax)
	s.calls.reconnected(welcome.CallsMax, welcome.Features&uint64(wire.Feature_FEATURE_GUARDS) != 0)
	s.client.announceState()
	if welcome.Epoch != s.epoch {
		s.epoch, s.acknowledged = welcome.Epoch, 0
		s.calls.reopen()
	}
	return l.askForLease(welcome.Strict)
}

func (l *link) askForLease(strict bool) error {
	l.keepAlives++
	l.asked = now()
	l.send(&wire.ClientMessage{Body: &wire.ClientMessage_KeepAlive{KeepAlive: &wire.KeepAlive{
		Number: l.keepAlives, Epoch: l.s.epoch, Acknowledged: l.s.acknowledged, Strict: strict}}})
	overdue := l.s.lease * 3 / 4
	if strict {
		overdue /= 2
	}
	return l.conn.SetReadDeadline(time.Now().Add(overdue))
}

func (l *link) onKeepAlive(reply *wire.KeepAliveReply) error {
	s := l.s
	if reply.Epoch != s.epoch || reply.Number != l.keepAlives || reply.LeaseUs == 0 {
		return errors.New("the master did not renew the lease")
	}
	for _, notice := range reply.Notices {
		if notice.Sequence > s.acknowledged {
			s.acknowledged = notice.Sequence
			l.onNotice(notice)
		}
	}
	s.granted(l.asked, time.Duration(reply.HeldUs+reply.LeaseUs)*time.Microsecond)
	s.client.locator.succeeded()
	return l.askForLease(reply.Strict)
}

func (l *link) onNotice(notice *wire.Notice) {
	event := notice.GetEvent()
	switch h := l.s.calls.handles[event.GetHandle()]; {
	case notice.GetFailOver() != nil:
		if notice.Sequence > 1 { // The master has dropped events, perhaps that of a deleted lock file.
			l.s.calls.reopen()
		}
		l.s.tellWatchers()
	case h != nil && event.Kind == wire.Event_HANDLE_INVALID:
		h.invalidate()
	case h != nil:
		h.notify(event.Child)
	}
}

func (l *link) onReply(reply *wire.Reply) error {
	switch {
	case reply.Code == wire.Code_WRONG_EPOCH:
		return errors.New("the master has changed")
	case reply.Code == wire.Code_BUSY || reply.Code == wire.Code_UNAVAILABLE || !l.s.isSafe:
		l.s.calls.repeat(reply.Number)
		l.pause()
	default:
		l.retryPause = 0
		l.s.calls.onReply(reply)
	}
	return nil
}

func (l *link) pause() {
	if l.isPaused {
		return
	}
	l.isPaused, l.retryPause = true, clamp(2*l.retryPause, retryPauseMin, retryPauseMax)
	time.AfterFunc(l.retryPause, func() {
		l.s.mu.Lock()
		defer l.s.mu.Unlock()
		l.isPaused = false
		l.s.flush()
	})
}
