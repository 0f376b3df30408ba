package conclave

import "sync/atomic"

// A Feed has the newest value of something that a client follows.
type Feed[T any] struct {
	latest       atomic.Value
	isSame       func(a, b T) bool
	changes      chan T
	began, ended chan struct{}
	err          error
}

func newFeed[T any](isSame func(a, b T) bool) *Feed[T] {
	return &Feed[T]{isSame: isSame, changes: make(chan T, 1), began: make(chan struct{}), ended: make(chan struct{})}
}

// Latest returns the newest value that has arrived, and never blocks. Do not modify it.
func (f *Feed[T]) Latest() T { return f.latest.Load().(T) }

// Changes delivers the current value and then newer ones, but skips those that are already outdated.
// It is closed when the feed ends.
func (f *Feed[T]) Changes() <-chan T { return f.changes }

// Err returns why the feed has ended, or nil while it runs.
func (f *Feed[T]) Err() error {
	if isClosed(f.ended) {
		return f.err
	}
	return nil
}

func (f *Feed[T]) publish(value T) (isNew bool) {
	previous, hasBegun := f.latest.Swap(value).(T)
	if hasBegun && f.isSame(previous, value) {
		return false
	}
	select {
	case <-f.changes:
	default:
	}
	f.changes <- value
	if !hasBegun {
		close(f.began)
	}
	return true
}

func (f *Feed[T]) end(err error) {
	f.err = err
	close(f.ended)
	close(f.changes)
}
