package review_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/tests/testkit"
)

// sharing is a store in which the administrator shares objects.
type sharing struct {
	*testkit.Solo
	tb testing.TB
}

// share returns a new object and a new scope that it is shared into with the level admin.
func (s sharing) share() (object, scope urn.ID) {
	object = testkit.Do(s.tb, s.Admin(), objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	scope = testkit.Do(s.tb, s.Admin(), tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	testkit.Do(s.tb, s.Admin(), tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: object, Level: "admin"})
	return object, scope
}

// groupIn returns a new group that is a viewer of a scope.
func (s sharing) groupIn(scope urn.ID) urn.ID {
	group := testkit.Do(s.tb, s.Admin(), identity.Create.Call, identity.CreateInput{Kind: relation.KindGroup}).ID
	testkit.Do(s.tb, s.Admin(), tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: group})
	return group
}

func onDisk(b *testing.B) storage.Engine {
	b.Helper()
	db, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := db.Close(); err != nil {
			b.Error(err)
		}
	})
	return db
}

// BenchmarkWho measures the first page of 20,000 readers, without cached rows or decisions.
func BenchmarkWho(b *testing.B) {
	s := sharing{testkit.Bare(b, onDisk(b)), b}
	direct, scope := s.share()
	byGroup, other := s.share()
	group := s.groupIn(other)
	for i := range 20_000 {
		user := testkit.Do(s.tb, s.Admin(), identity.Create.Call, identity.CreateInput{ID: urn.ID(fmt.Sprint("user", i)), Kind: identity.KindUser}).ID
		testkit.Do(s.tb, s.Admin(), tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: user})
		testkit.Do(s.tb, s.Admin(), relation.Add.Call, relation.AddInput{ParentID: group, ChildID: user})
	}
	for name, object := range map[string]urn.ID{"members": direct, "group": byGroup} {
		b.Run(name, func(b *testing.B) {
			in := review.WhoInput{ID: object}
			for b.Loop() {
				if page := testkit.Do(b, s.Admin(), review.Readers.Call, in); len(page.Items) != in.Size() {
					b.Fatalf("%d readers", len(page.Items))
				}
			}
		})
	}
}

// BenchmarkHistory measures all pages of a history with 1,000 changes, without the audit index.
func BenchmarkHistory(b *testing.B) {
	s := sharing{testkit.Bare(b, onDisk(b)), b}
	object, scope := s.share()
	group := s.groupIn(scope)
	s.User("bob")
	for range 500 {
		r := testkit.Do(s.tb, s.Admin(), relation.Add.Call, relation.AddInput{ParentID: group, ChildID: "bob"})
		testkit.Do(s.tb, s.Admin(), relation.Remove.Call, relation.RemoveInput{ID: r.ID})
	}
	for b.Loop() {
		in, items := review.HistoryInput{PrincipalID: "bob", ObjectID: object, Paging: op.Paging{Limit: 200}}, 0
		for more := true; more; {
			page := testkit.Do(s.tb, s.Admin(), review.History.Call, in)
			in.Cursor, more, items = string(page.NextCursor), page.HasMore, items+len(page.Items)
		}
		if items != 1001 {
			b.Fatalf("%d items", items)
		}
	}
}
