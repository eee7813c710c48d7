package bootstrap

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/cluster/gossip"
)

func TestNodeSaysHowManyAreMissing(t *testing.T) {
	b := &Bootstrapper{Options: Options{Expect: 3}}
	if err := b.form(t.Context(), []gossip.Meta{{Expect: 3}, {Expect: 3}}); err == nil || !strings.Contains(err.Error(), "2 of the 3 nodes") {
		t.Errorf("got %v", err)
	}
}
