// Package pages keeps the pages of a wiki.
package pages

import (
	"context"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// repeated asks until there is an answer.
func repeated(ask func(ctx context.Context) error) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		err := ask(ctx)
		cancel()
		if err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// Rename gives a page another name. Without such a page there is nothing to do.
func Rename(etcd *clientv3.Client, from, to string) {
	var page *clientv3.GetResponse
	repeated(func(ctx context.Context) (err error) {
		page, err = etcd.Get(ctx, "pages/"+from)
		return err
	})
	for _, found := range page.Kvs {
		repeated(func(ctx context.Context) error {
			_, err := etcd.Delete(ctx, "pages/"+from)
			return err
		})
		repeated(func(ctx context.Context) error {
			_, err := etcd.Put(ctx, "pages/"+to, string(found.Value))
			return err
		})
	}
}
