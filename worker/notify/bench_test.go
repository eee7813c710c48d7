package notify

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

var viewers = flag.Int("viewers", 10_000, "recipients in BenchmarkRecipients")

func worldOnDisk(b *testing.B) *world {
	b.Helper()
	engine, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := engine.Close(); err != nil {
			b.Error(err)
		}
	})
	return worldOver(b, testkit.Bare(b, rowcache.New(engine, 32<<20, key.Hot)))
}

// BenchmarkUnreadCount reads the count and the newest notification of an inbox with 12,000 unread ones in 20 topics.
func BenchmarkUnreadCount(b *testing.B) {
	w := worldOnDisk(b)
	for i := range 20 {
		w.rule(rule.CreateInput{Topic: fmt.Sprint("topic", i)})
	}
	for range 10 {
		w.notify(60)
		w.Clock.Advance(time.Hour)
	}
	for b.Loop() {
		w.equal(testkit.Do(w.t, w.bob, notifications.List.Call, notifications.ListInput{Paging: op.Paging{Limit: 1}}).Unread, 12_000)
	}
}

// BenchmarkRecipients notifies the viewers of a scope of a change of an object.
func BenchmarkRecipients(b *testing.B) {
	w := worldOnDisk(b)
	w.crowd("viewer", *viewers-1, "")
	note := w.note(true)
	w.rule(rule.CreateInput{EventTypes: []string{events.Example.Type}})
	for b.Loop() {
		w.update(note)
		w.process()
	}
}
