// Two workers share a clientv3/concurrency mutex. They must never both be in the critical section.
package mutex

import (
	"context"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

const rounds = 3

func TestOneWorkerAtATime(t *testing.T) {
	var inside int32
	work := func() {
		if atomic.AddInt32(&inside, 1) > 1 {
			t.Error("two workers are in the critical section")
		}
		// Long enough for the other worker to enter meanwhile, if the lock allows it.
		time.Sleep(300 * time.Millisecond)
		atomic.AddInt32(&inside, -1)
	}
	var workers sync.WaitGroup
	for i := 0; i < 2; i++ {
		etcd, err := clientv3.New(clientv3.Config{
			Endpoints:   strings.Split(os.Getenv("ETCD_ENDPOINTS"), ","),
			DialTimeout: 5 * time.Second,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer etcd.Close()
		workers.Add(1)
		go func() {
			defer workers.Done()
			for done := 0; done < rounds; {
				if err := withLock(etcd, work); err != nil {
					t.Log("retrying after:", err)
					time.Sleep(100 * time.Millisecond)
					continue
				}
				done++
			}
		}()
	}
	workers.Wait()
}

func withLock(etcd *clientv3.Client, work func()) error {
	session, err := concurrency.NewSession(etcd, concurrency.WithTTL(5))
	if err != nil {
		return err
	}
	defer session.Close()
	mutex := concurrency.NewMutex(session, "report")
	if err := mutex.Lock(context.Background()); err != nil {
		return err
	}
	work()
	// If this fails, closing the session has the same effect.
	_ = mutex.Unlock(context.Background())
	return nil
}
