package branches_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestMergeKeepsBothSidesAndChecksConditions(t *testing.T) {
	r := newReviewer(t)
	id := r.create("", `{"n":100}`)
	r.store.Call(r.in(r.branch), "object.modify", `{"id":%q,"if":"data.n >= 30","add":{"data.n":-30}}`, id)

	r.patch("", id, `{"n":20}`)
	r.expect(5, "environment merge cleanup --resolve both --yes", "no longer true", "--except "+id)

	r.patch("", id, `{"n":50}`)
	r.expect(0, "environment merge cleanup --resolve both --yes", "both:     20", "data.n >= 30")
	testkit.EqualText(t, r.live("data.n = 20"), 1)
}
