package conclave

import (
	"context"
	"fmt"
)

// A Guard changes files only while an exclusive lock is held. The cell checks the lock and makes the change in one
// step. The methods are like those of Client, but also fail with ErrLockLost, with ErrInvalid for a shared lock, and
// with ErrUnsupported in a cell of release 0.3.0 or earlier.
type Guard struct {
	client    *Client
	sequencer string
	lock      *Lock // It is nil for a sequencer from elsewhere.
}

// Guard returns a guard for this lock, permit or term.
func (l *Lock) Guard() Guard { return Guard{l.node.session.client, l.Sequencer, l} }

// Guard returns a guard for the lock of a sequencer, which another process may hold.
func (c *Client) Guard(sequencer string) Guard { return Guard{c, sequencer, nil} }

// Write creates or replaces a file, creates missing directories, and returns the new generation.
func (g Guard) Write(ctx context.Context, name string, contents []byte) (uint64, error) {
	if err := g.check(); err != nil {
		return 0, about("write", name, err)
	}
	return g.client.write(ctx, name, contents, g.sequencer)
}

// CompareAndSwap is like Write, but fails with ErrGenerationMismatch unless the file has this generation.
func (g Guard) CompareAndSwap(ctx context.Context, name string, generation uint64, contents []byte) (uint64, error) {
	if err := g.check(); err != nil {
		return 0, about("write", name, err)
	}
	return g.client.compareAndSwap(ctx, name, generation, contents, g.sequencer)
}

// Delete deletes a file or an empty directory.
func (g Guard) Delete(ctx context.Context, name string) error {
	if err := g.check(); err != nil {
		return about("delete", name, err)
	}
	return g.client.deleteUnlocked(ctx, name, g.sequencer)
}

// check must refuse an empty sequencer, which the cell would take for a change without a guard.
func (g Guard) check() error {
	if !mayBeSequencer(g.sequencer) {
		return fmt.Errorf("%w: %.200q is not a sequencer", ErrLockLost, g.sequencer)
	}
	if isShared(g.sequencer) {
		return invalid("a guard needs an exclusive lock, and this one is shared")
	}
	if g.lock != nil && !g.lock.isHeld() {
		return ErrLockLost
	}
	return nil
}
