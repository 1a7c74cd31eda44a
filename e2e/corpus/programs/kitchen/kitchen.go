// Package kitchen notifies waiters when a dish is ready.
package kitchen

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// Serve announces that a table's dish is ready. It retries until the write succeeds.
func Serve(etcd *clientv3.Client, table, dish string) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		_, err := etcd.Put(ctx, "dishes/"+table, dish)
		cancel()
		if err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// Await blocks until a table's dish is ready, and returns it.
func Await(etcd *clientv3.Client, table string) string {
	for {
		if dish, err := await(etcd, "dishes/"+table); err == nil {
			return dish
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func await(etcd *clientv3.Client, key string) (string, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	ready, err := etcd.Get(ctx, key)
	if err != nil {
		return "", err
	}
	for _, dish := range ready.Kvs {
		return string(dish.Value), nil
	}
	for response := range etcd.Watch(ctx, key) {
		for _, event := range response.Events {
			return string(event.Kv.Value), nil
		}
	}
	return "", errors.New("the watch has ended")
}
