// Package pages stores the pages of a wiki.
package pages

import (
	"context"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// retry repeats a request until it succeeds.
func retry(request func(ctx context.Context) error) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		err := request(ctx)
		cancel()
		if err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// Rename moves a page to a new name. It does nothing if the page does not exist.
func Rename(etcd *clientv3.Client, from, to string) {
	var page *clientv3.GetResponse
	retry(func(ctx context.Context) (err error) {
		page, err = etcd.Get(ctx, "pages/"+from)
		return err
	})
	for _, kv := range page.Kvs {
		retry(func(ctx context.Context) error {
			_, err := etcd.Delete(ctx, "pages/"+from)
			return err
		})
		retry(func(ctx context.Context) error {
			_, err := etcd.Put(ctx, "pages/"+to, string(kv.Value))
			return err
		})
	}
}
