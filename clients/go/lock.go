package conclave

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"example.com/conclave/internal/wire"
)

const releaseTimeout = 5 * time.Second

// A Lock is one acquisition. Goroutines that share a Client exclude each other too.
type Lock struct {
	// Generation is the fencing token, which increases whenever the free lock is acquired.
	Generation uint64
	// Sequencer is the fencing token with the lock's path and mode, for a Verifier.
	Sequencer string

	node     *node
	ctx      context.Context
	cancel   context.CancelFunc
	isLost   atomic.Bool
	farewell *wire.Call // It clears the identity of a leader.
	unlock   sync.Once
	unlocked error
}

// A LockOption changes how a lock is acquired.
type LockOption func(*lockRequest)

type lockRequest struct {
	shared, waits, ephemeral bool
	isExclusive              bool // The option Shared is not allowed.
	isRepeated               bool // The cell has accepted this request before.
	delay                    time.Duration
	identity                 []byte
	parent                   context.Context // of the lock's context
}

// Shared acquires the lock together with other shared holders.
func Shared() LockOption { return func(r *lockRequest) { r.shared = true } }

// LockDelay keeps the lock from others for this long after the holder's session has expired. The limit is a minute.
func LockDelay(delay time.Duration) LockOption { return func(r *lockRequest) { r.delay = delay } }

// Ephemeral creates a missing lock file as an ephemeral one, which the cell deletes when nobody holds or waits for its
// lock any more. A permanent file stays permanent.
func Ephemeral() LockOption { return func(r *lockRequest) { r.ephemeral = true } }

// Lock waits for the lock of a file, which it creates if necessary. The context limits only the wait. After an error,
// the caller neither holds the lock nor waits for it.
func (c *Client) Lock(ctx context.Context, name string, options ...LockOption) (*Lock, error) {
	return c.lock(ctx, name, lockRequest{waits: true, parent: context.Background()}, options)
}

// TryLock is like Lock, but fails with ErrLockHeld instead of waiting for another client.
func (c *Client) TryLock(ctx context.Context, name string, options ...LockOption) (*Lock, error) {
	return c.lock(ctx, name, lockRequest{parent: context.Background()}, options)
}

func (c *Client) lock(ctx context.Context, name string, request lockRequest, options []LockOption) (*Lock, error) {
	for _, option := range options {
		option(&request)
	}
	if request.delay != 0 && (request.delay < time.Millisecond || request.delay > time.Minute) {
		return nil, about("lock", name, invalid("the lock-delay must be 1ms to 1m, not %v", request.delay))
	}
	if request.shared && request.isExclusive {
		return nil, about("lock", name, invalid("the lock of an election or a semaphore cannot be shared"))
	}
	for pause := time.Duration(0); ; {
		lock, err := c.acquire(ctx, name, request)
		switch {
		case err == nil:
			return lock, nil
		case errors.Is(err, ErrSessionExpired) || errors.Is(err, ErrLockLost):
			err, request.isRepeated = nil, true
		case errors.Is(err, errGone):
			err = c.outwaitFormerHolder(ctx, request)
		case request.isRepeated && request.waits && !errors.Is(err, ErrRefused):
			err = c.backOff(ctx, name, err, &pause)
		}
		if err != nil {
			return nil, about("lock", name, err)
		}
	}
}

// The lock was deleted with its file, so the cell no longer knows when its holder has stopped.
func (c *Client) outwaitFormerHolder(ctx context.Context, request lockRequest) error {
	if !request.waits {
		return ErrLockHeld
	}
	return c.sleep(ctx, c.lease()+request.delay)
}

func (c *Client) acquire(ctx context.Context, name string, request lockRequest) (_ *Lock, err error) {
	l := &Lock{}
	l.ctx, l.cancel = context.WithCancel(request.parent)
	l.node, err = c.openWithParents(ctx, name, opening{mode: modeRead | modeWrite, creation: wire.Open_IF_MISSING,
		lockDelayMs: uint32(request.delay.Milliseconds()), onLoss: l.lose, ephemeral: request.ephemeral,
		standsBy: request.identity != nil})
	if err != nil {
		l.cancel()
		return nil, err
	}
	if err = l.take(ctx, request); err != nil {
		l.release()
		return nil, err
	}
	return l, nil
}

func (l *Lock) take(ctx context.Context, request lockRequest) error {
	n := l.node
	if request.ephemeral && request.delay > 0 && !n.session.keepsDelayedFiles() {
		return fmt.Errorf("%w: an ephemeral lock with a lock-delay needs a later release than 0.3.0", ErrUnsupported)
	}
	acquire := &wire.Call_Acquire{Acquire: &wire.Acquire{Handle: n.handle.number, Shared: request.shared}}
	reply, err := n.session.ask(ctx, n.handle, &wire.Call{Body: acquire}, request.waits)
	if err != nil {
		return err
	}
	l.Generation, l.Sequencer = reply.GetAcquired().GetGeneration(), reply.GetAcquired().GetSequencer()
	if request.identity != nil {
		if reply, err = n.ask(ctx, n.writing(request.identity, 0)); err != nil {
			return err
		}
		l.farewell = n.writing(nil, reply.GetStat().GetContentGeneration())
	}
	if !l.isHeld() {
		return ErrLockLost
	}
	return nil
}

// Releases without guards delete an ephemeral file when its holder's session expires, and so skip the lock-delay.
func (s *session) keepsDelayedFiles() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls.hasGuards
}

// Context is cancelled before another client can get the lock, and by Unlock. Do the work under the lock with it.
func (l *Lock) Context() context.Context { return heldContext{l.ctx, l} }

// Unlock releases the lock. Call it when the work has stopped, even after a loss: it then returns ErrLockLost.
// After five seconds without an answer, Unlock returns an error, and the release continues in the background.
// Further calls return the same result.
func (l *Lock) Unlock() error {
	l.unlock.Do(func() {
		wasHeld := l.isHeld()
		l.release()
		if !wasHeld {
			l.unlocked = ErrLockLost
		} else if !within(releaseTimeout, l.node.handle.closed) {
			l.unlocked = fmt.Errorf("%w; the release continues in the background", context.DeadlineExceeded)
		}
	})
	return about("unlock", l.node.path, l.unlocked)
}

func (l *Lock) release() {
	l.lose()
	l.node.session.close(l.node.handle, l.farewell)
}

func (l *Lock) lose() {
	l.isLost.Store(true)
	l.cancel()
}

func (l *Lock) isHeld() bool {
	if s := l.node.session; s.safeFor() <= 0 || isClosed(s.over) {
		l.lose()
	}
	return !l.isLost.Load()
}

// A heldContext reads the clock itself, because after a pause of the process the worker may run before any timer.
type heldContext struct {
	context.Context
	lock *Lock
}

func (c heldContext) Done() <-chan struct{} {
	c.lock.isHeld()
	return c.Context.Done()
}

func (c heldContext) Err() error {
	c.lock.isHeld()
	return c.Context.Err()
}
