package operator

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Order is the custom resource defined in crd.yaml.
type Order struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`
	Spec              OrderSpec   `json:"spec"`
	Status            OrderStatus `json:"status"`
}

type OrderSpec struct {
	Item string `json:"item"`
}

type OrderStatus struct {
	// Invoice is the name of a ConfigMap. The order is complete once this is set.
	Invoice string `json:"invoice,omitempty"`
}

type OrderList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Order `json:"items"`
}

func (order *Order) DeepCopyObject() runtime.Object {
	clone := *order
	order.ObjectMeta.DeepCopyInto(&clone.ObjectMeta)
	return &clone
}

func (list *OrderList) DeepCopyObject() runtime.Object {
	clone := &OrderList{TypeMeta: list.TypeMeta, ListMeta: *list.ListMeta.DeepCopy()}
	for _, order := range list.Items {
		clone.Items = append(clone.Items, *order.DeepCopyObject().(*Order))
	}
	return clone
}

// AddToScheme registers the Order types with a scheme.
func AddToScheme(scheme *runtime.Scheme) {
	version := schema.GroupVersion{Group: "shop.example.com", Version: "v1"}
	scheme.AddKnownTypes(version, &Order{}, &OrderList{})
	metav1.AddToGroupVersion(scheme, version)
}
