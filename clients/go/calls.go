package conclave

import (
	"container/list"
	"fmt"
	"sort"

	"example.com/conclave/internal/wire"
	"google.golang.org/protobuf/proto"
)

const (
	callsMax         = 256
	bytesInFlightMax = 512 << 10 // A KeepAlive waits behind them.
	reopenBytesMax   = 512 << 10
)

type handle struct {
	number   uint64
	onChange func(child string) // Both functions may be nil, and must not block.
	onLoss   func()
	closed   chan struct{}

	issued                          *wire.Handle // The master's description, for Reopen.
	mayBeOpen, isInvalid, isClosing bool
	isExclusive                     bool // It holds the exclusive lock.
	standsBy                        bool // It is a candidate in an election.
	calls                           int
}

func (h *handle) notify(child string) {
	if h.onChange != nil && !h.isClosing {
		h.onChange(child)
	}
}

func (h *handle) lose() {
	if h.onLoss != nil {
		h.onLoss()
	}
}

func (h *handle) invalidate() {
	h.isInvalid = true
	h.lose()
	h.notify("")
}

type call struct {
	handle  *handle
	message *wire.Call
	waits   bool // An Acquire alternates with AwaitLock until the lock is granted.
	done    chan struct{}
	reply   *wire.Reply
	err     error // The call has ended without a reply.

	queued, active  *list.Element
	size, timesSent int
	isAbandoned     bool
}

// calls has the handles and unanswered calls of a session. It does no I/O.
//
// Invariants:
//
//	C1  A call that was sent is repeated under its number until it is answered, even if its caller has left.
//	C2  Close is sent only when the handle's other calls are answered, so nothing can take effect after it.
//	C3  A new master gets nothing but Reopen until it has answered that.
//	C4  A master that would ignore a sequencer never gets a call with one. This is the exception to C1.
type calls struct {
	handles, holders          map[uint64]*handle
	numbered, unsent, reopens map[uint64]*call
	queue                     list.List // These have no number yet.
	active                    list.List // The numbered calls except AwaitLock, in order.
	limit, bytes              int
	lastNumber                uint64
	hasGuards                 bool
}

func newCalls() *calls {
	return &calls{handles: map[uint64]*handle{}, holders: map[uint64]*handle{}, limit: callsMax,
		numbered: map[uint64]*call{}, unsent: map[uint64]*call{}, reopens: map[uint64]*call{}}
}

func (t *calls) submit(h *handle, message *wire.Call, waits bool) *call {
	c := &call{handle: h, message: message, waits: waits, done: make(chan struct{})}
	if h != nil {
		t.handles[h.number] = h
		h.calls++
	}
	c.queued = t.queue.PushBack(c)
	return c
}

// abandon gives up an unanswered call. The caller of an acquisition also closes the handle, which ends the wait.
func (t *calls) abandon(c *call) {
	c.isAbandoned = true
	if c.queued != nil || c.message.GetAwaitLock() != nil {
		t.remove(c)
		t.complete(c)
	}
}

func (t *calls) close(h *handle) {
	h.isClosing = true
	delete(t.holders, h.number)
	t.continueClosing(h)
}

func (t *calls) reconnected(limit uint32, hasGuards bool) {
	t.hasGuards = hasGuards
	if t.limit = callsMax; limit > 0 && limit < callsMax {
		t.limit = int(limit)
	}
	for number := range t.numbered {
		t.repeat(number)
	}
}

func (t *calls) reopen() {
	for _, c := range t.reopens {
		t.remove(c)
	}
	var batch *wire.Reopen
	size := reopenBytesMax
	for _, h := range t.handles {
		if h.issued == nil {
			continue
		}
		if size >= reopenBytesMax {
			batch, size = &wire.Reopen{}, 0
			c := &call{message: &wire.Call{Body: &wire.Call_Reopen{Reopen: batch}}, done: make(chan struct{})}
			t.assignNumber(c)
			t.reopens[c.message.Number] = c
		}
		batch.Handles = append(batch.Handles, h.issued)
		size += proto.Size(h.issued)
	}
}

// due returns the messages that may be sent now.
func (t *calls) due(epoch uint64) []*wire.Call {
	for len(t.reopens) == 0 && t.queue.Len() > 0 && t.active.Len() < t.limit && t.bytes < bytesInFlightMax {
		c := t.queue.Remove(t.queue.Front()).(*call)
		c.queued = nil
		t.assignNumber(c)
	}
	if t.refuseGuarded() {
		return t.due(epoch)
	}
	var messages []*wire.Call
	for number, c := range t.unsent {
		if len(t.reopens) > 0 && t.reopens[number] == nil {
			continue
		}
		delete(t.unsent, number)
		c.timesSent++
		c.message.Epoch, c.message.AnsweredBelow = epoch, number
		if oldest := t.active.Front(); oldest != nil && oldest.Value.(uint64) < number {
			c.message.AnsweredBelow = oldest.Value.(uint64)
		}
		messages = append(messages, c.message)
	}
	sort.Slice(messages, func(i, j int) bool { return messages[i].Number < messages[j].Number })
	return messages
}

// refuseGuarded ends the calls that this master cannot guard, and reports whether there were any.
func (t *calls) refuseGuarded() (found bool) {
	for _, c := range t.unsent {
		if t.hasGuards || c.message.Sequencer == "" {
			continue
		}
		found, c.err = true, errNoGuards
		if c.timesSent > 0 {
			c.err = fmt.Errorf("%w: the call was sent before a failover, and now %v", ErrOutcomeUnknown, errNoGuards)
			c.handle.mayBeOpen = true
		}
		t.remove(c)
		t.complete(c)
	}
	return found
}

func (t *calls) repeat(number uint64) {
	if c := t.numbered[number]; c != nil {
		t.unsent[number] = c
	}
}

func (t *calls) onReply(reply *wire.Reply) {
	c := t.numbered[reply.Number]
	if c == nil {
		return
	}
	t.remove(c)
	h := c.handle
	switch body := c.message.Body.(type) {
	case *wire.Call_Open:
		// The first attempt may have succeeded, although the node was gone at the second.
		h.mayBeOpen = reply.Code == wire.Code_OK || c.timesSent > 1
		h.issued = reply.GetOpened().GetHandle()
	case *wire.Call_Close:
		h.mayBeOpen = false
	case *wire.Call_Acquire:
		if h.isInvalid || reply.Code == wire.Code_LOCK_NOT_HELD { // An eviction or a deletion overtook the reply.
			reply.Code = wire.Code_HANDLE_INVALID
		}
		if reply.Code == wire.Code_OK && !h.isClosing {
			t.holders[h.number], h.isExclusive = h, !body.Acquire.Shared
		}
	case *wire.Call_Reopen:
		codes := reply.GetReopened().GetCodes()
		for i, issued := range body.Reopen.Handles {
			if known := t.handles[issued.Number]; known != nil && (i >= len(codes) || codes[i] != wire.Code_OK) {
				known.invalidate()
			}
		}
	}
	if !c.isAbandoned && c.prepareNextStep(reply.Code) {
		c.queued = t.queue.PushBack(c)
		return
	}
	c.reply = reply
	t.complete(c)
}

func (c *call) prepareNextStep(code wire.Code) bool {
	acquire, await := c.message.GetAcquire(), c.message.GetAwaitLock()
	switch {
	case acquire != nil && c.waits && (code == wire.Code_LOCK_HELD || code == wire.Code_LOCK_DELAYED):
		await = &wire.AwaitLock{Handle: acquire.Handle, Shared: acquire.Shared, StandsBy: c.handle.standsBy}
		c.message.Body = &wire.Call_AwaitLock{AwaitLock: await}
	case await != nil && (code == wire.Code_OK || code == wire.Code_CANCELLED):
		c.message.Body = &wire.Call_Acquire{Acquire: &wire.Acquire{Handle: await.Handle, Shared: await.Shared}}
	default:
		return code == wire.Code_REFUSED_BEFORE // That call was not applied, and a new number gets a definite answer.
	}
	return true
}

func (t *calls) assignNumber(c *call) {
	t.lastNumber++
	c.message.Number = t.lastNumber
	t.numbered[t.lastNumber], t.unsent[t.lastNumber] = c, c
	if c.message.GetAwaitLock() == nil {
		c.active, c.size = t.active.PushBack(t.lastNumber), proto.Size(c.message)
		t.bytes += c.size
	}
}

func (t *calls) remove(c *call) {
	if c.queued != nil {
		t.queue.Remove(c.queued)
	}
	if c.active != nil {
		t.active.Remove(c.active)
		t.bytes -= c.size
	}
	c.queued, c.active = nil, nil
	delete(t.numbered, c.message.Number)
	delete(t.unsent, c.message.Number)
	delete(t.reopens, c.message.Number)
}

func (t *calls) complete(c *call) {
	if c.handle != nil {
		c.handle.calls--
		t.continueClosing(c.handle)
	}
	close(c.done)
}

func (t *calls) continueClosing(h *handle) {
	switch {
	case !h.isClosing || h.calls > 0:
	case h.mayBeOpen:
		t.submit(h, &wire.Call{Body: &wire.Call_Close{Close: &wire.Close{Handle: h.number}}}, false)
	default:
		t.forget(h)
	}
}

func (t *calls) forget(h *handle) {
	delete(t.handles, h.number)
	if !isClosed(h.closed) {
		close(h.closed)
	}
}
