package leader

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func start(t *testing.T, name string) *Scheduler {
	urls := strings.Split(os.Getenv("ETCD_ENDPOINTS"), ",")
	etcd, err := clientv3.New(clientv3.Config{Endpoints: urls})
	if err != nil {
		t.Fatal(err)
	}
	scheduler := &Scheduler{Name: name, Etcd: etcd}
	go scheduler.Run(context.Background())
	return scheduler
}

func TestExactlyOneLeader(t *testing.T) {
	a, b := start(t, "a"), start(t, "b")
	// Allow time for the election, then expect exactly one leader for 1.5 s without interruption.
	since := time.Now()
	for deadline := since.Add(12 * time.Second); time.Since(since) < 1500*time.Millisecond; {
		if time.Now().After(deadline) {
			t.Fatalf("a leads: %v, b leads: %v", a.IsLeader.Load(), b.IsLeader.Load())
		}
		if a.IsLeader.Load() == b.IsLeader.Load() {
			since = time.Now()
		}
		time.Sleep(20 * time.Millisecond)
	}
}
