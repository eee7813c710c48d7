package fault_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
)

var (
	tooLong = fault.Reason("test-too-long", "is too long")
	_       = fault.Reason("test of %s (%d): %s", "%s failed %s times: %s")
	_       = fault.Reason("test of %s ended", "%s is over")
)

func TestExplain(t *testing.T) {
	for stored, want := range map[string]string{
		tooLong:                           "is too long",
		"test of a% (3): " + tooLong:      "a% failed 3 times: is too long",
		"test of a: other":                "test of a: other",
		"no test of a (3): other":         "no test of a (3): other",
		"a text that contains " + tooLong: "a text that contains test-too-long",
		"test of a ended":                 "a is over",
		"test of a ended early":           "test of a ended early",
		"":                                "",
	} {
		if got := fault.Explain(stored); got != want {
			t.Errorf("%q is shown as %q, want %q", stored, got, want)
		}
	}
}

// A detail can begin with the name of an unknown field, which any caller chooses.
func TestExplainMatchesOneFormat(t *testing.T) {
	rest := strings.Repeat("test of a (3): ", 20000)
	if got := fault.Explain("test of a (3): " + rest); got != "a failed 3 times: "+rest {
		t.Errorf("an argument was changed: %.60s", got)
	}
}

func TestExplainedCopiesTheFault(t *testing.T) {
	f := fault.New(fault.ValidationFailed, "name %s", tooLong).At(fault.Item{Pointer: "/name", Detail: tooLong})
	shown := f.Explained()
	if shown.Detail != "name is too long" || shown.Items[0].Detail != "is too long" || shown.Status() != f.Status() {
		t.Errorf("shown as %+v", *shown)
	}
	if f.Detail != "name "+tooLong || f.Items[0].Detail != tooLong {
		t.Errorf("the original changed to %+v", *f)
	}
	if shown.Explained() != shown {
		t.Error("a fault without a reason was copied")
	}
}

func TestReasonIsDeclaredOnce(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("a second declaration was accepted")
		}
	}()
	fault.Reason(tooLong, "is another text")
}
