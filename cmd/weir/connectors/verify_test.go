package connectors

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/reconcile"
)

func TestOnlySignedTrailsAgree(t *testing.T) {
	t.Parallel()
	for want, remote := range map[string]reconcile.Export{
		"the trails agree": {Signed: 9, Entries: 5},
		"partly proven":    {Signed: 9, Entries: 5, Unsigned: 2},
		"unproven":         {Entries: 5, Unsigned: 5},
	} {
		text := describeReport(&reconcile.Report{Valid: true, Local: reconcile.Export{Signed: 9, Entries: 5}, Remote: remote})
		if !strings.Contains(text, want) || strings.Contains(text, "agree") != (remote.Unsigned == 0) {
			t.Errorf("want %q in\n%s", want, text)
		}
	}
}
