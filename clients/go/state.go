package conclave

import (
	"context"
	"errors"
)

// A State describes the connection of a Client.
type State string

const (
	// Connected means that the client has a master and a lease.
	Connected State = "connected"
	// Reconnecting means that the client looks for a master. The lease still runs, so its locks are safe.
	Reconnecting State = "reconnecting"
	// Jeopardy means that the lease could not be renewed. The locks are given up, but the session may survive.
	Jeopardy State = "jeopardy"
	// Disconnected means that the client has no session.
	Disconnected State = "disconnected"
)

// State returns the state of the connection, and never blocks.
func (c *Client) State() State {
	state, _ := c.state()
	return state
}

// WatchState follows the state of the connection until the context ends or the client is closed.
func (c *Client) WatchState(ctx context.Context) *Feed[State] {
	feed := newFeed(func(a, b State) bool { return a == b })
	state, changed := c.state()
	feed.publish(state)
	go func() {
		var err error
		for err == nil {
			select {
			case <-changed:
			case <-c.closed:
				err = ErrClosed
			case <-ctx.Done():
				err = ctx.Err()
			}
			state, changed = c.state()
			feed.publish(state)
		}
		feed.end(err)
	}()
	return feed
}

// state also returns a channel that is closed when the state may have changed.
func (c *Client) state() (State, <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current.checkClock()
	if errors.Is(c.current.err, ErrSessionExpired) { // A program that waits for Connected may make no other call.
		c.ensureSession()
	}
	switch s := c.current; {
	case s.err != nil || isClosed(c.closed) || !isClosed(s.opened):
		return Disconnected, c.stateChanged
	case !s.isSafe:
		return Jeopardy, c.stateChanged
	case s.link == nil:
		return Reconnecting, c.stateChanged
	}
	return Connected, c.stateChanged
}

// announceState needs the mutex.
func (c *Client) announceState() {
	close(c.stateChanged)
	c.stateChanged = make(chan struct{})
}
