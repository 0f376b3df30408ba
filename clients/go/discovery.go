package conclave

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"reflect"
	"sync"
	"time"

	"example.com/conclave/internal/wire"
)

// A Registration keeps an ephemeral file in existence.
type Registration struct {
	client   *Client
	name     string
	contents []byte
	changed  chan struct{}
	stop     context.CancelFunc
	stopped  chan struct{}

	node       *node  // It is nil while the file has to be created again.
	generation uint64 // of the contents that this registration wrote

	close  sync.Once
	closed error
}

// Register creates an ephemeral file and its directories. The cell deletes the file if this process fails, and the
// client creates it again after an expired session or a deletion. The context limits only this call.
//
// An ephemeral file of the same name is taken over, so a restarted process need not wait until its former session has
// expired. If another client writes different contents, this registration waits until the file is gone, and then
// creates it again. If a permanent node has the name, Register fails with fs.ErrExist.
func (c *Client) Register(ctx context.Context, name string, contents []byte) (*Registration, error) {
	contents, err := ownCopy(contents)
	r := &Registration{client: c, name: name, contents: contents, changed: make(chan struct{}, 1),
		stopped: make(chan struct{})}
	if err == nil {
		err = r.create(ctx, true)
	}
	if err != nil {
		return nil, about("register", name, err)
	}
	ctx, r.stop = context.WithCancel(context.Background())
	c.registrations.Store(r, nil)
	go r.keep(ctx)
	return r, nil
}

func (r *Registration) create(ctx context.Context, takesOver bool) error {
	for {
		n, err := r.client.openWithParents(ctx, r.name, opening{mode: modeRead | modeWrite, ephemeral: true,
			creation: wire.Open_IF_MISSING, contents: r.contents, onChange: func(string) { poke(r.changed) }})
		if err == nil {
			if err = r.claim(ctx, n, takesOver); err != nil {
				n.close()
			}
		}
		if !errors.Is(err, errGone) && !errors.Is(err, ErrSessionExpired) {
			return err
		}
	}
}

func (r *Registration) claim(ctx context.Context, n *node, takesOver bool) error {
	if !n.stat.GetEphemeral() || n.stat.GetDirectory() {
		return fmt.Errorf("%w, and is not an ephemeral file", fs.ErrExist)
	}
	if n.wasCreated {
		r.generation = n.stat.GetContentGeneration()
	} else if takesOver {
		reply, err := n.ask(ctx, n.writing(r.contents, 0))
		if err != nil {
			return err
		}
		r.generation = reply.GetStat().GetContentGeneration()
	}
	r.node = n
	return nil
}

func (r *Registration) keep(ctx context.Context) {
	defer close(r.stopped)
	var pause time.Duration
	for {
		var err error
		if r.node == nil {
			err = r.create(ctx, false)
		}
		if err == nil {
			err = r.hold(ctx)
		}
		if ctx.Err() != nil {
			return
		}
		isGone := errors.Is(err, errGone) || errors.Is(err, ErrSessionExpired)
		if r.node != nil && (err == nil || isGone) {
			r.node.close() // The handle would keep a successor's file after the successor has failed.
			r.node, pause = nil, 0
		}
		if err == nil {
			err = r.outwaitSuccessor(ctx)
		}
		if err != nil && !isGone && r.client.backOff(ctx, r.name, err, &pause) != nil {
			return
		}
	}
}

// hold returns nil when the file has a successor's contents. The read fails when the file or the session is gone.
func (r *Registration) hold(ctx context.Context) error {
	for {
		file, _, err := r.node.read(ctx)
		if err != nil || !bytes.Equal(file.Contents, r.contents) {
			return err
		}
		select {
		case <-r.changed:
		case <-ctx.Done():
		}
	}
}

func (r *Registration) outwaitSuccessor(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watch, err := r.client.Watch(ctx, r.name)
	if err != nil {
		return err
	}
	for file := range watch.Changes() {
		if file.Generation == 0 {
			return nil
		}
	}
	return watch.Err()
}

// Close deletes the file, unless a later instance has taken it over. After five seconds without an answer, Close
// returns an error, and the cell deletes the file later. Further calls return the same result.
func (r *Registration) Close() error {
	r.close.Do(func() {
		defer r.client.registrations.Delete(r)
		r.stop()
		if <-r.stopped; r.node == nil {
			return
		}
		defer r.node.close()
		ctx, cancel := context.WithTimeout(context.Background(), releaseTimeout)
		defer cancel()
		// Closing the handle is not enough, because a new master or a former session would keep the file for a while.
		file, _, err := r.node.read(ctx)
		if err == nil && file.Generation == r.generation {
			_, err = r.node.ask(ctx, r.node.deleting())
		}
		if errors.Is(err, context.DeadlineExceeded) { // After any other failure, the file goes with its handle.
			r.closed = about("unregister", r.name, err)
		}
	})
	return r.closed
}

// unregisterAll gives up after endTimeout. The remaining files then go with the session.
func (c *Client) unregisterAll() {
	var closing sync.WaitGroup
	c.registrations.Range(func(r, _ any) bool {
		closing.Add(1)
		go func() {
			defer closing.Done()
			r.(*Registration).Close()
		}()
		return true
	})
	closed := make(chan struct{})
	go func() {
		closing.Wait()
		close(closed)
	}()
	within(endTimeout, closed)
}

// WatchDirectory follows the names and contents of the files in a directory until the context ends. A missing
// directory has no files. Subdirectories, and files that this client may not read, are left out.
func (c *Client) WatchDirectory(ctx context.Context, name string) (*Feed[map[string]string], error) {
	type member struct {
		generation uint64
		contents   string
	}
	var known map[string]member
	w := &watcher[map[string]string]{client: c, name: name, directory: true}
	w.look = func(n *node) (map[string]string, error) {
		entries, err := n.list(ctx)
		if err != nil {
			return nil, err
		}
		current, members := map[string]member{}, map[string]string{}
		for _, entry := range entries {
			m, isKnown := known[entry.Name]
			if entry.Stat.GetDirectory() {
				continue
			} else if !isKnown || m.generation != entry.Stat.GetContentGeneration() {
				file, err := c.Read(ctx, path.Join(name, entry.Name))
				if errors.Is(err, ErrNotExist) || errors.Is(err, ErrNotFile) || errors.Is(err, ErrPermission) {
					continue
				} else if err != nil {
					return nil, err
				}
				m = member{file.Generation, string(file.Contents)}
			}
			current[entry.Name], members[entry.Name] = m, m.contents
		}
		known = current
		return members, nil
	}
	return w.start(ctx, func(a, b map[string]string) bool { return len(a)+len(b) == 0 || reflect.DeepEqual(a, b) })
}
