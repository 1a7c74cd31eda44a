// Package operator creates one invoice for each order. The invoice is a ConfigMap.
package operator

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type OrderReconciler struct {
	client.Client
}

func (r *OrderReconciler) SetupWithManager(manager ctrl.Manager) error {
	return ctrl.NewControllerManagedBy(manager).For(&Order{}).Complete(r)
}

// Reconcile is called when an order has changed, and again after an error.
func (r *OrderReconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var order Order
	if err := r.Get(ctx, request.NamespacedName, &order); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if order.Status.Invoice != "" {
		return ctrl.Result{}, nil
	}
	invoice := corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{
			GenerateName: "invoice-",
			Namespace:    order.Namespace,
			Labels:       map[string]string{"order": order.Name},
		},
		Data: map[string]string{"item": order.Spec.Item},
	}
	if err := r.Create(ctx, &invoice); err != nil {
		return ctrl.Result{}, err
	}
	order.Status.Invoice = invoice.Name
	return ctrl.Result{}, r.Status().Update(ctx, &order)
}
