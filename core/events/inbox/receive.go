package inbox

import (
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// maxBody is the maximum size of a request body in bytes.
const maxBody = 64 << 10

// ReceiveInput is a request of another system.
type ReceiveInput struct {
	ID urn.ID `json:"id" op:"path,id=inb" doc:"ID of the source"`
	op.SignedRequest
	Message op.Digest `json:"message,omitzero" op:"prepared" doc:"digest of the ID of the message"`
	Data    op.JSON   `json:"data,omitempty" op:"prepared" doc:"the verified body"`
	Hops    *uint64   `json:"hops,omitempty" op:"prepared,schema=2,since=11" doc:"the header Weir-Hops"`
}

// Receipt is the result of Receive.
type Receipt struct {
	EventID   urn.ID `json:"event_id" doc:"the event of the message"`
	Duplicate bool   `json:"duplicate,omitempty" doc:"whether the message was received before; the status is then 200"`
}

// Receive turns a signed request into an event.
var Receive = op.NewCommand(Ops, op.Spec[ReceiveInput, Receipt]{
	Name:    "receive",
	Schema:  2,
	Since:   events.Since,
	Summary: "Receive a signed webhook from another system.",
	Doc: "The HTTP body is the message itself: a JSON object of up to 64 KiB, signed as the scheme of the source requires. Credentials and " +
		"the query string are ignored. A message that is repeated within 24 hours creates no second event.",
	Route:  "POST /v1/inbox/{id}",
	Status: 202,
	Access: op.Open("create"),
	Faults: []fault.Code{
		fault.NotFound, fault.Unauthenticated, fault.UnsupportedMediaType, fault.PayloadTooLarge, fault.ScopeFrozen, fault.OrgNotActive,
		fault.DependencyUnavailable, fault.LimitExceeded,
	},
	Example: ReceiveInput{ID: example.ID, SignedRequest: op.SignedRequest{Body: `{"action":"opened"}`}},
	Result:  Receipt{EventID: events.Example.ID},
	Undo:    op.Final("receivers may have acted on the event"),
	Signed:  true,
	Alone:   true,
	Prepare: func(env op.Env, in *ReceiveInput) (string, error) {
		if len(in.Body) > maxBody {
			return "", fault.New(fault.PayloadTooLarge, "the body can have at most %d bytes", maxBody)
		}
		return "", op.Inspect(env, func(v *op.View) error { return in.prepare(v, env) })
	},
	Inbound: func(v *op.View, in ReceiveInput) (urn.ID, op.JSON) { return OwnerOf(v, in.ID), in.Data },
	Screen: func(v *op.View, in ReceiveInput) error {
		_, err := findOpen(v, in.ID)
		return err
	},
}, func(tx *op.Tx, in ReceiveInput) (Receipt, error) {
	s, err := findOpen(tx.View(), in.ID)
	if err != nil {
		return Receipt{}, err
	}
	return once(tx, s.ID, in.Message, func() urn.ID {
		r := op.Record{
			Action: events.ActionReceive, Operation: "inbox.receive", TargetType: Entity, TargetID: s.ID, ScopeID: s.ScopeID,
			By: &op.Actor{Caller: op.Caller{ID: s.OwnerID}},
		}
		if in.Hops != nil {
			r.Metadata = []fault.Member{{Name: events.FactHops, Value: *in.Hops}}
		}
		return events.Add(tx, r, s.Name, in.Data)
	}), nil
})

// prepare replaces the request by its message, if the signature is valid.
func (in *ReceiveInput) prepare(v *op.View, sealer op.Sealer) error {
	s, err := findActive(v, in.ID)
	if err != nil {
		return err
	}
	secret, ok := sealer.Unseal(s.Sealed)
	if !ok {
		return fault.New(fault.DependencyUnavailable, "this node cannot decrypt the secret of the source; try again, or set a new secret")
	}
	if in.Message, err = verify(s, secret, in.SignedRequest, v.Time); err != nil {
		return &op.WrongSecret{Fault: fault.New(fault.Unauthenticated, "%s", err.Error())}
	}
	// ParseUint returns 0 for an invalid number, and the maximum for one that is too large.
	if hops, _ := strconv.ParseUint(strings.TrimSpace(in.Headers[strings.ToLower(events.HeaderHops)]), 10, 64); hops > 0 && consent.Enabled(v) {
		if in.Hops = &hops; hops > events.MaxHops {
			return fault.New(fault.LimitExceeded, "the message has passed more than %d webhooks; remove the loop of webhooks and sources", events.MaxHops)
		}
	}
	in.Data, err = parseBody(in.Body)
	in.SignedRequest = op.SignedRequest{}
	return err
}

// findActive returns a source unless it or its scope is archived, or its owner, who knows the secret, has left the organization.
func findActive(v *op.View, id urn.ID) (*Source, error) {
	if s, ok := sources.Find(v, id); ok && s.Status == Active && owned.Counts(v, s.OwnerID, s.OrgID) {
		if scope, _ := tenancy.Find(v, s.ScopeID); !scope.Archived {
			return s, nil
		}
	}
	return nil, op.NotFound()
}

// findOpen returns a source whose scope accepts new events.
func findOpen(v *op.View, id urn.ID) (*Source, error) {
	s, err := findActive(v, id)
	if err != nil {
		return nil, err
	}
	if f := events.CheckOpen(v, s.ScopeID); f != nil {
		return nil, f
	}
	return s, nil
}
