// Recipes runs the Go code of the manual once.
package main

import (
	"context"
	"fmt"
	"log"

	"example.com/conclave"
)

var storage conclave.Verifier

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func discover(ctx context.Context, client *conclave.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// [discovery]
	registration, err := client.Register(ctx, "/services/web/web-1", []byte("10.0.0.1:8080"))
	check(err)
	defer registration.Close()
	members, err := client.WatchDirectory(ctx, "/services/web")
	check(err)
	fmt.Println(members.Latest()) // This prints map[web-1:10.0.0.1:8080].
	// [end]
	return nil
}

func ship(ctx context.Context, client *conclave.Client) error {
	// [guard]
	lock, err := client.Lock(ctx, "/locks/order-17", conclave.Ephemeral())
	if err != nil {
		return err
	}
	defer lock.Unlock()
	_, err = lock.Guard().Write(ctx, "/orders/17", []byte("shipped")) // ErrLockLost means that nothing was written.
	// [end]
	return err
}

func nightly(ctx context.Context, client *conclave.Client) error {
	// [lock]
	lock, err := client.Lock(ctx, "/jobs/nightly")
	if err != nil {
		return err
	}
	for part := 0; part < 3 && lock.Context().Err() == nil; part++ {
		if storage.Accept(lock.Sequencer, "/jobs/nightly") { // This check belongs in the storage server.
			fmt.Println("part", part, "done")
		}
	}
	return lock.Unlock() // The result is ErrLockLost if the lock was lost.
	// [end]
}

func readIndex(ctx context.Context, client *conclave.Client) error {
	// [shared]
	lock, err := client.Lock(ctx, "/index/lock", conclave.Shared())
	// [end]
	if err != nil {
		return err
	}
	fmt.Println("reading")
	return lock.Unlock()
}

func configure(ctx context.Context, client *conclave.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// [config]
	watch, err := client.Watch(ctx, "/svc/config")
	if err != nil {
		return err
	}
	for file := range watch.Changes() {
		fmt.Println("config:", string(file.Contents))
		if string(file.Contents) == "workers=4" {
			break
		}
		if _, err := client.CompareAndSwap(ctx, "/svc/config", file.Generation, []byte("workers=4")); err != nil {
			return err
		}
	}
	return watch.Err()
	// [end]
}

func main() {
	ctx := context.Background()
	client, err := conclave.Dial(ctx, conclave.Config{})
	check(err)
	defer client.Close()
	recipes := []func(context.Context, *conclave.Client) error{discover, ship, nightly, readIndex, configure}
	for _, recipe := range recipes {
		check(recipe(ctx, client))
	}
}
