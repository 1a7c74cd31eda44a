// Test helpers that inject faults into etcd requests and members. Copy this file next to your tests,
// change the package name to yours, and run the tests against a cluster:
//
//	corral run -- go test ./...
package yours

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"
)

type corralFields map[string]interface{}

// corralFailNext injects a fault into the next request with this name, or into the third one if count
// is 3. Request names and fault kinds are the same as in `corral try`. A "*" in a name matches any
// text.
//
// The test fails during cleanup if no such request was sent. Call the returned function to wait for the
// request earlier.
func corralFailNext(t testing.TB, name, kind string, count ...int) (wait func()) {
	t.Helper()
	// Do nothing under `corral try`. It chooses the faults itself, and never injects any at the direct
	// endpoints.
	if direct := os.Getenv("CORRAL_DIRECT_ENDPOINTS"); direct != "" && direct != os.Getenv("ETCD_ENDPOINTS") {
		return func() {}
	}
	payload := corralFields{"name": name, "kind": kind}
	if len(count) > 0 {
		payload["count"] = count[0]
	}
	var fault struct {
		ID, Unwatched int
		Hit           *struct{ Request string }
		Problem       string
	}
	corralAsk(t, "POST", "/fail-next", payload, &fault)
	hasWaited := false
	waitFor := func(timeout time.Duration) {
		t.Helper()
		if hasWaited {
			return
		}
		hasWaited = true
		corralAsk(t, "GET", fmt.Sprintf("/fail-next/%d?waitMs=%d", fault.ID, timeout.Milliseconds()), nil, &fault)
		if fault.Hit != nil {
			return
		}
		if fault.Problem != "" {
			t.Fatalf("%s: %s was not possible: %s", name, kind, fault.Problem)
		}
		// Cancel the pending fault, or it would hit the next test.
		corralAsk(t, "DELETE", "/fail-next", nil, nil)
		hint := "a * in the name matches any text"
		if fault.Unwatched > 0 {
			hint = "faults apply only to connections that your application opens after the first call to corralFailNext"
		}
		t.Fatalf("no request %q was sent, so the fault was not injected: %s", name, hint)
	}
	t.Cleanup(func() { waitFor(time.Second) })
	return func() { t.Helper(); waitFor(30 * time.Second) }
}

// corralKill kills a member until the test ends or the returned function is called. Pass "leader" for
// the current leader.
func corralKill(t testing.TB, member string) (heal func()) {
	t.Helper()
	return corralBreak(t, corralFields{"kind": "kill", "node": member})
}

// corralPause suspends all processes of a member. Its connections stay open.
func corralPause(t testing.TB, member string) (heal func()) {
	t.Helper()
	return corralBreak(t, corralFields{"kind": "pause", "node": member})
}

// corralPartition cuts the links between member and each of others. Pass "client" for your application.
func corralPartition(t testing.TB, member string, others ...string) (heal func()) {
	t.Helper()
	var links []corralFields
	for _, other := range others {
		links = append(links, corralFields{"from": member, "to": other}, corralFields{"from": other, "to": member})
	}
	return corralBreak(t, corralFields{"kind": "cut", "links": links})
}

// corralBreak injects a node or link fault, and heals it when the test ends.
func corralBreak(t testing.TB, spec corralFields) (heal func()) {
	t.Helper()
	var fault struct{ ID int }
	corralAsk(t, "POST", "/faults", corralFields{"spec": spec}, &fault)
	var once sync.Once
	heal = func() {
		once.Do(func() { corralAsk(t, "POST", "/heal", corralFields{"id": fault.ID}, nil) })
	}
	t.Cleanup(heal)
	return heal
}

// corralWaitForLeader waits until the cluster has a leader, and returns its name.
func corralWaitForLeader(t testing.TB) string {
	t.Helper()
	return corralWait(t, "a leader", func(_, leader string) bool { return leader != "" })
}

// corralWaitForHealthy waits until all members are healthy.
func corralWaitForHealthy(t testing.TB) {
	t.Helper()
	corralWait(t, "healthy members", func(state, _ string) bool { return state == "healthy" })
}

func corralWait(t testing.TB, description string, condition func(state, leader string) bool) (leader string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		var response struct {
			Status struct{ State, Leader string }
		}
		corralAsk(t, "GET", "/status", nil, &response)
		if condition(response.Status.State, response.Status.Leader) {
			return response.Status.Leader
		}
	}
	t.Fatalf("waited a minute for %s: run `corral status` for details", description)
	return ""
}

// corralAsk sends a request to the cluster's HTTP API, which is described in Corral's docs/reference/dashboard.md.
func corralAsk(t testing.TB, method, path string, payload, result interface{}) {
	t.Helper()
	api := os.Getenv("CORRAL_API_URL")
	if api == "" {
		t.Skip("this test needs a cluster: corral run -- go test ./...")
	}
	var body bytes.Buffer
	if payload != nil {
		if err := json.NewEncoder(&body).Encode(payload); err != nil {
			t.Fatal(err)
		}
	}
	request, err := http.NewRequest(method, api+path, &body)
	if err != nil {
		t.Fatal(err)
	}
	if payload != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		var details struct {
			Message  string
			Remedies []string
		}
		_ = json.NewDecoder(response.Body).Decode(&details)
		remedies := strings.Join(details.Remedies, ", ")
		t.Fatalf("%s %s: %s: %s %s", method, path, response.Status, details.Message, remedies)
	}
	if result != nil {
		if err := json.NewDecoder(response.Body).Decode(result); err != nil {
			t.Fatalf("%s %s: %v", method, path, err)
		}
	}
}
