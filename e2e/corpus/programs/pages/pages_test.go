package pages

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"go.etcd.io/etcd/clientv3"
)

// TestMain also lets the test binary act as the command: rename FROM TO
func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == "rename" {
		Rename(connect("ETCD_ENDPOINTS"), os.Args[2], os.Args[3])
		return
	}
	os.Exit(m.Run())
}

func connect(variable string) *clientv3.Client {
	urls := strings.Split(os.Getenv(variable), ",")
	etcd, err := clientv3.New(clientv3.Config{Endpoints: urls})
	if err != nil {
		panic(err)
	}
	return etcd
}

func TestRenameKeepsThePage(t *testing.T) {
	etcd := connect("CORRAL_DIRECT_ENDPOINTS")
	if _, err := etcd.Put(context.Background(), "pages/tea", "Let it draw."); err != nil {
		t.Fatal(err)
	}

	// Rerun the command until it succeeds, as a user would.
	for exec.Command(os.Args[0], "rename", "tea", "green-tea").Run() != nil {
	}

	pages, err := etcd.Get(context.Background(), "pages/", clientv3.WithPrefix())
	if err != nil {
		t.Fatal(err)
	}
	if len(pages.Kvs) != 1 || string(pages.Kvs[0].Key) != "pages/green-tea" {
		t.Errorf("the wiki has these pages: %v", pages.Kvs)
	}
}
