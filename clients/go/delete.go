package conclave

import (
	"context"
	"errors"
	"time"

	"example.com/conclave/internal/wire"
)

const deletionPauseMin, deletionPauseMax = 10 * time.Millisecond, 320 * time.Millisecond

// Delete deletes a file or an empty directory. That would also delete its lock, so Delete fails with ErrLockHeld unless
// the lock is free, or this client holds it exclusively.
func (c *Client) Delete(ctx context.Context, name string) error {
	return c.deleteUnlocked(ctx, name, "")
}

// ForceDelete is like Delete, but ignores the lock. Another client can then get the lock before its holder has stopped.
func (c *Client) ForceDelete(ctx context.Context, name string) error {
	return about("delete", name, c.using(ctx, name, modeWrite, func(n *node) error {
		_, err := n.ask(ctx, n.deleting())
		return err
	}))
}

// deleteUnlocked deletes through a handle that holds the lock, so nobody can acquire it in between.
func (c *Client) deleteUnlocked(ctx context.Context, name, sequencer string) error {
	return about("delete", name, c.using(ctx, name, modeWrite, func(n *node) error {
		holder := n
		if sequencer != exclusiveSequencer(n.path, n.stat.GetLockGeneration()) {
			reply, err := n.lockForDeletion(ctx)
			if errors.Is(err, ErrLockHeld) {
				holder = n.ownHolder()
			}
			// Other refusals, for example by a cell whose memory is full, must not prevent the deletion.
			if holder == nil || reply == nil || errors.Is(err, errGone) {
				return err
			}
		}
		reply, err := holder.ask(ctx, guarded(holder.deleting(), sequencer))
		if err != nil && reply != nil { // The node stays, and its lock should be free when the caller continues.
			n.close()
			select {
			case <-n.handle.closed:
			case <-ctx.Done():
			}
		}
		return err
	}))
}

// lockForDeletion tries for a moment, because the holder may be another deletion. Waiting in line would hold up new
// readers.
func (n *node) lockForDeletion(ctx context.Context) (*wire.Reply, error) {
	deadline, hasDeadline := ctx.Deadline()
	for pause := deletionPauseMin; ; pause *= 2 {
		acquire := &wire.Call_Acquire{Acquire: &wire.Acquire{Handle: n.handle.number}}
		reply, err := n.ask(ctx, &wire.Call{Body: acquire})
		if reply.GetCode() != wire.Code_LOCK_HELD || pause > deletionPauseMax || n.ownHolder() != nil ||
			hasDeadline && time.Until(deadline) < 2*pause || n.session.client.sleep(ctx, pause) != nil {
			return reply, err
		}
	}
}

// ownHolder returns the node through which this session holds the exclusive lock, or nil.
func (n *node) ownHolder() *node {
	n.session.mu.Lock()
	defer n.session.mu.Unlock()
	for _, h := range n.session.calls.holders {
		if h.isExclusive && !h.isInvalid && h.issued.GetPath() == n.path {
			return &node{session: n.session, handle: h, path: n.path}
		}
	}
	return nil
}
