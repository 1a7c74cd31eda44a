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
	for _, door := range []string{"north", "south", "east"} {
		etcd, err := clientv3.New(clientv3.Config{Endpoints: urls})
		if err != nil {
			t.Fatal(err)
		}
		visitors.Add(1)
		go func(door string) {
			defer visitors.Done()
			number, err := Next(etcd)
			if err != nil {
				t.Errorf("%s: %v", door, err)
			}
			if other, isTaken := numbers.LoadOrStore(number, door); isTaken {
				t.Errorf("%s and %s both gave the number %d", other, door, number)
			}
		}(door)
		// Visitors arrive one at a time.
		time.Sleep(200 * time.Millisecond)
	}
	visitors.Wait()
}
