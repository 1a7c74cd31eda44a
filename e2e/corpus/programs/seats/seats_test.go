package seats

import (
	"context"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func TestEachGuestHasASeat(t *testing.T) {
	var group sync.WaitGroup
	for _, guest := range []string{"Ann", "Bob", "Cid"} {
		etcd, err := connect(os.Getenv("ETCD_ENDPOINTS"))
		if err != nil {
			t.Fatal(err)
		}
		group.Add(1)
		go func(guest string) {
			defer group.Done()
			err := Reserve(etcd, guest, func(free []string) string {
				time.Sleep(200 * time.Millisecond)
				return free[0]
			})
			if err != nil {
				t.Errorf("%s: %v", guest, err)
			}
		}(guest)
	}
	group.Wait()

	etcd, err := connect(os.Getenv("CORRAL_DIRECT_ENDPOINTS"))
	if err != nil {
		t.Fatal(err)
	}
	seats, err := etcd.Get(context.Background(), "seats/", clientv3.WithPrefix())
	if err != nil || len(seats.Kvs) != 3 {
		t.Errorf("3 guests have these seats: %v, %v", seats, err)
	}
}

func connect(urls string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: strings.Split(urls, ",")})
}
