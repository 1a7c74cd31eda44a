// Package jobs has workers that take jobs from etcd and send a letter for each. The worker that
// deletes a job sends its letter.
package jobs

import (
	"context"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func connect(urls string) (*clientv3.Client, error) {
	if urls == "" {
		urls = os.Getenv("ETCD_ENDPOINTS")
	}
	return clientv3.New(clientv3.Config{Endpoints: strings.Split(urls, ",")})
}

// retry repeats a failed request, because etcd can be temporarily unavailable.
func retry(request func(context.Context) error) (err error) {
	for i := 0; i < 50; i++ {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		err = request(ctx)
		cancel()
		if err == nil {
			return nil
		}
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

func take(etcd *clientv3.Client, key, worker string) (taken bool, err error) {
	exists := clientv3.Compare(clientv3.Version(key), ">", 0)
	err = retry(func(ctx context.Context) error {
		response, err := etcd.Txn(ctx).If(exists).Then(clientv3.OpDelete(key)).Commit()
		if err == nil {
			taken = response.Succeeded
		}
		return err
	})
	return taken, err
}

// Work returns the letters that were sent.
func Work(worker string) (letters []string, err error) {
	etcd, err := connect("")
	if err != nil {
		return nil, err
	}
	defer etcd.Close()
	var jobs *clientv3.GetResponse
	err = retry(func(ctx context.Context) (err error) {
		jobs, err = etcd.Get(ctx, "jobs/", clientv3.WithPrefix())
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, job := range jobs.Kvs {
		taken, err := take(etcd, string(job.Key), worker)
		if err != nil {
			return letters, err
		}
		if taken {
			letters = append(letters, "to "+string(job.Value))
		}
	}
	return letters, nil
}
