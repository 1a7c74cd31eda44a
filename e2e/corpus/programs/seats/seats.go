// Package seats assigns a cinema seat to each guest. A lock lets only one guest choose at a time.
package seats

import (
	"context"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

var allSeats = []string{"A1", "A2", "A3", "A4"}

// Reserve lets the guest choose a seat, and retries after an error.
func Reserve(etcd *clientv3.Client, guest string, choose func(free []string) string) (err error) {
	for i := 0; i < 100; i++ {
		if err = reserve(etcd, guest, choose); err == nil {
			return nil
		}
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

func reserve(etcd *clientv3.Client, guest string, choose func(free []string) string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	session, err := concurrency.NewSession(etcd, concurrency.WithTTL(5), concurrency.WithContext(ctx))
	if err != nil {
		return err
	}
	defer session.Close()
	lock := concurrency.NewMutex(session, "choosing")
	if err := lock.Lock(ctx); err != nil {
		return err
	}
	taken, err := etcd.Get(ctx, "seats/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	isTaken := map[string]bool{}
	for _, seat := range taken.Kvs {
		if string(seat.Value) == guest {
			return nil
		}
		isTaken[strings.TrimPrefix(string(seat.Key), "seats/")] = true
	}
	var free []string
	for _, seat := range allSeats {
		if !isTaken[seat] {
			free = append(free, seat)
		}
	}
	_, err = etcd.Put(ctx, "seats/"+choose(free), guest)
	return err
}
