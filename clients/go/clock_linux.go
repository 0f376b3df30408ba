package conclave

import (
	"syscall"
	"time"
	"unsafe"
)

// now reads a clock that continues while the computer is suspended, which Go's monotonic clock does not.
func now() time.Duration {
	const clockBoottime = 7
	var spec syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&spec)), 0)
	if errno != 0 {
		panic("conclave: cannot read CLOCK_BOOTTIME: " + errno.Error())
	}
	return time.Duration(spec.Nano())
}
