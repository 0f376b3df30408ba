package conclave

import (
	"context"
	"errors"
	"fmt"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/conclave/internal/wire"
)

const (
	grace      = 45 * time.Second
	endTimeout = 2 * time.Second
	sleepMax   = 250 * time.Millisecond // Timers stand still while the computer is suspended, and the lease does not.
)

// A session keeps its lease and its calls across connections.
//
// Invariants:
//
//	S1  safeUntil lies a tenth of a lease before the earliest time at which the cell can expire the session.
//	S2  Every lock is reported as lost at safeUntil, even if a new lease arrives in the same moment. The cell keeps
//	    the lock until its holder has unlocked it, or until the session expires.
//	S3  Calls are sent and replies are accepted only before safeUntil.
type session struct {
	client     *Client
	opened     chan struct{}
	over       chan struct{}   // err is set, and callers must leave.
	life       context.Context // It ends when nothing remains to be sent.
	endLife    context.CancelFunc
	safeUntil  atomic.Int64
	lastHandle atomic.Uint64

	mu                      *sync.Mutex
	err                     error
	calls                   *calls
	link                    *link // It is nil until Welcome.
	hello                   *wire.Hello
	cell                    string
	lease                   time.Duration
	epoch, acknowledged     uint64
	isSafe                  bool
	expiry                  time.Duration
	timeouts, briefTimeouts int
	briefPatience           time.Duration // It limits an attempt to resume the session behind a load balancer.
	failures                map[string]error
	unlocked                chan struct{} // It is poked when the last holder leaves.
}

func startSession(c *Client) *session {
	hello := &wire.Hello{Protocol: 1, NoCache: true, LearnsMembers: true, Stays: true,
		LeaseMs: uint32(c.config.TTL.Milliseconds())}
	s := &session{client: c, mu: &c.mu, calls: newCalls(), hello: hello, failures: map[string]error{},
		opened: make(chan struct{}), over: make(chan struct{}), unlocked: make(chan struct{}, 1)}
	s.life, s.endLife = context.WithCancel(context.Background())
	go s.keepConnected()
	go s.watchClock()
	return s
}

func (s *session) safeFor() time.Duration { return time.Duration(s.safeUntil.Load()) - now() }

func (s *session) notice() time.Duration { return s.lease / 10 }

func (s *session) watchClock() {
	for pause := sleepMax; !within(pause, s.life.Done()); {
		s.mu.Lock()
		s.checkClock()
		if s.isSafe {
			pause = clamp(s.safeFor(), 0, sleepMax)
		} else if s.lease > 0 { // The next lease may be almost over when it arrives.
			pause = clamp(s.notice()/2, time.Millisecond, sleepMax)
		}
		s.mu.Unlock()
	}
}

// ask returns the reply of a call that has succeeded.
func (s *session) ask(ctx context.Context, h *handle, message *wire.Call, waits bool) (*wire.Reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil || ctx.Err() != nil {
		return nil, s.whyUnanswered(ctx)
	}
	if h != nil && h.isClosing { // Delete uses the handle of a lock, whose holder may unlock at any time.
		return nil, errGone
	}
	c := s.calls.submit(h, message, waits)
	s.flush()
	s.mu.Unlock()
	select {
	case <-c.done:
	case <-s.over:
	case <-ctx.Done():
	}
	s.mu.Lock()
	if c.err != nil {
		return nil, c.err
	}
	if c.reply == nil {
		s.calls.abandon(c)
		return nil, s.whyUnanswered(ctx)
	}
	return c.reply, errorOf(c.reply)
}

// close closes the handle in the background, after a last call if that is not nil.
func (s *session) close(h *handle, last *wire.Call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h.isClosing {
		return
	}
	if last != nil {
		s.calls.submit(h, last, false)
	}
	s.calls.close(h)
	s.flush()
	if s.err != nil && len(s.calls.holders) == 0 {
		poke(s.unlocked)
	}
}

func (s *session) end() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.stop(ErrClosed)
	if s.err != nil || s.hello.Session == 0 {
		return nil
	}
	s.fail(ErrClosed)
	var lockDelay time.Duration
	for _, h := range s.calls.holders {
		lockDelay = clamp(time.Duration(h.issued.GetLockDelayMs())*time.Millisecond, lockDelay, time.Minute)
	}
	if notice := s.notice() + lockDelay; len(s.calls.holders) > 0 {
		s.mu.Unlock()
		within(notice, s.unlocked)
		s.mu.Lock()
	}
	c := s.calls.submit(nil, &wire.Call{Body: &wire.Call_EndSession{EndSession: &wire.EndSession{}}}, false)
	s.flush()
	s.mu.Unlock()
	defer s.mu.Lock()
	select {
	case <-c.done:
	case <-s.life.Done():
	case <-time.After(endTimeout):
		return errors.New("conclave: the cell did not confirm the end of the session, which expires with its lease")
	}
	return nil
}

// The following methods need the mutex.

func (s *session) checkClock() {
	if s.isSafe && s.safeFor() <= 0 {
		s.isSafe = false
		s.client.announceState()
		s.tellHolders()
		go s.client.config.Logger.Printf(
			"conclave: the lease could not be renewed, so locks are given up and calls wait for a master%s",
			s.describeFailures())
	}
	if s.expiry != 0 && now() >= s.expiry {
		s.stop(fmt.Errorf("%w: could not reconnect within the grace period%s", ErrSessionExpired, s.describeFailures()))
	}
}

// granted extends the lease, which runs for this long from the time at which it was requested.
func (s *session) granted(requested, length time.Duration) {
	end := requested + length - length/100 // Two clocks may differ by 1 %.
	if until := int64(end - s.notice()); until > s.safeUntil.Load() {
		s.safeUntil.Store(until)
	}
	s.isSafe = s.isSafe || s.safeFor() > 0
	s.expiry, s.timeouts, s.briefTimeouts, s.failures = end+grace, 0, 0, map[string]error{}
	if !isClosed(s.opened) {
		close(s.opened)
	}
	s.client.announceState()
}

func (s *session) flush() {
	if s.link != nil && s.isSafe && !s.link.isPaused {
		for _, message := range s.calls.due(s.epoch) {
			s.link.send(&wire.ClientMessage{Body: &wire.ClientMessage_Call{Call: message}})
		}
	}
}

func (s *session) fail(err error) {
	if s.err == nil {
		s.err = err
		s.tellHolders()
		s.tellWatchers()
		close(s.over)
		s.client.announceState()
	}
}

func (s *session) stop(err error) {
	s.fail(err)
	for _, h := range s.calls.handles {
		s.calls.forget(h)
	}
	s.endLife()
}

func (s *session) tellHolders() {
	for _, h := range s.calls.holders {
		h.lose()
	}
}

func (s *session) tellWatchers() {
	for _, h := range s.calls.handles {
		h.notify("")
	}
}

func (s *session) whyUnanswered(ctx context.Context) error {
	if s.err != nil && ctx.Err() == nil {
		return s.err
	}
	return fmt.Errorf("%w%s", ctx.Err(), s.describeFailures())
}

func (s *session) describeFailures() string {
	if len(s.failures) == 0 {
		return ""
	}
	var lines []string
	for address, err := range s.failures {
		lines = append(lines, fmt.Sprintf("%s: %v", address, err))
	}
	sort.Strings(lines)
	return " (" + strings.Join(lines, "; ") + ")"
}
