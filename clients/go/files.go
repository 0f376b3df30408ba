package conclave

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"example.com/conclave/internal/wire"
)

// A File is one version of a file. Its generation increases with every write, and is 0 if the file does not exist.
type File struct {
	Contents   []byte
	Generation uint64
}

// Read returns the current version of a file.
func (c *Client) Read(ctx context.Context, name string) (file File, err error) {
	err = c.using(ctx, name, modeRead, func(n *node) (err error) {
		file, _, err = n.read(ctx)
		return err
	})
	return file, about("read", name, err)
}

// Write creates or replaces a file, creates missing directories, and returns the new generation.
func (c *Client) Write(ctx context.Context, name string, contents []byte) (uint64, error) {
	return c.write(ctx, name, contents, "")
}

func (c *Client) write(ctx context.Context, name string, contents []byte, sequencer string) (uint64, error) {
	for {
		generation, err := c.replace(ctx, name, 0, contents, sequencer)
		if errors.Is(err, ErrNotExist) {
			generation, err = c.create(ctx, name, contents, sequencer)
		}
		if !errors.Is(err, fs.ErrExist) {
			return generation, about("write", name, err)
		}
	}
}

// CompareAndSwap is like Write, but fails with ErrGenerationMismatch unless the file has this generation.
// Generation 0 means that the file must not exist.
func (c *Client) CompareAndSwap(ctx context.Context, name string, generation uint64, contents []byte) (uint64, error) {
	return c.compareAndSwap(ctx, name, generation, contents, "")
}

func (c *Client) compareAndSwap(ctx context.Context, name string, generation uint64, contents []byte,
	sequencer string) (uint64, error) {
	var err error
	if generation == 0 {
		generation, err = c.create(ctx, name, contents, sequencer)
	} else {
		generation, err = c.replace(ctx, name, generation, contents, sequencer)
	}
	if errors.Is(err, fs.ErrExist) || errors.Is(err, ErrNotExist) {
		err = fmt.Errorf("%w: %v", ErrGenerationMismatch, err)
	}
	return generation, about("write", name, err)
}

func (c *Client) replace(ctx context.Context, name string, expected uint64, contents []byte,
	sequencer string) (uint64, error) {
	contents, err := ownCopy(contents)
	if err != nil {
		return 0, err
	}
	var reply *wire.Reply
	err = c.using(ctx, name, modeWrite, func(n *node) (err error) {
		reply, err = n.ask(ctx, guarded(n.writing(contents, expected), sequencer))
		return err
	})
	return reply.GetStat().GetContentGeneration(), err
}

func (c *Client) create(ctx context.Context, name string, contents []byte, sequencer string) (uint64, error) {
	contents, err := ownCopy(contents)
	if err != nil {
		return 0, err
	}
	how := opening{mode: modeWrite, creation: wire.Open_MUST, contents: contents, sequencer: sequencer}
	n, err := c.openWithParents(ctx, name, how)
	if errors.Is(err, errGone) { // The file was created, and has already been deleted.
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	n.close()
	return n.stat.GetInstance(), nil // This is the generation of the first contents.
}

// Mkdir creates a directory and its parents, unless they exist.
func (c *Client) Mkdir(ctx context.Context, name string) error {
	n, err := c.openWithParents(ctx, name, newDirectory)
	for errors.Is(err, ErrSessionExpired) || errors.Is(err, errGone) {
		n, err = c.openWithParents(ctx, name, newDirectory)
	}
	if err != nil {
		return about("mkdir", name, err)
	}
	n.close()
	if !n.stat.GetDirectory() {
		_, err = c.Children(ctx, name) // This fails for a file, but not for a node that ZooKeeper's API created.
	}
	return about("mkdir", name, errors.Unwrap(err))
}

// Children returns the sorted names in a directory.
func (c *Client) Children(ctx context.Context, name string) (names []string, err error) {
	err = c.using(ctx, name, modeRead, func(n *node) error {
		entries, err := n.list(ctx)
		for _, entry := range entries {
			names = append(names, entry.Name)
		}
		return err
	})
	return names, about("list", name, err)
}
