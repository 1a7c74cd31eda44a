// Helpers for tests that let requests to etcd fail, and break its members. Copy this file beside your tests, change the
// name of the package to yours, and run them with a cluster:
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

// corralFailNext lets the next request of this name fail. Names and kinds of failures are those of `corral try`; a
// star in a name stands for any text. With a count of 3 it is the third request that fails.
//
// The test fails at its end when no such request came. The returned function waits for the request before that.
func corralFailNext(t testing.TB, name, kind string, count ...int) (wait func()) {
	t.Helper()
	// `corral try` chooses itself what fails, and requests to these addresses never do.
	if direct := os.Getenv("CORRAL_DIRECT_ENDPOINTS"); direct != "" && direct != os.Getenv("ETCD_ENDPOINTS") {
		return func() {}
	}
	order := corralFields{"name": name, "kind": kind}
	if len(count) > 0 {
		order["count"] = count[0]
	}
	var failure struct {
		ID, Unwatched int
		Hit           *struct{ Request string }
		Problem       string
	}
	corralAsk(t, "POST", "/fail-next", order, &failure)
	isOver := false
	waitFor := func(limit time.Duration) {
		t.Helper()
		if isOver {
			return
		}
		isOver = true
		corralAsk(t, "GET", fmt.Sprintf("/fail-next/%d?waitMs=%d", failure.ID, limit.Milliseconds()), nil, &failure)
		if failure.Hit != nil {
			return
		}
		if failure.Problem != "" {
			t.Fatalf("%s: %s was not possible: %s", name, kind, failure.Problem)
		}
		// It would hit the next test.
		corralAsk(t, "DELETE", "/fail-next", nil, nil)
		hint := "a star in the name stands for any text"
		if failure.Unwatched > 0 {
			hint = "your program has to connect after the first corralFailNext to be hit"
		}
		t.Fatalf("no request %q was sent, so the fault was not injected: %s", name, hint)
	}
	t.Cleanup(func() { waitFor(time.Second) })
	return func() { t.Helper(); waitFor(30 * time.Second) }
}

// corralKill kills a member until the test ends, or until the returned function heals it. "leader" is a name, too.
func corralKill(t testing.TB, member string) (heal func()) {
	t.Helper()
	return corralBreak(t, corralFields{"kind": "kill", "node": member})
}

// corralPause stops all processes of a member, which keeps its connections.
func corralPause(t testing.TB, member string) (heal func()) {
	t.Helper()
	return corralBreak(t, corralFields{"kind": "pause", "node": member})
}

// corralPartition cuts the links between one member and others. "client" stands for your program.
func corralPartition(t testing.TB, one string, others ...string) (heal func()) {
	t.Helper()
	var links []corralFields
	for _, other := range others {
		links = append(links, corralFields{"from": one, "to": other}, corralFields{"from": other, "to": one})
	}
	return corralBreak(t, corralFields{"kind": "cut", "links": links})
}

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

// corralWaitForLeader gives the name of the member that leads.
func corralWaitForLeader(t testing.TB) string {
	t.Helper()
	return corralWait(t, "a leader", func(_, leader string) bool { return leader != "" })
}

// corralWaitForHealthy returns when all members work.
func corralWaitForHealthy(t testing.TB) {
	t.Helper()
	corralWait(t, "healthy members", func(state, _ string) bool { return state == "healthy" })
}

func corralWait(t testing.TB, what string, isThere func(state, leader string) bool) (leader string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		var standing struct {
			Status struct{ State, Leader string }
		}
		corralAsk(t, "GET", "/status", nil, &standing)
		if isThere(standing.Status.State, standing.Status.Leader) {
			return standing.Status.Leader
		}
	}
	t.Fatalf("waited a minute for %s: corral status tells more", what)
	return ""
}

// corralAsk asks the HTTP API of the cluster: docs/dashboard.md of Corral describes it.
func corralAsk(t testing.TB, method, path string, order, answer interface{}) {
	t.Helper()
	api := os.Getenv("CORRAL_API_URL")
	if api == "" {
		t.Skip("this test needs a cluster: corral run -- go test ./...")
	}
	var body bytes.Buffer
	if order != nil {
		if err := json.NewEncoder(&body).Encode(order); err != nil {
			t.Fatal(err)
		}
	}
	request, err := http.NewRequest(method, api+path, &body)
	if err != nil {
		t.Fatal(err)
	}
	if order != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		var refusal struct {
			Message  string
			Remedies []string
		}
		_ = json.NewDecoder(response.Body).Decode(&refusal)
		remedies := strings.Join(refusal.Remedies, ", ")
		t.Fatalf("%s %s: %s: %s %s", method, path, response.Status, refusal.Message, remedies)
	}
	if answer != nil {
		if err := json.NewDecoder(response.Body).Decode(answer); err != nil {
			t.Fatalf("%s %s: %v", method, path, err)
		}
	}
}
