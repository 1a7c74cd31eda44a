package notes

import (
	"context"
	"testing"
	"time"
)

func TestFollow(t *testing.T) {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	changed := make(chan bool, 9)
	go Follow(ctx, changed)
	<-changed
	if err := put("note", "milk"); err != nil {
		t.Fatal(err)
	}
	select {
	case <-changed:
	case <-time.After(time.Second):
		t.Fatal("the change was not noticed")
	}
}
