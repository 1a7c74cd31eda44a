// Package leader elects one of several schedulers as the leader. The others are on standby.
package leader

import (
	"context"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

// Scheduler starts jobs while it is the leader.
type Scheduler struct {
	Name     string
	Etcd     *clientv3.Client
	IsLeader atomic.Bool
}

// Run campaigns for leadership until the context is canceled.
func (s *Scheduler) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if err := s.lead(ctx); err != nil {
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func (s *Scheduler) lead(ctx context.Context) error {
	session, err := concurrency.NewSession(s.Etcd, concurrency.WithTTL(2))
	if err != nil {
		return err
	}
	defer session.Close()
	if err := concurrency.NewElection(session, "leader").Campaign(ctx, s.Name); err != nil {
		return err
	}
	s.IsLeader.Store(true)
	defer s.IsLeader.Store(false)
	<-ctx.Done()
	return nil
}
