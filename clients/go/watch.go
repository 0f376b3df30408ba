package conclave

import (
	"bytes"
	"context"
	"errors"
	"time"
)

const pollInterval = time.Second // A missing or ephemeral file is polled if its directory cannot be read.

// A Watch follows a file through failovers, expired sessions, deletion and creation.
type Watch = Feed[File]

// Watch waits for the current version of a file, which need not exist, and follows it until the context ends.
func (c *Client) Watch(ctx context.Context, name string) (*Watch, error) {
	w := &watcher[File]{client: c, name: name}
	w.look = func(n *node) (File, error) {
		file, _, err := n.read(ctx)
		return file, err
	}
	return w.start(ctx, func(a, b File) bool {
		return a.Generation == b.Generation && bytes.Equal(a.Contents, b.Contents)
	})
}

// A watcher looks at a node after each of its events, and publishes the result. A missing node has the zero value.
type watcher[T any] struct {
	client    *Client
	name      string
	directory bool
	interval  time.Duration // If it is set, the watcher also looks this often without an event.
	look      func(*node) (T, error)

	feed    *Feed[T]
	changed chan struct{}
	pause   time.Duration
}

// start returns when the first value has arrived.
func (w *watcher[T]) start(ctx context.Context, isSame func(a, b T) bool) (*Feed[T], error) {
	w.feed, w.changed = newFeed(isSame), make(chan struct{}, 1)
	go w.follow(ctx)
	select {
	case <-w.feed.began:
		return w.feed, nil
	case <-w.feed.ended:
		return nil, w.feed.err
	}
}

func (w *watcher[T]) follow(ctx context.Context) {
	var err error
	for err == nil {
		if err = w.followInstance(ctx); errors.Is(err, ErrNotExist) {
			var missing T
			w.publish(missing)
			if err = w.awaitCreation(ctx, w.name); errors.Is(err, ErrPermission) {
				err = w.client.sleep(ctx, pollInterval)
			}
		}
		if errors.Is(err, errGone) || errors.Is(err, ErrSessionExpired) {
			err = nil
		} else if err != nil && isClosed(w.feed.began) {
			err = w.client.backOff(ctx, w.name, err, &w.pause)
		}
	}
	err = about("watch", w.name, err)
	if isClosed(w.feed.began) && errors.Is(err, context.DeadlineExceeded) {
		w.client.config.Logger.Print(err) // A program that only calls Latest would not notice.
	}
	w.feed.end(err)
}

func (w *watcher[T]) followInstance(ctx context.Context) error {
	how := opening{mode: modeRead, directory: w.directory, onChange: func(string) { poke(w.changed) }}
	n, err := w.client.open(ctx, w.name, how)
	if err != nil {
		return err
	}
	if n.stat.GetEphemeral() && !w.directory {
		n.close()
		return w.followEphemeral(ctx)
	}
	defer n.close()
	for {
		value, err := w.look(n)
		if err != nil {
			return err
		}
		w.publish(value)
		w.awaitChange(ctx, w.interval)
	}
}

// followEphemeral uses the events of the directory, because an open handle would keep the file from being deleted.
func (w *watcher[T]) followEphemeral(ctx context.Context) error {
	interval := w.interval
	directory, err := w.openParent(ctx, w.name)
	if err == nil {
		defer directory.close()
	} else if !errors.Is(err, ErrPermission) {
		return err
	} else if interval == 0 {
		interval = pollInterval
	}
	for {
		n, err := w.client.open(ctx, w.name, opening{mode: modeRead})
		if err != nil {
			return err
		}
		value, err := w.look(n)
		n.close()
		if err != nil {
			return err
		}
		if directory != nil && directory.isStale() {
			return nil
		}
		w.publish(value)
		w.awaitChange(ctx, interval)
	}
}

// openParent asks for the events of the directory that concern this name.
func (w *watcher[T]) openParent(ctx context.Context, name string) (*node, error) {
	parent, wanted := split(name)
	return w.client.open(ctx, parent, opening{mode: modeRead, directory: true, onChange: func(child string) {
		if child == "" || child == wanted {
			poke(w.changed)
		}
	}})
}

// awaitCreation waits for an event of the nearest directory that exists.
func (w *watcher[T]) awaitCreation(ctx context.Context, name string) error {
	directory, err := w.openParent(ctx, name)
	if parent, _ := split(name); errors.Is(err, ErrNotExist) && parent != "/" {
		return w.awaitCreation(ctx, parent)
	} else if err != nil {
		return err
	}
	defer directory.close()
	createdMeanwhile, err := w.client.open(ctx, name, opening{mode: modeRead})
	if err == nil {
		createdMeanwhile.close()
	} else if errors.Is(err, ErrNotExist) {
		w.awaitChange(ctx, 0)
		return nil
	}
	return err
}

// awaitChange has no time limit if the limit is 0.
func (w *watcher[T]) awaitChange(ctx context.Context, limit time.Duration) {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	select {
	case <-w.changed:
	case <-ctx.Done():
	}
}

func (w *watcher[T]) publish(value T) {
	if w.feed.publish(value) {
		w.pause = 0
	}
}
