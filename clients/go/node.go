package conclave

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"example.com/conclave/internal/wire"
)

const (
	pathBytesMax = 64 << 10
	fileBytesMax = 256 << 10
	modeRead     = uint32(wire.Mode_MODE_READ)
	modeWrite    = uint32(wire.Mode_MODE_WRITE)
)

type opening struct {
	mode, lockDelayMs              uint32
	creation                       wire.Open_Creation
	directory, ephemeral, standsBy bool
	sequencer                      string
	contents                       []byte
	onChange                       func(child string)
	onLoss                         func()
}

var newDirectory = opening{mode: modeWrite, creation: wire.Open_IF_MISSING, directory: true}

// A node is an open file or directory.
type node struct {
	session    *session
	handle     *handle
	path       string
	stat       *wire.Stat
	wasCreated bool
}

// pathIn checks a name, and removes the prefix /ls/CELL.
func pathIn(cell, name string) (string, error) {
	if len(name) > pathBytesMax || !utf8.ValidString(name) {
		return "", invalid("a path must be UTF-8, and at most %d bytes long", pathBytesMax)
	}
	if !strings.HasPrefix(name, "/") || strings.Contains(name, "//") || name != "/" && strings.HasSuffix(name, "/") {
		return "", invalid("a path must begin with /, and have no empty component")
	}
	if !strings.HasPrefix(name, "/ls/") {
		return name, nil
	}
	named, path, _ := strings.Cut(name[len("/ls/"):], "/")
	if named != "local" && named != cell {
		return "", invalid("this cell is %s", cell)
	}
	return "/" + path, nil
}

func split(name string) (parent, child string) {
	slash := strings.LastIndexByte(name, '/')
	if slash <= 0 {
		return "/", name[slash+1:]
	}
	return name[:slash], name[slash+1:]
}

// ownCopy copies contents, because a call may be sent again after its caller has returned.
func ownCopy(contents []byte) ([]byte, error) {
	if len(contents) > fileBytesMax {
		return nil, fmt.Errorf("%w: %d bytes exceed the limit of %d", ErrTooLarge, len(contents), fileBytesMax)
	}
	return append([]byte(nil), contents...), nil
}

func (c *Client) open(ctx context.Context, name string, how opening) (*node, error) {
	s, err := c.session(ctx)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	path, err := pathIn(s.cell, name)
	c.mu.Unlock()
	if err != nil {
		return nil, err
	}
	h := &handle{number: s.lastHandle.Add(1), onChange: how.onChange, onLoss: how.onLoss,
		standsBy: how.standsBy, closed: make(chan struct{})}
	request := &wire.Open{Handle: h.number, Path: path, Mode: how.mode, LockDelayMs: how.lockDelayMs,
		Creation: how.creation, Directory: how.directory, Ephemeral: how.ephemeral, Contents: how.contents}
	if how.onChange != nil && how.directory {
		request.Events = uint32(wire.EventBits_EVENT_CHILD_CHANGED)
	} else if how.onChange != nil {
		request.Events = uint32(wire.EventBits_EVENT_CONTENT_CHANGED)
	}
	reply, err := s.ask(ctx, h, &wire.Call{Body: &wire.Call_Open{Open: request}, Sequencer: how.sequencer}, false)
	if err != nil {
		s.close(h, nil)
		return nil, err
	}
	opened := reply.GetOpened()
	return &node{session: s, handle: h, path: path, stat: opened.GetStat(), wasCreated: opened.GetCreated()}, nil
}

// openWithParents works upwards from the node, so that it needs no permissions on the directories that exist.
func (c *Client) openWithParents(ctx context.Context, name string, how opening) (*node, error) {
	for {
		n, err := c.open(ctx, name, how)
		parent, _ := split(name)
		if !errors.Is(err, ErrNotExist) || parent == "/" {
			return n, err
		}
		directory := newDirectory
		directory.sequencer = how.sequencer
		if n, err = c.openWithParents(ctx, parent, directory); err == nil {
			n.close()
		} else if !errors.Is(err, errGone) {
			return nil, err
		}
	}
}

// using starts again if the node is replaced or the session expires, unless a change may have been applied.
func (c *Client) using(ctx context.Context, name string, mode uint32, use func(*node) error) error {
	for {
		n, err := c.open(ctx, name, opening{mode: mode})
		if err == nil {
			err = use(n)
			n.close()
		}
		if !errors.Is(err, errGone) && (mode != modeRead && n != nil || !errors.Is(err, ErrSessionExpired)) {
			return err
		}
	}
}

func (n *node) ask(ctx context.Context, message *wire.Call) (*wire.Reply, error) {
	return n.session.ask(ctx, n.handle, message, false)
}

func (n *node) read(ctx context.Context) (File, *wire.Stat, error) {
	request := &wire.GetContents{Handle: n.handle.number}
	reply, err := n.ask(ctx, &wire.Call{Body: &wire.Call_GetContents{GetContents: request}})
	stat := reply.GetContents().GetStat()
	return File{Contents: reply.GetContents().GetContents(), Generation: stat.GetContentGeneration()}, stat, err
}

func (n *node) writing(contents []byte, generation uint64) *wire.Call {
	request := &wire.SetContents{Handle: n.handle.number, Contents: contents, Generation: generation}
	return &wire.Call{Body: &wire.Call_SetContents{SetContents: request}}
}

func (n *node) deleting() *wire.Call {
	return &wire.Call{Body: &wire.Call_Delete{Delete: &wire.Delete{Handle: n.handle.number}}}
}

func guarded(call *wire.Call, sequencer string) *wire.Call {
	call.Sequencer = sequencer
	return call
}

func (n *node) list(ctx context.Context) ([]*wire.Directory_Entry, error) {
	request := &wire.ReadDirectory{Handle: n.handle.number}
	reply, err := n.ask(ctx, &wire.Call{Body: &wire.Call_ReadDirectory{ReadDirectory: request}})
	return reply.GetDirectory().GetEntries(), err
}

// isStale reports whether the node was deleted or its session has ended. Both cause a last call of onChange.
func (n *node) isStale() bool {
	n.session.mu.Lock()
	defer n.session.mu.Unlock()
	return n.handle.isInvalid || n.session.err != nil
}

func (n *node) close() { n.session.close(n.handle, nil) }
