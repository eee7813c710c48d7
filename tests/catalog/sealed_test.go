package catalog_test

import (
	"bytes"
	"regexp"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// Each operation whose answer has the seed's note also has it in a store that seals, and none shows a reference in its place.
func TestSealedContentIsInAllAnswers(t *testing.T) {
	size.Long(t)
	t.Parallel()
	reference, content := regexp.MustCompile(`"obj_\w{32} \d+ \w{64}`), regexp.MustCompile(`"(draft|final|hello.txt)"`)
	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		if o.Internal {
			return
		}
		plain := play(t, testkit.New(t), seed, sc).must(sc.call)
		if !o.TakesContent && !content.Match(plain) {
			return
		}
		p := play(t, testkit.NewSealed(t), seed, sc)
		sealed := p.must(sc.call)
		if reference.Match(sealed) || len(content.FindAll(sealed, -1)) != len(content.FindAll(plain, -1)) {
			t.Errorf("the answer is %s\nwithout sealing it is %s", sealed, plain)
		}
		if o.TakesContent && bytes.Contains(bytes.Join(p.Entries, nil), []byte(`"title":`)) {
			t.Error("the log has content")
		}
	})
}
