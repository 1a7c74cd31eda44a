package operator

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

// k8s has no cache: it reads directly from the API server.
var k8s client.Client

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func TestMain(m *testing.M) {
	ctrl.SetLogger(zap.New())
	AddToScheme(scheme.Scheme)

	env := &envtest.Environment{CRDDirectoryPaths: []string{"crd.yaml"}, ErrorIfCRDPathMissing: true}
	config, err := env.Start()
	must(err)
	defer func() { must(env.Stop()) }()
	k8s, err = client.New(config, client.Options{})
	must(err)

	manager, err := ctrl.NewManager(config, ctrl.Options{Metrics: metrics.Options{BindAddress: "0"}})
	must(err)
	must((&OrderReconciler{manager.GetClient()}).SetupWithManager(manager))
	ctx, cancel := context.WithCancel(context.Background())
	stopped := make(chan error)
	go func() { stopped <- manager.Start(ctx) }()

	m.Run()

	// Stop the manager first, or the API server would wait for its watches to close.
	cancel()
	must(<-stopped)
}

func TestOrderGetsOneInvoice(t *testing.T) {
	ctx := t.Context()
	namespace, label := client.InNamespace("default"), client.MatchingLabels{"order": "tea"}
	order := &Order{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "tea"}, Spec: OrderSpec{Item: "green tea"}}
	if err := k8s.Create(ctx, order); err != nil {
		t.Fatal(err)
	}
	defer k8s.DeleteAllOf(ctx, &corev1.ConfigMap{}, namespace, label)
	defer k8s.Delete(ctx, order)

	// A controller whose first request fails waits 10 s before it retries.
	for deadline := time.Now().Add(15 * time.Second); order.Status.Invoice == ""; {
		time.Sleep(50 * time.Millisecond)
		err := k8s.Get(ctx, client.ObjectKeyFromObject(order), order)
		if time.Now().After(deadline) {
			t.Fatalf("the order is not done in time (last error: %v)", err)
		}
	}

	var invoices corev1.ConfigMapList
	if err := k8s.List(ctx, &invoices, namespace, label); err != nil {
		t.Fatal(err)
	}
	if len(invoices.Items) != 1 {
		t.Errorf("the order has %d invoices, want 1", len(invoices.Items))
	}
}
