package main

import (
	"time"

	"example.com/conclave"
)

func init() {
	systems["conclave"] = func(servers string, ttlSeconds int, name string) locker {
		config := conclave.Config{Servers: servers, TTL: time.Duration(ttlSeconds) * time.Second}
		client := must(conclave.Dial(ctx, config))
		return func() func() error { return must(client.Lock(ctx, name)).Unlock }
	}
}
