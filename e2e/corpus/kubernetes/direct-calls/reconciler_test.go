// A suite without a manager, as kubebuilder generates it. It uses the client in ../ginkgo/operator.go.
package operator

import (
	"os"
	"strings"
	"testing"
	"time"
)

type Request struct{ Name string }
type Result struct{ RequeueAfter time.Duration }
type Reconciler struct{ *Client }

// Reconcile creates a receipt for a ticket. Unless IS_FIXED is set, the receipt has a generated name, so a retry
// creates a second one.
func (r Reconciler) Reconcile(request Request) (Result, error) {
	path := configMaps + "/" + request.Name
	ticket, err := r.Send("GET", path, "")
	if err != nil || ticket.Data["state"] == "done" {
		return Result{}, err
	}
	receipt := `{"metadata":{"generateName":"receipt-"}}`
	if os.Getenv("IS_FIXED") != "" {
		receipt = `{"metadata":{"name":"receipt"}}`
	}
	if _, err := r.Send("POST", configMaps, receipt); err != nil && !strings.HasPrefix(err.Error(), "409") {
		return Result{}, err
	}
	_, err = r.Send("PATCH", path, `{"data":{"state":"done"}}`)
	return Result{}, err
}

func TestTicket(t *testing.T) {
	client, err := Connect()
	if err == nil {
		_, err = client.Send("POST", configMaps, `{"metadata":{"name":"tea"}}`)
	}
	if err == nil {
		_, err = Reconciler{client}.Reconcile(Request{"tea"})
	}
	if err != nil {
		t.Fatal(err)
	}
}
