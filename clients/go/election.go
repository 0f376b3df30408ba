package conclave

import (
	"context"
	"errors"
)

// Elect waits until this client is the leader, runs lead, resigns, and returns the result of lead. The leader holds
// the lock of the file and writes its identity into it, as `conclave elect` does.
//
// The context of lead ends with ctx, and before another candidate can be elected. If the term was lost, Elect ignores
// the result of lead and stands again.
func (c *Client) Elect(ctx context.Context, name, identity string, lead func(ctx context.Context, term *Lock) error,
	options ...LockOption) error {
	if identity == "" || len(identity) > fileBytesMax {
		return about("elect", name, invalid("the identity of a candidate must have 1 to %d bytes", fileBytesMax))
	}
	for request := (lockRequest{waits: true, identity: []byte(identity), parent: ctx}); ; request.isRepeated = true {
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
	err = c.using(ctx, name, modeRead, func(n *node) error {
		// A crashed leader leaves its identity behind, which counts only while the lock that covered its write is held.
		file, stat, err := n.read(ctx)
		if err != nil || stat.GetInstance() < file.Generation && file.Generation < stat.GetLockGeneration() {
			return err
		}
		isHeld, err := c.CheckSequencer(ctx, exclusiveSequencer(n.path, stat.GetLockGeneration()))
		if isHeld {
			identity = string(file.Contents)
		}
		return err
	})
	if errors.Is(err, ErrNotExist) {
		return "", nil
	}
	return identity, about("read", name, err)
}
