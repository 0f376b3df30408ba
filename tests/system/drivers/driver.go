// The driver of the Go client (README.md).
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"example.com/conclave"
)

var (
	client        *conclave.Client
	timeout       = time.Minute
	locks         = map[string]*conclave.Lock{}
	watches       = map[string]*conclave.Watch{}
	registrations = map[string]*conclave.Registration{}
	directories   = map[string]*conclave.Feed[map[string]string]{}
	leaders       = map[string]*conclave.Feed[string]{}
	lockOptions   = map[string]conclave.LockOption{"s": conclave.Shared(), "ephemeral": conclave.Ephemeral()}
	terms         sync.Map
	verifier      conclave.Verifier
	digits        = map[bool]int{true: 1}
)

var names = map[error]string{
	conclave.ErrNotExist: "no_node", conclave.ErrGenerationMismatch: "generation_mismatch",
	conclave.ErrNotEmpty: "not_empty", conclave.ErrNotFile: "not_a_file", conclave.ErrNotDirectory: "not_a_directory",
	conclave.ErrPermission: "permission_denied", conclave.ErrTooLarge: "too_large", conclave.ErrInvalid: "bad_argument",
	conclave.ErrLockHeld: "lock_held", conclave.ErrLockLost: "lock_not_held", conclave.ErrClosed: "session_expired",
	conclave.ErrSessionExpired: "session_expired", conclave.ErrRefused: "session_expired",
	context.DeadlineExceeded: "timeout", conclave.ErrUnsupported: "unsupported", fs.ErrExist: "node_exists",
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func number(text string) uint64 { return must(strconv.ParseUint("0"+text, 10, 64)) }

func connect(ctx context.Context, words []string) (err error) {
	config := conclave.Config{Servers: words[0], TTL: time.Duration(number(words[1])) * time.Millisecond}
	if config.Servers == "-" {
		config.Servers = ""
	}
	if len(words) > 2 {
		config.User, config.Password = words[5], words[6]
	}
	if len(words) > 2 && words[2] != "" {
		config.TLS = &tls.Config{RootCAs: x509.NewCertPool(),
			Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(words[3], words[4]))}}
		config.TLS.RootCAs.AppendCertsFromPEM(must(os.ReadFile(words[2])))
	}
	client, err = conclave.Dial(ctx, config)
	return err
}

func inParallel(goroutines, rounds uint64, work func(goroutine, round uint64)) {
	var group sync.WaitGroup
	for ; goroutines > 0; goroutines-- {
		group.Add(1)
		go func(goroutine uint64) {
			defer group.Done()
			for round := rounds; round > 0; round-- {
				work(goroutine, round)
			}
		}(goroutines)
	}
	group.Wait()
}

func increment(ctx context.Context, path string) {
	lock := must(client.Lock(ctx, path))
	value := number(string(must(client.Read(lock.Context(), path)).Contents))
	must(client.Write(lock.Context(), path, []byte(fmt.Sprint(value+1))))
	must(0, lock.Unlock())
}

func stand(path, identity, file string) {
	out := must(os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0))
	err := client.Elect(context.Background(), path, identity, func(ctx context.Context, term *conclave.Lock) error {
		for terms.Store(path, term); ; time.Sleep(20 * time.Millisecond) {
			// The time is taken before the check, because the process can be paused between any two steps.
			const clockMonotonic = 1
			var now syscall.Timespec
			syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&now)), 0)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			fmt.Fprintln(out, now.Nano(), identity, term.Generation, term.Generation)
		}
	})
	if !errors.Is(err, conclave.ErrClosed) {
		panic(err)
	}
}

func describe(file conclave.File) string { return fmt.Sprintf("%d %s", file.Generation, file.Contents) }

func run(ctx context.Context, command string, words []string) (result any, err error) {
	path := append(words, "")[0]
	switch command {
	case "connect":
		err = connect(ctx, words)
	case "timeout":
		timeout = time.Duration(number(words[0])) * time.Millisecond
	case "read":
		file, err := client.Read(ctx, path)
		return describe(file), err
	case "write":
		if len(words) > 2 {
			return client.CompareAndSwap(ctx, path, number(words[2]), []byte(words[1]))
		}
		return client.Write(ctx, path, []byte(words[1]))
	case "mkdir":
		err = client.Mkdir(ctx, path)
	case "delete":
		if len(words) > 1 {
			return "", client.ForceDelete(ctx, path)
		}
		err = client.Delete(ctx, path)
	case "children":
		children, err := client.Children(ctx, path)
		return strings.Join(children, " "), err
	case "lock", "try":
		acquire := client.Lock
		if command == "try" {
			acquire = client.TryLock
		}
		var options []conclave.LockOption
		for _, word := range words[1:] {
			if word != "x" {
				options = append(options, lockOptions[word])
			}
		}
		lock, err := acquire(ctx, path, options...)
		if err != nil {
			return nil, err
		}
		locks[path] = lock
		return fmt.Sprint(lock.Generation, " ", lock.Sequencer), nil
	case "held":
		return digits[locks[path].Context().Err() == nil], nil
	case "told":
		<-locks[path].Context().Done()
	case "unlock", "unpermit":
		err = locks[path].Unlock()
	case "check":
		isValid, err := client.CheckSequencer(ctx, strings.Join(words, " "))
		return digits[isValid], err
	case "verify":
		return digits[verifier.Accept(strings.Join(words[1:], " "), path)], nil
	case "count":
		inParallel(number(words[1]), number(words[2]), func(_, _ uint64) { increment(ctx, path) })
	case "churn":
		inParallel(number(words[1]), number(words[2]), func(goroutine, round uint64) {
			name := fmt.Sprintf("%s-%d-%d", path, goroutine, round)
			must(0, must(client.Lock(ctx, name, conclave.Ephemeral())).Unlock())
		})
	case "elect":
		go stand(path, words[1], append(words, os.DevNull)[2])
	case "term":
		if term, ok := terms.Load(path); ok && term.(*conclave.Lock).Context().Err() == nil {
			return term.(*conclave.Lock).Generation, nil
		}
		return 0, nil
	case "leader":
		return client.Leader(ctx, path)
	case "watch":
		watches[path], err = client.Watch(context.Background(), path)
	case "latest":
		return describe(watches[path].Latest()), watches[path].Err()
	case "close":
		client.Close() // On a busy machine, the confirmation may come too late.
	default:
		return runRecipe(ctx, command, path, words)
	}
	return "", err
}

func runRecipe(ctx context.Context, command, path string, words []string) (result any, err error) {
	switch command {
	case "guarded":
		return locks[path].Guard().Write(ctx, words[1], []byte(words[2]))
	case "fenced":
		end := len(words) - 2
		return client.Guard(strings.Join(words[:end], " ")).Write(ctx, words[end], []byte(words[end+1]))
	case "register":
		registrations[path], err = client.Register(ctx, path, []byte(words[1]))
	case "unregister":
		err = registrations[path].Close()
	case "follow":
		directories[path], err = client.WatchDirectory(context.Background(), path)
	case "members":
		var members []string
		for name, contents := range directories[path].Latest() {
			members = append(members, name+"="+contents)
		}
		sort.Strings(members)
		return strings.Join(members, " "), directories[path].Err()
	case "permit", "trypermit":
		acquire := client.Permit
		if command == "trypermit" {
			acquire = client.TryPermit
		}
		permit, err := acquire(ctx, path, int(number(words[1])))
		if err != nil {
			return nil, err
		}
		locks[path] = permit
	case "observe":
		leaders[path], err = client.WatchLeader(context.Background(), path)
	case "observed":
		if identity := leaders[path].Latest(); identity != "" {
			return identity, leaders[path].Err()
		}
		return "-", leaders[path].Err()
	case "state":
		return client.State(), nil
	default:
		panic("unknown command " + command)
	}
	return "", err
}

func answer(command string, words []string) string {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	result, err := run(ctx, command, words)
	if err == nil {
		return fmt.Sprint("ok ", result)
	}
	for known, name := range names {
		if errors.Is(err, known) {
			return fmt.Sprint(name, " ", err)
		}
	}
	return fmt.Sprint("unknown ", err)
}

func main() {
	fmt.Println(answer("connect", os.Args[1:]))
	lines := bufio.NewScanner(os.Stdin)
	for lines.Buffer(nil, 4<<20); lines.Scan(); {
		words := strings.Fields(lines.Text())
		fmt.Println(answer(words[0], words[1:]))
	}
	if client != nil {
		client.Close()
	}
}
