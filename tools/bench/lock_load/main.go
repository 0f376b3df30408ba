// The Go side of `./dev bench clients`. Its arguments are SYSTEM SERVERS TTL_S NAME MODE SESSIONS SECONDS.
//
// In the modes "own" and "same", each session locks and unlocks its own lock or the same one, and the program prints
// the cycles per second. In the mode "hold", it acquires the lock and keeps it.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// A locker acquires its lock, and returns the function that releases it. Each has a session of its own.
type locker func() (unlock func() error)

var (
	ctx     = context.Background()
	systems = map[string]func(servers string, ttlSeconds int, name string) locker{}
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	mode, lockers := os.Args[5], make([]locker, must(strconv.Atoi(os.Args[6])))
	for n := range lockers {
		name := os.Args[4]
		if mode == "own" {
			name += fmt.Sprint("-", n)
		}
		lockers[n] = systems[os.Args[1]](os.Args[2], must(strconv.Atoi(os.Args[3])), name)
	}
	if mode == "hold" {
		fmt.Println("connected")
		lockers[0]()
		fmt.Println("locked")
		must(io.ReadAll(os.Stdin))
		return
	}
	var cycles atomic.Int64
	var group sync.WaitGroup
	began, duration := time.Now(), must(time.ParseDuration(os.Args[7]+"s"))
	for _, lock := range lockers {
		group.Add(1)
		go func(lock locker) {
			defer group.Done()
			for ; time.Since(began) < duration; cycles.Add(1) {
				must(0, lock()())
			}
		}(lock)
	}
	group.Wait()
	fmt.Println(float64(cycles.Load()) / time.Since(began).Seconds())
}
