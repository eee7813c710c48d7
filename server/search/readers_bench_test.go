package search_test

import (
	"flag"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/references"
)

var readerObjects = flag.Int("objects", 2000, "the number of objects of BenchmarkReaders")

// tickets are objects of ann in an organization, which are shared into a scope.
type tickets struct {
	*store
	org, scope urn.ID
	ids        []urn.ID
}

// readerKinds give a user access to all tickets. The others are compared with the first one.
var readerKinds = []struct {
	name  string
	admit func(all *tickets, reader urn.ID)
}{
	{"member", func(all *tickets, reader urn.ID) {
		all.join(reader)
		all.must(ann, "scope.add_member", input{"id": all.scope, "principal_id": reader, "role": "viewer"})
	}},
	{"tuples", func(all *tickets, reader urn.ID) {
		all.join(reader)
		all.giveTuples(reader)
	}},
	{"offered", (*tickets).giveTuples},
	{"team", func(all *tickets, reader urn.ID) {
		all.join(reader)
		team := all.must(ann, "principal.create", input{"kind": "team", "org_id": all.org}).ID
		all.must(ann, "relationship.add", input{"parent_id": team, "child_id": reader})
		all.giveTuples(team)
	}},
	{"grant", func(all *tickets, reader urn.ID) {
		all.join(reader)
		all.grantToAssignee()
	}},
}

func (all *tickets) join(reader urn.ID) {
	membership := all.must(ann, "scope.add_member", input{"id": all.org, "principal_id": reader, "role": "member"}).ID
	all.must(reader, "offer.accept", input{"id": membership})
}

// assignee is the last of the readers. All tickets name it.
var assignee = user(5)

// grantToAssignee declares a grant, and runs its build.
func (all *tickets) grantToAssignee() {
	all.must(root, "principal.permit", input{"id": root, "permission": "data.read"})
	grants := input{"assignee": input{"to": "data.assignee"}}
	all.must(root, "contract.set", input{"type": "ticket", "schema": input{}, "grants": grants})

	var turns references.Turns
	for more := true; more; {
		var err error
		if more, err = references.Step(all.t.Context(), all.Gateway, &turns); err != nil {
			all.t.Fatal(err)
		}
	}
}

func (all *tickets) giveTuples(subject urn.ID) {
	const callers = 64 // their commands share entries of the log
	failures := make(chan error, callers)
	for first := range callers {
		go func() {
			var err error
			for i := first; i < len(all.ids) && err == nil; i += callers {
				err = all.try(all.t.Context(), ann, op.Call{Op: tuple.Create.Name}, tupleOf(subject, "viewer", all.ids[i]), nil)
			}

			failures <- err
		}()
	}

	for range callers {
		if err := <-failures; err != nil {
			all.t.Fatal(err)
		}
	}
}

func newTickets(b *testing.B) *tickets {
	b.Helper()

	db, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}

	b.Cleanup(func() { _ = db.Close() })
	solo := testkit.Bare(b, rowcache.New(db, 64<<20, key.Hot))
	solo.Search.Limit = 1 << 30
	all := &tickets{store: &store{Solo: solo, t: b, tokens: map[urn.ID]string{root: solo.Root, ann: solo.Token(ann)}}}
	all.org = all.must(ann, "org.create", input{}).Org.ID
	all.scope = all.must(ann, "scope.create", input{"name": "tickets", "parent_id": all.org}).ID

	for len(all.ids) < *readerObjects {
		var items []input
		for i := len(all.ids); i < min(len(all.ids)+500, *readerObjects); i++ {
			data := input{"n": i * 7919 % *readerObjects, "status": i % 5, "text": []string{"printer", "screen", "chair"}[i%3]}
			data["assignee"] = assignee
			items = append(items, input{"type": "ticket", "data": data})
		}

		var out created
		call := op.Call{Op: "object.create_many", Trace: op.Trace{OrgID: all.org}}
		if err := all.try(b.Context(), ann, call, input{"scope_id": all.scope, "items": items}, &out); err != nil {
			b.Fatal(err)
		}

		for _, item := range out.Items {
			all.ids = append(all.ids, item.ID)
		}
	}

	return all
}

// ask runs a query, and reports whether it was answered for all tickets.
func (all *tickets) ask(reader urn.ID, name string, in input) bool {
	var out struct {
		Items   []struct{}
		Count   int
		Omitted bool `json:"offers_omitted"`
	}
	err := all.try(all.t.Context(), reader, op.Call{Op: name}, in, &out)
	if err != nil && !fault.Is(err, fault.IndexNotReached) {
		all.t.Fatal(err)
	}

	return err == nil && !out.Omitted && (len(out.Items) == 50 || out.Count == len(all.ids))
}

// cpuTime returns the CPU time of a function in ms.
func cpuTime(fn func()) float64 {
	now := func() time.Duration {
		var u syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it cannot fail for this process

		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}

	start := now()
	calls := 0
	for ; now()-start < 20*time.Millisecond; calls++ {
		fn()
	}

	return (now() - start).Seconds() * 1000 / float64(calls)
}

// BenchmarkReaders reports the median CPU time of queries for each kind of access to the same objects.
func BenchmarkReaders(b *testing.B) {
	all := newTickets(b)
	for i, kind := range readerKinds {
		all.tokens[user(1+i)] = all.Token(user(1 + i))
		kind.admit(all, user(1+i))
	}

	for _, q := range []struct {
		name, op string
		in       input
	}{
		{"ordered", "object.list", input{"type": "ticket", "order": "data.n"}},
		{"filtered", "object.list", input{"type": "ticket", "order": "-data.n", "filter": "data.status = 3"}},
		{"searched", "object.list", input{"type": "ticket", "search": "printer"}},
		{"filtered count", "object.count", input{"type": "ticket", "filter": "data.n >= 0"}},
		{"plain count", "object.count", input{"type": "ticket"}},
	} {
		b.Run(q.name, func(b *testing.B) {
			for i, kind := range readerKinds {
				for attempt := 0; !all.ask(user(1+i), q.op, q.in); attempt++ { // the cache is being loaded
					if attempt == 30 {
						b.Fatalf("the reader %q gets no whole answer", kind.name)
					}
				}
			}

			runtime.GC()
			times := make([][]float64, len(readerKinds))
			for b.Loop() {
				for i := range readerKinds {
					times[i] = append(times[i], cpuTime(func() { all.ask(user(1+i), q.op, q.in) }))
				}
			}

			b.ReportMetric(0, "ns/op")
			for i, kind := range readerKinds {
				slices.Sort(times[i])
				b.ReportMetric(times[i][len(times[i])/2], kind.name+"-ms")
			}
		})
	}
}
