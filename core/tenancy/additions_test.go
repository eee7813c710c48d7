package tenancy_test

import (
	"math"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
)

// searchWork returns the work of a search through the objects of the organization that finds no addition.
func searchWork(t *testing.T, s tenants.Scripted) (work int64) {
	t.Helper()

	revision := s.Solo.Engine.Published()
	s.Script.Change(func(tx *op.Tx) {
		search := &op.AdditionSearch{
			Tx: tx, Before: tx.Past(revision), Creator: urn.ID(s.Names["una"]), MaxWork: math.MaxInt64,
		}
		start := tx.Work()
		if tenancy.HasObjectsOfOthers(search, urn.ID(s.Names["org"])) {
			t.Error("search since the newest revision: got an addition, want none")
		}
		work = tx.Work() - start
	})

	return work
}

// A search that runs out of work refuses the rollback.
func TestObjectsOfAMemberAreSearchedOnce(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(strings.Repeat(`otto@org object.create {"type":"note","data":{}}`+"\n", 20))
	once := searchWork(t, s)

	s.Play(`
		host membership.change_role {"id":"$otto_mem","new_role":"editor"} otto_mem=id
		host membership.change_role {"id":"$otto_mem","new_role":"admin"}`)
	if got := searchWork(t, s); got >= 2*once {
		t.Errorf("search after two changes of a role: got the work %d, want less than twice %d", got, once)
	}
}

func TestTeamWithoutARoleIsNotSearchedForMembers(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(`una principal.create {"kind":"team","org_id":"$org"} team=id`)
	want := searchWork(t, s)

	s.Play(`una relationship.add {"parent_id":"$team","child_id":"$otto"}`)
	if got := searchWork(t, s); got != want {
		t.Errorf("search after the team got a member: got the work %d, want %d", got, want)
	}
}
