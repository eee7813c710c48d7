package rewrite

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"sync"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// randomDigits is the length of the random part of a request ID. Eight digits of a checksum follow.
const randomDigits = 24

// history finds the objects that a request has changed in the audit trail.
type history struct {
	runner op.Runner
	// id is the request ID.
	id string
	// changed has the IDs of the objects and drafts that were found so far.
	changed sync.Map
	// since is the time of the newest entry that refresh has read.
	since state.Time
}

// openHistory returns the history of a new request, or of one to resume.
func openHistory(ctx context.Context, runner op.Runner, resume string, branch urn.ID) (*history, error) {
	me, err := identity.Me.Call(ctx, runner, identity.MeInput{Admit: identity.AdmitObjects})
	if err != nil {
		return nil, &failure.CallError{Err: err}
	}

	// A wrong ID, or another principal's, has no visible history, so all objects would be changed again.
	withChecksum := func(random string) string {
		sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %s", random, me.ID, branch))
		return audit.RowsPrefix + random + hex.EncodeToString(sum[:4])
	}

	if resume == "" {
		var random [randomDigits / 2]byte
		_, _ = rand.Read(random[:]) // never fails
		return &history{runner: runner, id: withChecksum(hex.EncodeToString(random[:]))}, nil
	}

	digits := strings.TrimPrefix(resume, audit.RowsPrefix)
	if len(digits) < randomDigits || withChecksum(digits[:randomDigits]) != resume {
		return nil, &failure.UsageError{
			Key: "--resume", Problem: "is not the request ID of one of your rewrites",
			Fix: "copy the ID that the rewrite has printed, and use the same principal and the same --branch",
		}
	}

	return &history{runner: runner, id: resume}, nil
}

// has reports whether the entries that were read so far include a change of an object.
func (h *history) has(o *objects.Object) bool {
	_, found := h.changed.Load(recordedID(o))
	return found
}

// recordedID returns the target of the audit entries for the changes of an object.
func recordedID(o *objects.Object) urn.ID {
	if o.Draft != nil {
		return o.Draft.ID
	}

	return o.ID
}

// refresh reads the entries since its last call. Only one call may run at a time.
func (h *history) refresh(ctx context.Context) error {
	newest, err := h.read(ctx, audit.Filter{Since: h.since})
	if err != nil || newest == "" {
		return err
	}

	return h.since.UnmarshalText([]byte(newest))
}

// refreshObject reads the entries about one object.
func (h *history) refreshObject(ctx context.Context, o *objects.Object) error {
	_, err := h.read(ctx, audit.Filter{TargetID: recordedID(o)})
	return err
}

// read adds the changes of the request that pass a filter, and returns the time of the last one.
func (h *history) read(ctx context.Context, filter audit.Filter) (newest string, _ error) {
	filter.RequestID = h.id
	in := audit.EntriesInput{Filter: filter, Changes: true, Paging: op.Paging{Limit: op.MaxLimit}}

	for e, err := range client.Pages(ctx, h.runner, audit.Entries, in) {
		if err != nil {
			return "", err
		}

		newest = e.Timestamp
		if e.Operation == objects.Patch.Name && e.Entity == op.EntityObject {
			h.changed.Store(e.TargetID, nil)
		}
	}

	return newest, nil
}
