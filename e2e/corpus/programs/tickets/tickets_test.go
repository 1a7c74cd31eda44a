package tickets

import (
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func TestEachVisitorHasANumber(t *testing.T) {
	urls := strings.Split(os.Getenv("ETCD_ENDPOINTS"), ",")
	var visitors sync.WaitGroup
	var numbers sync.Map
	for _, entrance := range []string{"north", "south", "east"} {
		etcd, err := clientv3.New(clientv3.Config{Endpoints: urls})
		if err != nil {
			t.Fatal(err)
		}
		visitors.Add(1)
		go func(entrance string) {
			defer visitors.Done()
			number, err := Next(etcd)
			if err != nil {
				t.Errorf("%s: %v", entrance, err)
			}
			if other, isTaken := numbers.LoadOrStore(number, entrance); isTaken {
				t.Errorf("%s and %s both issued the number %d", other, entrance, number)
			}
		}(entrance)
		// Visitors arrive one at a time.
		time.Sleep(200 * time.Millisecond)
	}
	visitors.Wait()
}
