package branch_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestRequestsAndReasons(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/requests.txt", newWorld)
}

func TestScopesAndAuthorsOfNewObjects(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/destinations.txt", newWorld)
}

func TestReferrersOfDeletions(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/referrers.txt", newWorld)
}

// The rehearsal searches these referrers, since the log examines only the first ones.
func TestAReferrerBehindManyHiddenOnes(t *testing.T) {
	t.Parallel()
	s := newWorld(t, testkit.New(t))
	notes := strings.Repeat(`,{"type":"note","data":{"on":"$one"}}`, 150)[1:]
	s.Play(fmt.Sprintf(`root contract.set {"type":"note","schema":{},"references":[%s]}
pat object.create_many {"items":[%s]}
zoe+b object.delete {"id":"$one"}
zoe environment.diff {"id":"$b"} s=items.0.state -> items.0.cascades=false items.0.referrers.count=0
zoe object.create_many {"items":[%[2]s]}
zoe environment.merge {"id":"$b","items":[{"id":"$one","state":"$s"}]} -> version-conflict
zoe environment.diff {"id":"$b"} s=items.0.state -> items.0.referrers.count=150 items.0.referrers.ids.#=100
zoe object.create {"type":"note","data":{"on":"$one"}} late=id
zoe environment.merge {"id":"$b","items":[{"id":"$one","state":"$s"}]} -> version-conflict
zoe object.delete {"id":"$late"}
zoe environment.merge {"id":"$b","items":[{"id":"$one","state":"$s"}]} -> items.0.referrers.count=150`,
		`{"path":"data.on","type":"ticket","on_delete":"cascade"}`, notes))
}

// Both searches of the rollback pass the order, and the second one reads its referrers from the cache.
func TestAnUndoFindsAReferrerBehindManyHiddenOnes(t *testing.T) {
	t.Parallel()
	s := newWorld(t, testkit.New(t))
	hidden := strings.Repeat(`,{"type":"line","data":{"on":"$order"}}`, 300)[1:]
	s.Play(`root contract.set {"type":"order","schema":{},"references":[` +
		`{"path":"data.a","type":"note","on_delete":"cascade"},{"path":"data.b","type":"note","on_delete":"cascade"}]}
		root contract.set {"type":"line","schema":{},"references":[` +
		`{"path":"data.on","type":"order","on_delete":"cascade"}]}
		zoe%m object.create {"type":"note","data":{}} first=id
		zoe%m object.create {"type":"note","data":{}} second=id
		zoe object.create {"type":"order","data":{"a":"$first","b":"$second"},"scope_id":"$team"} order=id
		pat object.create_many {"items":[` + hidden + `]}
		zoe object.create {"type":"line","data":{"on":"$order"}} line=id
		zoe rollback.create {"request_id":"m","mode":"overwrite","dry_run":true} -> cascades.*=$order,$line`)
}

// proposeChain proposes the deletion of 110 tickets, each of which refers to the one before. The last one has 2,000
// referrers of a principal.
func proposeChain(t *testing.T, owner string) *story.Store {
	t.Helper()
	s := newWorld(t, testkit.New(t))
	s.Play(`root contract.set {"type":"ticket","schema":{},"references":[` +
		`{"path":"data.on","type":"ticket","on_delete":"cascade"}]}
		zoe object.get {"id":"$one"} last=id`)

	for range 110 {
		s.Play(`zoe+b object.delete {"id":"$last"}
			zoe object.create {"type":"ticket","data":{"on":"$last"},"scope_id":"$team"} last=id`)
	}

	referrers := strings.Repeat(`,{"type":"ticket","data":{"on":"$last"}}`, 200)[1:]
	for range 10 {
		s.Play(owner + ` object.create_many {"items":[` + referrers + `]}`)
	}

	return s
}

func TestTheDeletionsOfOneCallShareALimitOfReferrers(t *testing.T) {
	size.Long(t)
	t.Parallel()
	s := proposeChain(t, "zoe")

	s.Play(`zoe environment.diff {"id":"$b","limit":200} -> has_more=true`)
	items := reviewAll(t, s)
	s.Play(mergeOf(items) + " -> ~referrers-unchecked")
}

func TestHiddenReferrersCountTowardsNoLimit(t *testing.T) {
	t.Parallel()
	s := proposeChain(t, "pat")

	s.Play(`zoe environment.diff {"id":"$b","limit":200} -> has_more=false items.#=110`)
	s.Play(mergeOf(reviewAll(t, s)) + " -> items.0.referrers.count=110 !~unchecked")
}
