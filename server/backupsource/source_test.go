package backupsource

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"
)

// A client that stops reading, with its connection open, must not hold up the node.
func TestCloseCancelsStalledBackup(t *testing.T) {
	var b Source
	b.ctx, b.stop = context.WithCancel(t.Context())
	writing := make(chan struct{})
	from := b.stream(func(_ context.Context, w io.Writer) error {
		close(writing)
		_, err := io.WriteString(w, "unread")
		return err
	})
	<-writing
	closed := make(chan struct{})
	go func() {
		b.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(10 * time.Second):
		_ = from.Close() // so that the rest ends
		t.Fatal("close waits for the reader of the backup")
	}
	if _, err := from.Read(make([]byte, 1)); !errors.Is(err, context.Canceled) {
		t.Errorf("the stream ended with %v, want context.Canceled", err)
	}
}

// Closing the reader cancels a backup that has no output.
func TestClosedReaderCancelsBackup(t *testing.T) {
	var b Source
	b.ctx, b.stop = context.WithCancel(t.Context())
	defer b.Close()
	from := b.stream(func(ctx context.Context, _ io.Writer) error {
		<-ctx.Done()
		return ctx.Err()
	})
	if err := from.Close(); err != nil {
		t.Error(err)
	}
	b.running.Wait()
}
