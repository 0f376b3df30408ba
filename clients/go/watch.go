package conclave

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"time"
)

const pollInterval = time.Second // A missing file is polled if its directory cannot be read.

// A Watch follows a file through failovers, expired sessions, deletion and creation.
type Watch struct {
	client       *Client
	name         string
	latest       atomic.Pointer[File]
	changes      chan File
	changed      chan struct{}
	began, ended chan struct{}
	err          error
	pause        time.Duration
}

// Watch waits for the current version of a file, which need not exist, and follows it until the context ends.
func (c *Client) Watch(ctx context.Context, name string) (*Watch, error) {
	w := &Watch{client: c, name: name, changes: make(chan File, 1), changed: make(chan struct{}, 1),
		began: make(chan struct{}), ended: make(chan struct{})}
	go w.follow(ctx)
	select {
	case <-w.began:
		return w, nil
	case <-w.ended:
		return nil, w.err
	}
}

// Latest returns the newest version that has arrived, and never blocks. Do not modify its contents.
func (w *Watch) Latest() File { return *w.latest.Load() }

// Changes delivers the current version and then newer ones, but skips those that are already outdated.
// It is closed when the watch ends.
func (w *Watch) Changes() <-chan File { return w.changes }

// Err returns why the watch has ended, or nil while it runs.
func (w *Watch) Err() error {
	if isClosed(w.ended) {
		return w.err
	}
	return nil
}

func (w *Watch) follow(ctx context.Context) {
	var err error
	for err == nil {
		if err = w.followInstance(ctx); errors.Is(err, ErrNotExist) {
			w.publish(File{})
			if err = w.awaitCreation(ctx, w.name); errors.Is(err, ErrPermission) {
				err = w.client.sleep(ctx, pollInterval)
			}
		}
		if errors.Is(err, errGone) || errors.Is(err, ErrSessionExpired) {
			err = nil
		} else if err != nil && isClosed(w.began) {
			err = w.client.backOff(ctx, w.name, err, &w.pause)
		}
	}
	w.err = about("watch", w.name, err)
	if isClosed(w.began) && errors.Is(err, context.DeadlineExceeded) {
		w.client.config.Logger.Print(w.err) // A program that only calls Latest would not notice.
	}
	close(w.ended)
	close(w.changes)
}

func (w *Watch) followInstance(ctx context.Context) error {
	n, err := w.client.open(ctx, w.name, opening{mode: modeRead, onChange: func(string) { poke(w.changed) }})
	if err != nil {
		return err
	}
	defer n.close()
	for {
		file, _, err := n.read(ctx)
		if err != nil {
			return err
		}
		w.publish(file)
		w.awaitChange(ctx)
	}
}

// awaitCreation waits for an event of the nearest directory that exists.
func (w *Watch) awaitCreation(ctx context.Context, name string) error {
	parent, wanted := split(name)
	directory, err := w.client.open(ctx, parent, opening{mode: modeRead, directory: true, onChange: func(child string) {
		if child == "" || child == wanted {
			poke(w.changed)
		}
	}})
	if errors.Is(err, ErrNotExist) && parent != "/" {
		return w.awaitCreation(ctx, parent)
	} else if err != nil {
		return err
	}
	defer directory.close()
	createdMeanwhile, err := w.client.open(ctx, name, opening{mode: modeRead})
	if err == nil {
		createdMeanwhile.close()
	} else if errors.Is(err, ErrNotExist) {
		w.awaitChange(ctx)
		return nil
	}
	return err
}

func (w *Watch) awaitChange(ctx context.Context) {
	select {
	case <-w.changed:
	case <-ctx.Done():
	}
}

func (w *Watch) publish(file File) {
	previous := w.latest.Swap(&file)
	if previous != nil && previous.Generation == file.Generation && bytes.Equal(previous.Contents, file.Contents) {
		return
	}
	w.pause = 0
	select {
	case <-w.changes:
	default:
	}
	w.changes <- file
	if previous == nil {
		close(w.began)
	}
}
