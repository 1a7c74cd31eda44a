// Tests the queue in etcd's contrib/recipes. Each enqueued order must be dequeued exactly once.
package queue

import (
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	recipe "go.etcd.io/etcd/contrib/recipes"
)

func TestEachOrderIsDequeuedOnce(t *testing.T) {
	etcd, err := clientv3.New(clientv3.Config{
		Endpoints:   strings.Split(os.Getenv("ETCD_ENDPOINTS"), ","),
		DialTimeout: 5 * time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer etcd.Close()
	queue := recipe.NewQueue(etcd, "orders")
	var want, got []string
	for i := 0; i < 3; i++ {
		order := fmt.Sprint("order ", i)
		want = append(want, order)
		retry(t, func() error { return queue.Enqueue(order) })
	}
	retry(t, func() error { return queue.Enqueue("end") })
	for {
		var order string
		retry(t, func() (err error) {
			order, err = queue.Dequeue()
			return err
		})
		if order == "end" {
			break
		}
		got = append(got, order)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("dequeued %q, want %q", got, want)
	}
}

func retry(t *testing.T, attempt func() error) {
	for err := attempt(); err != nil; err = attempt() {
		t.Log("retrying after:", err)
		time.Sleep(100 * time.Millisecond)
	}
}
