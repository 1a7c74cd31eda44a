// Two candidates use a clientv3/concurrency election. Each must get to lead, but never both at once.
package election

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

func TestOneLeaderAtATime(t *testing.T) {
	var leaders int32
	var candidates sync.WaitGroup
	for _, name := range []string{"ann", "bob"} {
		etcd, err := clientv3.New(clientv3.Config{
			Endpoints:   strings.Split(os.Getenv("ETCD_ENDPOINTS"), ","),
			DialTimeout: 5 * time.Second,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer etcd.Close()
		candidates.Add(1)
		go func(name string) {
			defer candidates.Done()
			for led := false; !led; {
				err := lead(etcd, name, func() {
					if atomic.AddInt32(&leaders, 1) > 1 {
						t.Error("two leaders at a time")
					}
					// Long enough for the other candidate to campaign again meanwhile.
					time.Sleep(500 * time.Millisecond)
					atomic.AddInt32(&leaders, -1)
				})
				if err != nil {
					t.Log(name, "campaigns again after:", err)
					time.Sleep(100 * time.Millisecond)
				}
				led = err == nil
			}
		}(name)
	}
	candidates.Wait()
}

func lead(etcd *clientv3.Client, name string, work func()) error {
	session, err := concurrency.NewSession(etcd, concurrency.WithTTL(5))
	if err != nil {
		return err
	}
	defer session.Close()
	election := concurrency.NewElection(session, "printer")
	if err := election.Campaign(context.Background(), name); err != nil {
		return err
	}
	work()
	// If this fails, closing the session has the same effect.
	_ = election.Resign(context.Background())
	return nil
}
