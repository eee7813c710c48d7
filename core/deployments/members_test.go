package deployments_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// A target has no transfer. Its scope decides access, also for the principal that created it.
func TestFormerMembersSeeNoConfig(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		in := deploymentObject{"name": "web", "scope_id": w.site, "config": deploymentObject{"host": "internal-name"}}
		target := w.id("ann", "target.create", in)
		deployment := w.id("ann", "deployment.create", deploymentObject{"id": target})
		before := strconv.FormatUint(w.Published(), 10)

		reads := []struct {
			op string
			in deploymentObject
		}{
			{"target.get", deploymentObject{"id": target}},
			{"deployment.get", deploymentObject{"id": deployment}},
			{"temporal.history", deploymentObject{"entity": "target", "id": target}},
		}
		for _, read := range reads {
			if shown := text(w.Call(w.as("ann"), read.op, read.in)); !strings.Contains(shown, "internal-name") {
				t.Errorf("%s by a member: got %s, want the config", read.op, shown)
			}
		}

		w.remove("ann")
		for _, read := range reads {
			for _, at := range []string{"", before} {
				_, err := testkit.Try(t, w.as("ann"), op.Call{Op: read.op, At: at}, read.in)
				testkit.ExpectCode(t, fmt.Sprintf("%s at %q by the former member", read.op, at), err, fault.NotFound)
			}
		}

		listed := text(w.Call(w.as("ann"), "target.list", deploymentObject{"all": true}))
		if strings.Contains(listed, target) {
			t.Errorf("target.list by the former member: got %s, want no target", listed)
		}
	})
}

func TestGuestsSeeNoConfig(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		deployment := w.deploy(target)
		w.join("dan", "guest")

		w.Refused(fault.NotFound, w.as("dan"), "target.get", deploymentObject{"id": target})
		w.Refused(fault.NotFound, w.as("dan"), "deployment.get", deploymentObject{"id": deployment})
		w.has(deployment, deploymentObject{"config": deploymentObject{"host": "internal-name"}})
	})
}
