package conclave

import (
	"context"
	"errors"
	"time"
)

const leaderPollInterval = 500 * time.Millisecond // A new leader causes an event, but a crashed one does not.

// Elect waits until this client is the leader, runs lead, resigns, and returns the result of lead. The leader holds
// the lock of the file and writes its identity into it, as `conclave elect` does.
//
// The context of lead ends with ctx, and before another candidate can be elected. If the term was lost, Elect ignores
// the result of lead and stands again. It fails with ErrRefused if the cell no longer accepts the login.
func (c *Client) Elect(ctx context.Context, name, identity string, lead func(ctx context.Context, term *Lock) error,
	options ...LockOption) error {
	if identity == "" || len(identity) > fileBytesMax {
		return about("elect", name, invalid("the identity of a candidate must have 1 to %d bytes", fileBytesMax))
	}
	request := lockRequest{waits: true, isExclusive: true, identity: []byte(identity), parent: ctx}
	for ; ; request.isRepeated = true {
		term, err := c.lock(ctx, name, request, options)
		if err != nil {
			return err
		}
		func() {
			defer term.Unlock() // This also resigns if lead panics.
			err = lead(term.Context(), term)
		}()
		if !errors.Is(term.Unlock(), ErrLockLost) {
			return err
		}
		c.config.Logger.Printf("conclave: %q: the term was lost, and its work ended with %v", name, err)
	}
}

// Leader returns the identity of the current leader, or "" if there is none.
func (c *Client) Leader(ctx context.Context, name string) (identity string, err error) {
	err = c.using(ctx, name, modeRead, func(n *node) (err error) {
		identity, err = c.readLeader(ctx, n)
		return err
	})
	if errors.Is(err, ErrNotExist) {
		return "", nil
	}
	return identity, about("read", name, err)
}

// WatchLeader follows the identity of the leader, which is "" while there is none, until the context ends.
func (c *Client) WatchLeader(ctx context.Context, name string) (*Feed[string], error) {
	w := &watcher[string]{client: c, name: name, interval: leaderPollInterval}
	w.look = func(n *node) (string, error) { return c.readLeader(ctx, n) }
	return w.start(ctx, func(a, b string) bool { return a == b })
}

// A crashed leader leaves its identity behind, which counts only while the lock that covered its write is held.
func (c *Client) readLeader(ctx context.Context, n *node) (string, error) {
	file, stat, err := n.read(ctx)
	isOutdated := stat.GetInstance() < file.Generation && file.Generation < stat.GetLockGeneration()
	if err != nil || isOutdated || len(file.Contents) == 0 {
		return "", err
	}
	isHeld, err := c.CheckSequencer(ctx, exclusiveSequencer(n.path, stat.GetLockGeneration()))
	if !isHeld {
		return "", err
	}
	return string(file.Contents), nil
}
