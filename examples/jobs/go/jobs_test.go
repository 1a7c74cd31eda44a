package jobs

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"testing"
)

func TestEachLetterIsSent(t *testing.T) {
	// Corral injects no faults at this address, so the test's own requests use it.
	etcd, err := connect(os.Getenv("CORRAL_DIRECT_ENDPOINTS"))
	if err != nil {
		t.Fatal(err)
	}
	defer etcd.Close()
	for i, name := range []string{"Ann", "Bob", "Cid"} {
		if _, err := etcd.Put(context.Background(), fmt.Sprint("jobs/", i), name); err != nil {
			t.Fatal(err)
		}
	}
	letters, err := Work("w1")
	if want := []string{"to Ann", "to Bob", "to Cid"}; err != nil || !reflect.DeepEqual(letters, want) {
		t.Errorf("sent %q, %v", letters, err)
	}
}
