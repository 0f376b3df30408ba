//go:build etcd

package main

import (
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func init() {
	systems["etcd"] = func(servers string, ttlSeconds int, name string) locker {
		client := must(clientv3.New(clientv3.Config{Endpoints: strings.Split(servers, ",")}))
		mutex := concurrency.NewMutex(must(concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds))), name)
		return func() func() error {
			must(0, mutex.Lock(ctx))
			return func() error { return mutex.Unlock(ctx) }
		}
	}
}
