package conclave

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"example.com/conclave/internal/wire"
)

var sequencerPattern = regexp.MustCompile(`(?s)^conclave-lock/1 ([xs]) ([[:xdigit:]]+) (/.*)$`)

func exclusiveSequencer(path string, generation uint64) string {
	return fmt.Sprintf("conclave-lock/1 x %x %s", generation, path)
}

func isShared(sequencer string) bool { return strings.HasPrefix(sequencer, "conclave-lock/1 s ") }

// mayBeSequencer reports whether the text can be sent to the cell, which parses it.
func mayBeSequencer(text string) bool {
	return text != "" && len(text) <= 2*pathBytesMax && utf8.ValidString(text)
}

// CheckSequencer asks the cell whether the sequencer's lock is still held.
func (c *Client) CheckSequencer(ctx context.Context, sequencer string) (bool, error) {
	if sequencer != "" && !mayBeSequencer(sequencer) {
		return false, nil
	}
	for {
		var reply *wire.Reply
		s, err := c.session(ctx)
		if err == nil {
			request := &wire.CheckSequencer{Sequencer: sequencer}
			reply, err = s.ask(ctx, nil, &wire.Call{Body: &wire.Call_CheckSequencer{CheckSequencer: request}}, false)
		}
		if !errors.Is(err, ErrSessionExpired) {
			return reply.GetSequencer().GetValid(), about("check", sequencer, err)
		}
	}
}

// A Verifier checks sequencers at the resource that a lock protects, without a connection to the cell. It rejects a
// holder once it has seen a later one. The zero value is ready, and may be used by many goroutines.
type Verifier struct {
	mu     sync.Mutex
	newest map[string]uint64
}

// Accept reports whether the sender may change what the lock of the path protects, which needs the exclusive lock.
func (v *Verifier) Accept(sequencer, path string) bool { return v.accept(sequencer, path, true) }

// AcceptShared is like Accept, but admits the holders of a shared lock too.
func (v *Verifier) AcceptShared(sequencer, path string) bool { return v.accept(sequencer, path, false) }

func (v *Verifier) accept(sequencer, path string, exclusive bool) bool {
	if strings.HasPrefix(path, "/ls/local/") {
		path = path[len("/ls/local"):]
	}
	parts := sequencerPattern.FindStringSubmatch(sequencer)
	if parts == nil || parts[3] != path || exclusive && parts[1] != "x" {
		return false
	}
	generation, err := strconv.ParseUint(parts[2], 16, 64)
	return err == nil && generation != 0 && v.raise(path, generation)
}

// Newest returns the newest generation of each lock. Save it with the resource, and Restore it after a restart.
func (v *Verifier) Newest() map[string]uint64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	newest := map[string]uint64{}
	for path, generation := range v.newest {
		newest[path] = generation
	}
	return newest
}

// Restore adds a result of Newest.
func (v *Verifier) Restore(newest map[string]uint64) {
	for path, generation := range newest {
		v.raise(path, generation)
	}
}

func (v *Verifier) raise(path string, generation uint64) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if generation < v.newest[path] {
		return false
	}
	if v.newest == nil {
		v.newest = map[string]uint64{}
	}
	v.newest[path] = generation
	return true
}
