package inbox

import (
	"cmp"
	"encoding/base64"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// ReceiveInput is a request of another system.
type ReceiveInput struct {
	ID urn.ID `json:"id" op:"path,id=inb" doc:"ID of the source"`
	op.SignedRequest
	Message op.Digest `json:"message,omitzero" op:"prepared" doc:"digest of the ID of the message"`
	Data    op.JSON   `json:"data,omitempty" op:"prepared" doc:"the verified body"`
	Content *content  `json:"content,omitempty" op:"prepared,schema=2,since=11" doc:"the verified message; it replaces data"`
}

// content is a verified message. Its data is a text, so that the limits for the JSON of inputs do not apply.
type content struct {
	Data   string `json:"data" doc:"the canonical JSON of the body, in base64"`
	Name   string `json:"name" doc:"the type of the event, without inbound."`
	Hops   uint64 `json:"hops,omitempty" doc:"the header Weir-Hops"`
	Silent bool   `json:"silent,omitempty" doc:"whether the response must be empty"`
}

func (in *ReceiveInput) data() op.JSON {
	if in.Content == nil {
		return in.Data
	}
	data, _ := base64.StdEncoding.DecodeString(in.Content.Data) // a node has encoded it
	return data
}

// Receipt is the result of Receive.
type Receipt struct {
	EventID   urn.ID `json:"event_id" doc:"the event of the message; empty for a challenge"`
	Duplicate bool   `json:"duplicate,omitempty" doc:"whether the message was received before; the status is then 200"`
	Challenge string `json:"challenge,omitempty" doc:"the challenge with which Slack verifies the URL; the status is then 200"`
	Silent    bool   `json:"silent,omitempty" doc:"set for the forms of Slack; their HTTP response has the status 200 and no body"`
}

// Receive turns a signed request into an event.
var Receive = op.NewCommand(Ops, op.Spec[ReceiveInput, Receipt]{
	Name:    "receive",
	Schema:  2,
	Since:   feature.Events,
	Summary: "Receive a signed webhook from another system.",
	Doc: "The HTTP body is the message itself: a JSON object, a JSON array or a form of up to 1 MiB, signed as the scheme of the source " +
		"requires. Credentials and the query string are ignored. A message that is repeated within 24 hours creates no second event.",
	Route:  "POST /v1/inbox/{id}",
	Status: 202,
	Access: op.Open("create"),
	Faults: []fault.Code{
		fault.NotFound, fault.Unauthenticated, fault.UnsupportedMediaType, fault.PayloadTooLarge, fault.ScopeFrozen, fault.OrgNotActive,
		fault.DependencyUnavailable, fault.LimitExceeded, fault.RateLimited,
	},
	Example: ReceiveInput{ID: example.ID, SignedRequest: op.SignedRequest{Body: `{"action":"opened"}`}},
	Result:  Receipt{EventID: events.Example.ID},
	Undo:    op.Final("receivers may have acted on the event"),
	Alone:   true,
	Prepare: func(env op.Env, in *ReceiveInput) (string, error) {
		return "", op.Inspect(env, func(v *op.View) error { return in.prepare(v, env) })
	},
	Options: []op.Option{op.Signed, op.WithInbound(func(v *op.View, in ReceiveInput) (urn.ID, op.JSON) { return OwnerOf(v, in.ID), in.data() })},
	Screen: func(v *op.View, in ReceiveInput) error {
		_, err := findOpen(v, in.ID)
		return err
	},
}, func(tx *op.Tx, in ReceiveInput) (Receipt, error) {
	s, err := findOpen(tx.View(), in.ID)
	if err != nil {
		return Receipt{}, err
	}
	receipt := once(tx, s.ID, in.Message, func() urn.ID { return in.add(tx, s) })
	receipt.Silent = in.Content != nil && in.Content.Silent
	return receipt, nil
})

// eventOverhead estimates the bytes of an event besides its data: the audit entry, the message and two deadlines.
const eventOverhead = 1 << 10

// add records the event of a message.
func (in *ReceiveInput) add(tx *op.Tx, s *Source) urn.ID {
	name, data := s.Name, in.data()
	r := op.Record{
		Action: events.ActionReceive, Operation: "inbox.receive", TargetType: Entity, TargetID: s.ID, ScopeID: s.ScopeID,
		By: &op.Actor{Caller: op.Caller{ID: s.OwnerID}},
	}
	if c := in.Content; c != nil {
		name = c.Name
		if c.Hops > 0 {
			r.Metadata = []fault.Member{{Name: events.FactHops, Value: c.Hops}}
		}
	}
	growth.InboundBytes.Spend(tx, s.account(), int64(len(data))+eventOverhead)
	growth.Writes.Charge(tx.Tx, s.OwnerID, len(data)+eventOverhead)
	return events.Add(tx, r, name, data)
}

func (s *Source) account() growth.Account { return growth.Account{Owner: s.OwnerID, Org: s.OrgID} }

// findActive returns a source unless it or its scope is archived, or its owner, who knows the secret, has left the organization.
func findActive(v *op.View, id urn.ID) (*Source, error) {
	if s, ok := sources.Find(v, id); ok && s.Status == Active && owned.Counts(v, s.OwnerID, s.OrgID) {
		if scope, _ := tenancy.Find(v, s.ScopeID); !scope.Archived {
			return s, nil
		}
	}
	return nil, op.NotFound()
}

// findOpen returns a source whose scope accepts new events, and whose owner can store more.
func findOpen(v *op.View, id urn.ID) (*Source, error) {
	s, err := findActive(v, id)
	if err != nil {
		return nil, err
	}
	if f := events.CheckOpen(v, s.ScopeID); f != nil {
		return nil, f
	}
	if f := cmp.Or(growth.Writes.Check(v, v.Time, s.account()), growth.InboundBytes.Check(v, v.Time, s.account())); f != nil {
		return nil, f
	}
	return s, nil
}
