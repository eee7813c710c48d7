package gateway_test

import (
	"context"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// cutOffLog gets the results of its proposals, but none of their revisions.
type cutOffLog struct{ gateway.Log }

func (cutOffLog) WaitRevision(context.Context, uint64) error {
	return fault.New(fault.NoLeader, "the node is cut off")
}

// The trail has the denial, so the error must not claim that the command never reached the log.
func TestRefusalWithoutItsStateHasAnUnknownOutcome(t *testing.T) {
	l := newLibrary(t)
	call := &op.Call{
		Op: objects.Update.Name, Input: op.JSON(`{"id":"` + string(l.note) + `","data":{}}`), Token: l.Token("eve"),
	}

	_, err := over(t, l.Solo, l.Solo).Run(t.Context(), call)
	testkit.ExpectCode(t, "an update on a connected node", err, fault.NotFound)

	_, err = over(t, l.Solo, cutOffLog{l.Solo}).Run(t.Context(), call)
	testkit.ExpectCode(t, "an update on a node that is cut off", err, fault.OutcomeUnknown)
}
