// Package failover starts an etcd cluster in a single container, and kills its leader.
package failover

import (
	"context"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const faultsURL = "http://localhost:8080/secret/api/v1/faults"

func docker(t *testing.T, args ...string) string {
	output, err := exec.Command("docker", args...).Output()
	if err != nil {
		t.Fatalf("docker %s: %v", strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(output))
}

func startCluster(t *testing.T) {
	container := docker(t, "run", "--rm", "--detach", "--env=CORRAL_TOKEN=secret",
		"-p=127.0.0.1:2379:2379", "-p=127.0.0.1:22379:22379", "-p=127.0.0.1:32379:32379",
		"-p=127.0.0.1:8080:8080", "corral/cluster")
	t.Cleanup(func() { docker(t, "stop", container) })
	for docker(t, "inspect", "--format={{.State.Health.Status}}", container) != "healthy" {
		time.Sleep(200 * time.Millisecond)
	}
}

func TestWritesSucceedAfterLeaderIsKilled(t *testing.T) {
	startCluster(t)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{"localhost:2379"}})
	if err != nil {
		t.Fatal(err)
	}
	defer etcd.Close()
	// Sync teaches the client the endpoints of all members.
	if err := etcd.Sync(ctx); err != nil {
		t.Fatal(err)
	}

	body := strings.NewReader(`{"spec":{"kind":"kill","node":"leader"}}`)
	response, err := http.Post(faultsURL, "application/json", body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatal(response, err)
	}
	for {
		_, err = etcd.Put(ctx, "greeting", "hello")
		if err == nil || ctx.Err() != nil {
			break
		}
	}

	if err != nil {
		t.Fatalf("no write to %v succeeded: %v", etcd.Endpoints(), err)
	}
}
