// Leader elects one leader among its copies. The leader prints its fencing token and its configuration.
//
//	go run ./leader NAME
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"example.com/conclave"
)

func run(ctx context.Context, name string) error {
	// [leader]
	client, err := conclave.Dial(ctx, conclave.Config{})
	if err != nil {
		return err
	}
	defer client.Close()
	config, err := client.Watch(ctx, "/app/config")
	if err != nil {
		return err
	}
	return client.Elect(ctx, "/app/leader", name, func(ctx context.Context, term *conclave.Lock) error {
		for ctx.Err() == nil { // This context is cancelled before another candidate can lead.
			fmt.Println("token", term.Generation, "config", string(config.Latest().Contents))
			time.Sleep(time.Second)
		}
		return ctx.Err()
	})
	// [end]
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: leader NAME")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1]); !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
}
