package branch_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestPromotions(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/promotions.txt", newWorld)
}

func TestAllPromotesInSteps(t *testing.T) {
	t.Parallel()
	s := newWorld(t, testkit.New(t))
	s.Play(`ada environment.create {"name":"plain"} plain=id`)
	s.Play(strings.Repeat(`ada object.create {"type":"note","data":{},"environment_id":"$plain"}`+"\n", 400))
	s.Play(`ada environment.promote {"id":"$plain","all":true,"dry_run":true} next=next_cursor -> items.#=200 has_more=true
ada environment.promote {"id":"$plain","all":true,"dry_run":true,"cursor":"$next"} -> items.#=200 has_more=
ada environment.promote {"id":"$plain","all":true} -> items.#=200 next_cursor=$next
ada environment.promote {"id":"$plain","all":true} -> items.#=200 has_more=
ada environment.objects {"id":"$plain"} -> items.#=0`)
}
