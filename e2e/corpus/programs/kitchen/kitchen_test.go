package kitchen

import (
	"os"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func connect(t *testing.T) *clientv3.Client {
	urls := strings.Split(os.Getenv("ETCD_ENDPOINTS"), ",")
	etcd, err := clientv3.New(clientv3.Config{Endpoints: urls})
	if err != nil {
		t.Fatal(err)
	}
	return etcd
}

func TestWaiterIsNotified(t *testing.T) {
	waiter, cook := connect(t), connect(t)
	go func() {
		// Without a fault, this is enough time for the waiter's watch to start, even on a busy machine.
		time.Sleep(1500 * time.Millisecond)
		Serve(cook, "7", "soup")
	}()
	received := make(chan string, 1)
	go func() { received <- Await(waiter, "7") }()

	select {
	case dish := <-received:
		if dish != "soup" {
			t.Errorf("the waiter got %s", dish)
		}
	case <-time.After(12 * time.Second):
		t.Error("the waiter is still waiting")
	}
}
