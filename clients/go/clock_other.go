//go:build !linux

package conclave

import "time"

var start = time.Now()

// now reads Go's monotonic clock, which may stand still while the computer is suspended.
func now() time.Duration { return time.Since(start) }
