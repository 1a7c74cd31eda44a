// Package tickets issues a queue number to each visitor of an office.
package tickets

import (
	"context"
	"strconv"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// Next issues the next number, and retries after an error.
func Next(etcd *clientv3.Client) (number int, err error) {
	for i := 0; i < 100; i++ {
		if number, err = next(etcd); err == nil {
			return number, nil
		}
		time.Sleep(100 * time.Millisecond)
	}
	return 0, err
}

func next(etcd *clientv3.Client) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	last, err := etcd.Get(ctx, "tickets/last")
	if err != nil {
		return 0, err
	}
	number := 1
	for _, kv := range last.Kvs {
		previous, err := strconv.Atoi(string(kv.Value))
		if err != nil {
			return 0, err
		}
		number = previous + 1
	}
	_, err = etcd.Put(ctx, "tickets/last", strconv.Itoa(number))
	return number, err
}
