// Recipes runs the Go code of docs/develop/recipes once.
package main

import (
	"context"
	"fmt"
	"log"

	"example.com/conclave"
)

var storage conclave.Verifier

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
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for _, recipe := range []func(context.Context, *conclave.Client) error{nightly, readIndex, configure} {
		if err := recipe(ctx, client); err != nil {
			log.Fatal(err)
		}
	}
}
