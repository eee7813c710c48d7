package catalog_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

// Benchmarks of frequent calls on one node, without network and Raft: the cost of gateway,
// state machine and engine.

func store(b *testing.B) *testkit.Solo {
	b.Helper()
	return testkit.Bare(b, rowcache.New(onDisk(b, b.TempDir()), 64<<20, key.Hot))
}

var note = op.JSON(`{"text":"` + strings.Repeat("x", 245) + `"}`)

func BenchmarkObjectCreate(b *testing.B) {
	ctx := context.Background()
	alice := store(b).User("alice")
	for b.Loop() {
		if _, err := objects.Create.Call(ctx, alice, objects.CreateInput{Type: "note", Data: note}); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkObjectCreateUnique creates objects with distinct values, without a unique constraint and under one.
func BenchmarkObjectCreateUnique(b *testing.B) {
	for _, typ := range []string{"free", "constrained"} {
		b.Run(typ, func(b *testing.B) {
			s := store(b)
			in := unique.CreateInput{Paths: []string{"data.email"}, Per: unique.PerCluster, IgnoreCase: true}
			in.Type, in.Name = "constrained", "email"
			if _, err := unique.Create.Call(b.Context(), s.Admin(), in); err != nil {
				b.Fatal(err)
			}
			alice := s.User("alice")
			for i := 0; b.Loop(); i++ {
				data := fmt.Appendf(nil, `{"email":"user%d@example.org",%s`, i, note[1:])
				if _, err := objects.Create.Call(b.Context(), alice, objects.CreateInput{Type: typ, Data: data}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkObjectGet(b *testing.B) {
	ctx := context.Background()
	alice := store(b).User("alice")
	o, err := objects.Create.Call(ctx, alice, objects.CreateInput{Type: "note", Data: note})
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if _, err := objects.Get.Call(ctx, alice, objects.GetInput{ID: o.ID}); err != nil {
			b.Fatal(err)
		}
	}
}
