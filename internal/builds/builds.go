// Package builds waits until the leader has applied new guards to the objects that exist already. It uses only public
// operations.
package builds

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/sleep"
)

// The pauses between two looks at a build.
const (
	firstPause = 2 * time.Millisecond
	lastPause  = 500 * time.Millisecond
)

// maxExamples limits the objects that a finding names.
const maxExamples = 5

// Await calls done until it returns true or an error. It calls slow once if that takes a while.
func Await(ctx context.Context, slow func(), done func() (bool, error)) error {
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		if ok, err := done(); ok || err != nil {
			return err
		}

		if !sleep.For(ctx, pause) {
			return ctx.Err()
		}

		if pause < lastPause && 2*pause >= lastPause {
			slow()
		}
	}
}

// AwaitContract waits until no reference and no grant of a type's contract is being built, and returns the contract.
func AwaitContract(ctx context.Context, runner op.Runner, typ string, slow func()) (contract.Contract, error) {
	var c contract.ContractVersion
	err := Await(ctx, slow, func() (_ bool, err error) {
		c, err = contract.Get.Call(ctx, runner, contract.GetInput{Type: typ})
		return !c.IsBuilding(), err
	})
	if err != nil {
		return c.Contract, fmt.Errorf("the builds of the contract have an unknown status; see weir contract get: %w", err)
	}

	return c.Contract, nil
}

// Failures returns an error for each reference and each grant whose build has failed.
func Failures(c contract.Contract) (err error) {
	for _, name := range slices.Sorted(maps.Keys(c.Grants)) {
		if b := c.Grants[name].Build; b != nil && b.Status == contract.BuildFailed {
			const format = "the build of the grant %s has failed with the cause %s; repair or purge the damaged " +
				"object, and give the grant another name"
			err = errors.Join(err, fmt.Errorf(format, name, b.Cause))
		}
	}

	for _, r := range c.References {
		if r.Build != nil && r.Build.Status == contract.BuildFailed {
			const format = "the build of the reference %s has failed with the cause %s; %s"
			err = errors.Join(err, fmt.Errorf(format, r.Path, r.Build.Cause, fixOf(r.Build.Cause)))
		}
	}

	return err
}

func fixOf(cause string) string {
	switch cause {
	case contract.CauseUnreadable:
		return "repair or purge the damaged object, and run the command again with existing: true"
	case contract.CauseRenamed:
		return "run the command again with existing: true, which needs the permission data.write"
	default:
		return "to repeat it, run the command again"
	}
}

// Dangling returns a finding if the build of a reference has met values without a valid target.
func Dangling(r contract.ObjectReference) (op.GuardFinding, bool) {
	b := optional.Or(r.Build, contract.ReferenceBuild{})
	if !optional.Or(b.HasDangling, false) {
		return op.GuardFinding{}, false
	}

	x := op.GuardFinding{
		Code: "reference-dangling", Pointer: "/references", Detail: "some objects have no valid target at " + r.Path,
		Fix: "list them with weir contract check, and add --all-data if you have the permission data.read",
	}

	if b.Dangling != nil {
		const format = "%d of %d objects have no valid target at %s"
		x.Detail = fmt.Sprintf(format, *b.Dangling, optional.Or(b.Examined, 0), r.Path)
	}

	if shown := b.ObjectIDs[:min(len(b.ObjectIDs), maxExamples)]; len(shown) > 0 {
		x.Detail += ", such as " + strings.Join(slicesx.Strings(shown), ", ")
	}

	return x, true
}
