package catalog_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var (
	sizesObjects = flag.Int("sizes.objects", 10_000, "how many objects BenchmarkSizes goes up to, from a thousand on by tens")
	sizesShared  = flag.Int("sizes.shared", 1_000_000, "how many of them bob can see as well, by his membership")
	sizesDir     = flag.String("sizes.dir", "", "where BenchmarkSizes keeps its store, some 3 KB for an object; a temporary place when empty")
)

// BenchmarkSizes measures calls in a growing store. It fills the store through the state
// machine, in entries of 256 commands, and measures at each size.
func BenchmarkSizes(b *testing.B) {
	dir := *sizesDir
	if dir == "" {
		dir = b.TempDir()
	}
	s := &growing{loader: newLoader(b, onDisk(b, dir))}
	s.alice, s.bob = s.As(s.token), s.User("bob")
	scope, err := tenancy.Create.Call(context.Background(), s.alice, tenancy.CreateInput{Name: "all"})
	if err != nil {
		b.Fatal(err)
	}
	s.scope = scope.ID
	if _, err := tenancy.Add.Call(context.Background(), s.alice, tenancy.AddInput{ID: s.scope, PrincipalID: "bob", Role: tenancy.Viewer}); err != nil {
		b.Fatal(err)
	}
	for size := 1000; size <= *sizesObjects; size *= 10 {
		s.growTo(size)
		b.Run(fmt.Sprintf("%d", size), s.look)
	}
}

// growing is a store with objects of alice. bob can access the first of them.
type growing struct {
	*loader
	alice, bob op.Runner
	scope      urn.ID
	size       int
	// shared are the objects that bob can access.
	shared [][16]byte
}

func (s *growing) growTo(size int) {
	s.b.Helper()
	for data := s.creates(full); s.size < size; s.size += full {
		if len(s.shared) >= *sizesShared {
			s.Append(data)
			continue
		}
		made := s.run(data)
		s.share(s.scope, made)
		for _, id := range made {
			raw, _ := id.Bytes()
			s.shared = append(s.shared, raw)
		}
	}
}

// manyEntries is enough to include flushes and compactions.
const manyEntries = 40

func (s *growing) look(b *testing.B) {
	ctx := context.Background()
	b.Run("create", func(b *testing.B) {
		data := s.creates(full)
		began, n := processor(b), 0
		for b.Loop() {
			for range manyEntries {
				s.Append(data)
			}
			n += manyEntries * full
		}
		s.size += n
		b.ReportMetric(float64((processor(b)-began).Nanoseconds())/float64(n), "cpu-ns/create")
		b.ReportMetric(float64(n)/b.Elapsed().Seconds(), "creates/s")
	})
	for _, who := range []struct {
		name   string
		runner op.Runner
	}{{"owner", s.alice}, {"member", s.bob}} {
		for _, of := range []struct {
			name  string
			count int
		}{{"any", len(s.shared)}, {"hundred", 100}} {
			b.Run("get/"+who.name+"/"+of.name, s.each(of.count, func(id urn.ID) error {
				_, err := objects.Get.Call(ctx, who.runner, objects.GetInput{ID: id})
				return err
			}))
			b.Run("check/"+who.name+"/"+of.name, s.each(of.count, func(id urn.ID) error {
				v, err := access.Check.Call(ctx, who.runner, access.Question{Action: "read", ObjectID: id})
				if err == nil && !v.Allowed {
					return fmt.Errorf("%s may not read %s: %+v", who.name, id, v)
				}
				return err
			}))
		}
		b.Run("page/"+who.name, func(b *testing.B) { pages(b, who.runner) })
	}
	b.Run("verify", func(b *testing.B) {
		began, n := processor(b), uint64(0)
		for b.Loop() {
			r, err := audit.Verify.Call(ctx, s.Admin(), audit.VerifyInput{})
			if err != nil || !r.Valid {
				b.Fatalf("%+v %v", r, err)
			}
			n += r.Checked
		}
		b.ReportMetric(float64(n)/(processor(b)-began).Seconds(), "entries/cpu-s")
	})
	b.Run("memory", func(b *testing.B) {
		for b.Loop() {
		}
		b.ReportMetric(anonymous(b), "MiB-anonymous")
	})
}

// each calls fn with objects distributed over the first count.
func (s *growing) each(count int, fn func(id urn.ID) error) func(b *testing.B) {
	return func(b *testing.B) {
		b.Helper()
		b.ReportAllocs()
		began, n := processor(b), 0
		for b.Loop() {
			if err := fn(urn.FromBytes(urn.PrefixObject, s.shared[n*7919%count])); err != nil {
				b.Fatal(err)
			}
			n++
		}
		b.ReportMetric(float64((processor(b)-began).Nanoseconds())/float64(n), "cpu-ns/op")
	}
}

// pages reads pages of a hundred items near both ends of a list.
func pages(b *testing.B, as op.Runner) {
	b.Helper()
	var lists []objects.ListInput
	list := func(in objects.ListInput) string {
		page, err := objects.List.Call(context.Background(), as, in)
		if err != nil || len(page.Items) != 100 {
			b.Fatalf("a page of %d, %v", len(page.Items), err)
		}
		return string(page.NextCursor)
	}
	for _, order := range []string{"", "-created_at"} {
		in := objects.ListInput{Order: order}
		in.Limit = 100
		for ; len(lists)%8 != 7; lists = append(lists, in) {
			in.Cursor = list(in)
		}
		lists = append(lists, in)
	}
	calls := make([]op.Call, len(lists)) // apart from the reading of the answers, which the caller does
	for i, in := range lists {
		raw, err := op.Marshal(in)
		if err != nil {
			b.Fatal(err)
		}
		calls[i] = op.Call{Op: objects.List.Name, Input: raw}
	}
	b.ReportAllocs()
	began, n := processor(b), 0
	for b.Loop() {
		if _, err := as.Run(context.Background(), &calls[n%len(calls)]); err != nil {
			b.Fatal(err)
		}
		n++
	}
	b.ReportMetric(float64((processor(b)-began).Nanoseconds())/float64(n), "cpu-ns/op")
}

// anonymous returns the anonymous memory of the process in MiB.
func anonymous(b *testing.B) float64 {
	b.Helper()
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		b.Skip(err)
	}
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	kib, err := strconv.Atoi(strings.Fields(rest)[0])
	if err != nil {
		b.Fatal(err)
	}
	return float64(kib) / 1024
}
