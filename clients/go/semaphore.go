package conclave

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"time"
)

const permitsMax = 1000 // A waiter has a handle and a place in the queue for each permit.

// Permit waits for one permit of a semaphore. The permits are the locks of the files NAME-0, NAME-1 and so on, as in
// the C++ recipe, so all clients must give the same number. The options are those of Lock, except Shared.
func (c *Client) Permit(ctx context.Context, name string, permits int, options ...LockOption) (*Lock, error) {
	permit, err := c.TryPermit(ctx, name, permits, options...)
	if !errors.Is(err, ErrLockHeld) {
		return permit, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type outcome struct {
		lock *Lock
		err  error
	}
	outcomes := make(chan outcome)
	for i := 0; i < permits; i++ {
		go func(i int) {
			lock, err := c.Lock(ctx, permitName(name, i), options...)
			outcomes <- outcome{lock, err}
		}(i)
	}
	first := <-outcomes
	cancel()
	for i := 1; i < permits; i++ {
		if surplus := <-outcomes; surplus.lock != nil {
			surplus.lock.release()
		}
	}
	return first.lock, first.err
}

// TryPermit is like Permit, but fails with ErrLockHeld if all permits are taken.
func (c *Client) TryPermit(ctx context.Context, name string, permits int, options ...LockOption) (*Lock, error) {
	if permits < 1 || permits > permitsMax {
		return nil, about("lock", name, invalid("a semaphore must have 1 to %d permits, not %d", permitsMax, permits))
	}
	request := lockRequest{isExclusive: true, parent: context.Background()}
	for _, i := range rand.New(rand.NewSource(time.Now().UnixNano())).Perm(permits) {
		if permit, err := c.lock(ctx, permitName(name, i), request, options); !errors.Is(err, ErrLockHeld) {
			return permit, err
		}
	}
	return nil, about("lock", name, fmt.Errorf("%w: all %d permits are taken", ErrLockHeld, permits))
}

func permitName(name string, i int) string { return fmt.Sprintf("%s-%d", name, i) }
