package conclave

import (
	"errors"
	"fmt"
	"io/fs"

	"example.com/conclave/internal/wire"
)

// Test for these errors with errors.Is. A call that fails with one of them was not applied.
var (
	ErrNotExist           = fs.ErrNotExist
	ErrPermission         = fs.ErrPermission
	ErrInvalid            = fs.ErrInvalid
	ErrGenerationMismatch = errors.New("the file has another generation")
	ErrNotEmpty           = errors.New("the directory is not empty")
	ErrNotFile            = errors.New("not a file")
	ErrNotDirectory       = errors.New("not a directory")
	ErrTooLarge           = errors.New("too large")
	ErrLockHeld           = errors.New("the lock is already held")
	ErrRefused            = errors.New("the cell refused the session")
	ErrUnsupported        = errors.New("the cell lacks a feature")
)

// A change that fails with one of these errors, or with the error of its context, may have been applied.
var (
	ErrSessionExpired = errors.New("the session has expired")
	ErrClosed         = errors.New("the client was closed")
	ErrOutcomeUnknown = errors.New("the outcome is unknown")
)

// ErrLockLost means that another client may have held the lock before Unlock was called. From a Guard, it means
// that the change was not applied.
var ErrLockLost = errors.New("the lock was lost")

var errGone = errors.New("the node was deleted during the call")

var errNoGuards = fmt.Errorf("%w: guarded writes need a master of a later release than 0.3.0", ErrUnsupported)

var errorsByCode = map[wire.Code]error{
	wire.Code_NO_NODE:             ErrNotExist,
	wire.Code_NODE_EXISTS:         fs.ErrExist,
	wire.Code_NOT_EMPTY:           ErrNotEmpty,
	wire.Code_PERMISSION_DENIED:   ErrPermission,
	wire.Code_HANDLE_INVALID:      errGone,
	wire.Code_GENERATION_MISMATCH: ErrGenerationMismatch,
	wire.Code_NOT_A_FILE:          ErrNotFile,
	wire.Code_NOT_A_DIRECTORY:     ErrNotDirectory,
	wire.Code_LOCK_HELD:           ErrLockHeld,
	wire.Code_LOCK_DELAYED:        ErrLockHeld,
	wire.Code_LOCK_NOT_HELD:       ErrLockLost,
	wire.Code_TOO_LARGE:           ErrTooLarge,
	wire.Code_BAD_ARGUMENT:        ErrInvalid,
}

func errorOf(reply *wire.Reply) error {
	if reply.Code == wire.Code_OK {
		return nil
	}
	err := errorsByCode[reply.Code]
	if err == nil {
		err = fmt.Errorf("the cell answered %v", reply.Code)
	}
	if reply.Message != "" {
		return fmt.Errorf("%w: %s", err, reply.Message)
	}
	return err
}

func invalid(format string, arguments ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, arguments...))
}

// about adds the operation and the path to an error.
func about(operation, name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("conclave: %s %.200q: %w", operation, name, err)
}
