package conclave

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"example.com/conclave/internal/wire"
)

const (
	helloTimeout    = 2 * time.Second
	helloTimeoutMin = 100 * time.Millisecond
	helloTimeoutMax = 8 * time.Second
	retryPause      = 50 * time.Millisecond
	failuresMax     = 7
)

var errOtherCell = errors.New("the server may belong to another cell")

// A link is one connection of a session, and is guarded by the session's mutex.
type link struct {
	s          *session
	conn       net.Conn
	output     []byte
	hasOutput  chan struct{}
	isPaused   bool // The master has asked for a call to be repeated later.
	keepAlives uint64
	asked      time.Duration
}

func (s *session) keepConnected() {
	locator := s.client.locator
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.life.Err() == nil {
		address, pause := locator.next(len(s.calls.holders) > 0)
		patience := helloTimeout
		if s.lease > 0 { // A short lease leaves little time for a silent replica, but a slow cell must get enough.
			patience = clamp(clamp(s.lease/6, helloTimeoutMin, helloTimeout)<<(s.timeouts/4), 0, helloTimeoutMax)
		} else if s.timeouts > 0 { // Checking a password can take seconds, and each repetition counts as a guess.
			patience = helloTimeoutMax
		}
		s.mu.Unlock()
		within(pause, s.life.Done())
		err := s.converse(address, time.Now().Add(patience))
		s.mu.Lock()
		s.link = nil
		if len(s.failures) < failuresMax || s.failures[address] != nil {
			s.failures[address] = err
		}
		if isTimeout(err) && s.life.Err() == nil {
			locator.timedOut()
			if patience < helloTimeoutMax {
				s.timeouts++
			}
		}
	}
}

func isTimeout(err error) bool {
	var failure net.Error
	return errors.As(err, &failure) && failure.Timeout()
}

// dial tries the addresses of a name in random order, because it may stand for several replicas.
func (s *session) dial(host, port string, deadline time.Time) (conn net.Conn, err error) {
	ctx, cancel := context.WithDeadline(s.life, deadline)
	defer cancel()
	found, err := net.DefaultResolver.LookupHost(ctx, host)
	s.mu.Lock()
	s.client.locator.shuffle(found)
	s.mu.Unlock()
	dialer := net.Dialer{Timeout: helloTimeout}
	for _, ip := range found {
		if conn, err = dialer.DialContext(ctx, "tcp", net.JoinHostPort(ip, port)); err == nil {
			break
		}
	}
	return conn, err
}

// converse serves one connection, and returns why it has ended.
func (s *session) converse(address string, deadline time.Time) error {
	host, port, _ := net.SplitHostPort(address)
	plain, err := s.dial(host, port, deadline)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(s.life)
	defer cancel()
	go func() {
		<-ctx.Done()
		plain.Close()
	}()
	l := &link{s: s, conn: plain, hasOutput: make(chan struct{}, 1)}
	if config := s.client.config.TLS.Clone(); config != nil {
		if config.ServerName == "" {
			config.ServerName = host
		}
		l.conn = tls.Client(plain, config)
	}
	l.conn.SetReadDeadline(deadline)
	s.mu.Lock()
	s.hello.CellUid = s.client.locator.cellUID
	l.send(&wire.ClientMessage{Body: &wire.ClientMessage_Hello{Hello: s.hello}})
	s.mu.Unlock()
	go l.write(ctx)
	return l.read()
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
	in := bufio.NewReader(l.conn)
	for isFirst := true; ; isFirst = false {
		message := &wire.ServerMessage{}
		err := wire.Read(in, message)
		if err != nil && isFirst && !isTimeout(err) {
			return fmt.Errorf("%w (is this the port of the lock service, and do the TLS settings match?)", err)
		} else if err != nil {
			return err
		}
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
	s.calls.reconnected(welcome.CallsMax)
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
		l.s.calls.onReply(reply)
	}
	return nil
}

func (l *link) pause() {
	if l.isPaused {
		return
	}
	l.isPaused = true
	time.AfterFunc(retryPause, func() {
		l.s.mu.Lock()
		defer l.s.mu.Unlock()
		l.isPaused = false
		l.s.flush()
	})
}
