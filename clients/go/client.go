// Package conclave is a client of the lock service of a Conclave cell: locks with fencing tokens, leader election,
// semaphores, service discovery, and small files that can be watched. docs/develop/go.md is its manual.
package conclave

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const defaultDialTimeout = 10 * time.Second

// A Client may be used by many goroutines. It opens a new session when the previous one has expired.
type Client struct {
	config   Config
	closed   chan struct{}
	password atomic.Value

	mu           sync.Mutex // It also guards the sessions, with their calls and handles.
	locator      *locator
	current      *session
	stateChanged chan struct{}

	registrations sync.Map // The keys are the open ones.
}

// Dial opens a session. The context limits only this call, which takes at most 10 seconds if it has no deadline.
func Dial(ctx context.Context, config Config) (*Client, error) {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultDialTimeout)
		defer cancel()
	}
	isFromEnvironment, hasOwnTLS := config.Servers == "", config.TLS != nil
	if err := config.complete(ctx); err != nil {
		return nil, err
	}
	servers, err := parseServers(config.Servers)
	if err != nil {
		return nil, err
	}
	c := &Client{config: config, closed: make(chan struct{}), locator: newLocator(servers),
		stateChanged: make(chan struct{})}
	c.locator.mayHaveZooKeeperPorts = isFromEnvironment
	c.password.Store(config.Password)
	if _, err := c.session(ctx); err != nil {
		go c.Close()
		if config.TLS != nil && !hasOwnTLS && !errors.Is(err, ErrRefused) {
			err = fmt.Errorf("%w (TLS is on because CONCLAVE_TLS_CA is set; set Config.NoTLS if the lock service "+
				"does not use TLS)", err)
		}
		return nil, fmt.Errorf("conclave: could not open a session at %s: %w", config.Servers, err)
	}
	if lease := c.lease(); config.TTL != 0 && lease != 0 && lease != config.TTL.Truncate(time.Millisecond) {
		config.Logger.Printf("conclave: the master runs an older release that ignores the TTL; the lease is %v", lease)
	}
	return c, nil
}

// Close deletes this client's registrations, cancels the contexts of its locks, gives their holders a tenth of the
// lease and the lock-delay to unlock, and ends the session. If the cell does not confirm that, Close returns an error,
// and the session expires.
func (c *Client) Close() error {
	c.unregisterAll()
	c.mu.Lock()
	s, wasClosed := c.current, isClosed(c.closed)
	if !wasClosed {
		close(c.closed)
	}
	c.mu.Unlock()
	if wasClosed {
		<-s.life.Done()
		return nil
	}
	return s.end()
}

// session returns the current session once it has had a lease.
func (c *Client) session(ctx context.Context) (*session, error) {
	c.mu.Lock()
	c.ensureSession()
	s := c.current
	c.mu.Unlock()
	if isClosed(c.closed) {
		return nil, ErrClosed
	}
	select {
	case <-s.opened:
		return s, nil
	case <-s.over:
	case <-ctx.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return nil, s.whyUnanswered(ctx)
}

func (c *Client) lease() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current.lease
}

// ensureSession needs the mutex.
func (c *Client) ensureSession() {
	if !isClosed(c.closed) && (c.current == nil || c.current.err != nil) {
		c.current = startSession(c)
	}
}

// sleep returns early, with an error, if the context ends or the client is closed.
func (c *Client) sleep(ctx context.Context, duration time.Duration) error {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-c.closed:
		return ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
}

// backOff pauses after the refusal of a request that the cell has accepted before, for example because of a limit.
// It returns nil if the request should be repeated.
func (c *Client) backOff(ctx context.Context, name string, err error, pause *time.Duration) error {
	if ctx.Err() != nil || isClosed(c.closed) {
		return err
	}
	*pause = clamp(*pause*2, time.Second, 30*time.Second)
	c.config.Logger.Printf("conclave: %q: %v; retrying in %v", name, err, *pause)
	return c.sleep(ctx, *pause)
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

// poke wakes the reader of a channel with room for one element.
func poke(channel chan<- struct{}) {
	select {
	case channel <- struct{}{}:
	default:
	}
}

// within reports whether the channel became ready in time.
func within(limit time.Duration, channel <-chan struct{}) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-channel:
		return true
	case <-timer.C:
		return false
	}
}
