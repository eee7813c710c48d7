package webhook

import (
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// dropBatch is the number of rows that one command deletes.
const dropBatch = 200

// backlog is one of the two outbox destinations of an endpoint.
type backlog struct {
	// deadline continues drop. Its ID is the endpoint and the revision.
	deadline, suffix string
}

var (
	messageBacklog = backlog{"webhook_messages", messageSuffix}
	retryBacklog   = backlog{"webhook_retries", ""}

	_ = op.NewDeadline(Ops, op.Deadline{Kind: messageBacklog.deadline, Cause: ownerOf, Handle: messageBacklog.continueDrop})
	_ = op.NewDeadline(Ops, op.Deadline{Kind: retryBacklog.deadline, Cause: ownerOf, Handle: retryBacklog.continueDrop})
)

// drop deletes the waiting rows from before a revision, in batches.
func (b backlog) drop(tx *op.Tx, endpoint urn.ID, revision uint64) {
	var old []urn.ID
	outbox.Each(tx, outbox.Webhook, string(endpoint)+b.suffix, outbox.Waiting, func(r *outbox.Row) bool {
		state.Charge(tx, state.RecordWork)
		if r.Revision < revision {
			old = append(old, r.ID)
		}
		return len(old) < dropBatch
	})
	for _, id := range old {
		outbox.Delete(tx, id)
	}
	if len(old) == dropBatch {
		deadline.Set(tx, b.deadline, string(endpoint)+" "+strconv.FormatUint(revision, 10), tx.Time())
	}
}

func (b backlog) continueDrop(tx *op.Tx, id string) error {
	endpoint, digits, _ := strings.Cut(id, " ")
	revision, err := strconv.ParseUint(digits, 10, 64)
	b.drop(tx, urn.ID(endpoint), revision)
	return err
}

// ownerOf returns the owner of the endpoint with which the ID of a deadline begins.
func ownerOf(v state.View, id string) urn.ID {
	endpoint, _, _ := strings.Cut(id, " ")
	return state.OrZero(Find(v, urn.ID(endpoint))).OwnerID
}
