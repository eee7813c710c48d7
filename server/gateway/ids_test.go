package gateway_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

const sale = `una batch {"items":[{"op":"object.create","input":{"type":"invoice","data":{}}},` +
	`{"op":"object.create","input":{"type":"line","data":{}},"ids":{"/data/private_name":0}}]}`

// playSale creates an invoice with a line, and checks that these are the only ones.
func playSale(s *story.Store) {
	s.Play(sale + ` invoice=results.0.id
		una object.list {"type":"invoice"} -> items.*.id=$invoice
		una object.list {"type":"line"} -> items.*.data.private_name=$invoice`)
}

func TestRefusedIDsAreChosenAgain(t *testing.T) {
	t.Parallel()

	take := func(name string) func(*story.Store, *entry.Command) {
		return func(s *story.Store, c *entry.Command) { c.Items[0].ChosenID = urn.ID(s.Names[name]) }
	}

	for name, first := range map[string]func(*story.Store, *entry.Command){
		"of a hidden object": take("hidden"),
		"of a purged object": take("purged"),
		"with the serial of another object": func(s *story.Store, c *entry.Command) {
			c.Items[0].ChosenID = urn.ID(s.Names["hidden"][:20] + string(c.Items[0].ChosenID[20:]))
		},
		"too old": func(s *story.Store, _ *entry.Command) { s.Solo.Clock.Advance(2 * time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := story.New(t, testkit.NewSealed(t))
			s.Play(`eve object.create {"type":"note","data":{}} hidden=id
				una object.create {"type":"note","data":{}} purged=id
				una object.delete {"id":"$purged"}
				una object.purge {"id":"$purged"}
				retain`)

			attempts := 0
			s.Solo.DelayBatches(func(c *entry.Command) {
				attempts++
				if attempts == 1 {
					first(s, c)
				}
			})

			playSale(s)
			if attempts != 2 {
				t.Errorf("the batch took %d attempts, want 2", attempts)
			}

			if bytes.Contains(bytes.Join(s.Solo.EntriesFrom(0), nil), []byte("private_name")) {
				t.Error("the sealed log has the name of a field")
			}

			s.Comply()
		})
	}
}

func TestIDsOfANodeWithAWrongClock(t *testing.T) {
	t.Parallel()

	for _, offset := range []time.Duration{-time.Hour, -time.Second, 100 * time.Millisecond, time.Second, time.Hour} {
		s := story.New(t, testkit.NewSealed(t))
		s.Solo.Configure(func(c *gateway.Config) {
			c.Clock = func() time.Time { return s.Solo.Clock.Now().Add(offset) }
		})

		s.Play(`una object.create {"type":"before","data":{}}
			wait 10m`)
		playSale(s)
		s.Play(`una object.create {"type":"after","data":{}}
			una object.list {} -> items.*.type=before,invoice,line,after`)
	}
}

// Queries tell objects apart by the time and the ordinal in their IDs.
func TestIDsOfConcurrentBatchesAreCountedAndReplayed(t *testing.T) {
	t.Parallel()
	s := story.New(t, testkit.New(t))

	waiting := 0
	s.Solo.DelayBatches(func(*entry.Command) {
		waiting++
		if waiting < 20 {
			s.Play(`una object.create {"type":"invoice","data":{}}` + "\n" + sale)
		}
	})

	s.Play(sale + `
		una object.count {"filter":"version = 1"} -> count=59
		una object.count {"type":"invoice","filter":"version = 1"} -> count=39`)
	s.Comply()

	replica, err := fsm.New(memdb.New(), s.Solo.Catalog)
	if err != nil {
		t.Fatal(err)
	}

	for i, data := range s.Solo.EntriesFrom(0) {
		e, err := entry.Decode(data)
		if err == nil {
			_, err = replica.Apply(uint64(i+1), 1, e)
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	if got, want := replica.Head().Digest, s.Solo.Replica.Position().Digest; got != want {
		t.Errorf("the replay of the log gives the digest %x, want %x", got, want)
	}
}

func TestIDsNeedTheirFeatureLevel(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, 12)

	create := op.Item{Op: "object.create", Input: op.JSON(`{"type":"note","data":{}}`)}
	referrer := create
	referrer.IDs = map[string]int{"/data/on": 0}

	_, err := s.Admin().Run(t.Context(), &op.Call{Items: []op.Item{create, referrer}})
	testkit.ExpectCode(t, "a batch with ids at level 12", err, fault.FeatureLevel)
}
