package connector

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// EntityIdentity is the name of the cluster's identity in audit entries.
const EntityIdentity = "connector_identity"

// Own is the identity of this cluster.
type Own struct {
	// Sequence is the entry of the newest identity statement; 0 if there is none.
	Sequence uint64 `cbor:"1,keyasint"`
	LogKey   string `cbor:"2,keyasint"`
	// Nodes is ordered by name.
	Nodes []Node `cbor:"3,keyasint,omitempty"`
	// The TLS keys are numbered. Oldest and Newest differ during a rotation, which began with the statement RotatedAt.
	Oldest    uint64 `cbor:"4,keyasint"`
	Newest    uint64 `cbor:"5,keyasint"`
	RotatedAt uint64 `cbor:"6,keyasint,omitempty"`
	// Digest is the digest of the statement's body.
	Digest string `cbor:"7,keyasint"`
	// Extensions are those that the statement announces.
	Extensions wire.Names `cbor:"8,keyasint,omitempty"`
	// CopyID gives a copy of a cluster other TLS keys than its original, which has the same keyring.
	CopyID string `cbor:"-"`
}

// Node is a member with its --federation-advertise.
type Node struct {
	Name     string `cbor:"1,keyasint" json:"name" op:"required,max=256" doc:"the node"`
	Endpoint string `cbor:"2,keyasint" json:"endpoint" op:"required,max=260" doc:"its address for partners"`
}

var owns = state.SingleRow[Own](key.ConnectorIdentity)

// OwnIdentity returns the identity of this cluster.
func OwnIdentity(v state.View) *Own {
	own := Own{Oldest: 1, Newest: 1}
	if stored, ok := owns.Find(v); ok {
		own = *stored
	}
	own.CopyID = system.CopyID(v)
	return &own
}

// Endpoints returns the different addresses of the nodes.
func (o *Own) Endpoints() []string {
	endpoints := []string{}
	for _, n := range o.Nodes {
		if len(endpoints) < wire.MaxEndpoints && !slices.Contains(endpoints, n.Endpoint) {
			endpoints = append(endpoints, n.Endpoint)
		}
	}
	return endpoints
}

// Current reports whether the identity statement exists and has the log key of this incarnation.
func (o *Own) Current(v state.View) bool {
	_, stored := audit.BodyOf(v, o.Sequence)
	return stored && strings.HasPrefix(o.LogKey, originOf(v, system.IncarnationOf(v))+"+")
}

// Unconfirmed returns the number of connectors whose partner may not know the newest TLS key.
func (o *Own) Unconfirmed(v state.View) (n uint64) {
	if o.Oldest == o.Newest {
		return 0
	}
	for _, c := range Open(v) {
		if !c.Ended() && FlowOf(v, c.ID).Delivered < o.RotatedAt {
			n++
		}
	}
	return n
}

// announce stores the identity with a new statement.
func (o *Own) announce(tx *op.Tx, i *wire.Identity) {
	body := wire.Encode(i)
	o.Sequence, o.LogKey, o.Digest = nextEntry(tx), i.LogKey, wire.Digest(body)
	o.Extensions = i.Extensions
	owns.Put(tx.Tx, o)
	tx.Record(op.Record{
		Action: wire.ActionIdentity, Entity: EntityStatement, TargetID: EntityIdentity,
		Body: &op.Body{Text: op.JSON(body), Lasting: true}, By: &op.Actor{Caller: op.Caller{ID: op.System}},
	})
}

// AnnounceInput is the next identity.
type AnnounceInput struct {
	Previous uint64        `json:"previous" doc:"the entry of the identity statement that this one replaces"`
	Nodes    []Node        `json:"nodes,omitempty" doc:"the members that serve partners"`
	Retire   bool          `json:"retire,omitempty" doc:"whether the older TLS key is dropped"`
	Identity wire.Identity `json:"identity" op:"required" doc:"the body of the statement"`
}

// Announce writes an identity statement after a key or an endpoint has changed.
var Announce = op.NewCommand(Ops, op.Spec[AnnounceInput, op.Nothing]{
	Name:    "announce",
	Schema:  2,
	Since:   feature.Connectors,
	Summary: "Write the identity statement of the cluster.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.VersionConflict},
	Example: AnnounceInput{Nodes: []Node{{"n1", exampleIdentity.Endpoints[0]}}, Identity: exampleIdentity},
	Undo:    Stated,
}, func(tx *op.Tx, in AnnounceInput) (op.Nothing, error) {
	own := OwnIdentity(tx)
	if own.Sequence != in.Previous || in.Retire && own.Unconfirmed(tx) > 0 {
		return op.Nothing{}, identityChanged()
	}
	own.Nodes = in.Nodes
	if in.Retire {
		own.Oldest = own.Newest
	}
	own.announce(tx, &in.Identity)
	return op.Nothing{}, nil
})

func identityChanged() *fault.Fault {
	return fault.New(fault.VersionConflict, "the identity of the cluster has changed meanwhile; repeat the request")
}

// Identity is the identity of this cluster in replies.
type Identity struct {
	wire.Identity
	Words       string          `json:"words" doc:"six words that stand for the log key"`
	Unconfirmed uint64          `json:"unconfirmed,omitempty" doc:"during a rotation, the number of connectors whose partner has not confirmed the new TLS key"`
	Statement   *wire.Statement `json:"statement,omitempty" doc:"the identity statement, for connector.repin at a partner; absent if no node has ever served partners"`
}

// IdentityInput is empty.
type IdentityInput struct {
	Shown Identity `json:"-"`
}

var needsSeeds = op.ServiceOf[witness.Seeds]()

func keysOf(env op.Env) Keys { return NewKeys(op.Use[witness.Seeds](env)) }

// ShowIdentity returns the public keys and the endpoints of the cluster.
var ShowIdentity = op.NewQuery(Ops, op.Spec[IdentityInput, Identity]{
	Name:    "identity",
	Summary: "Show the keys and endpoints by which partners know this cluster, and its six words.",
	Route:   "GET /v1/connectors/identity",
	Access:  op.Anyone("read"),
	Result:  Identity{Identity: exampleIdentity, Words: wire.Words(exampleIdentity.LogKey)},
	Needs:   []op.Service{needsSeeds},
	Prepare: func(env op.Env, in *IdentityInput) (string, error) {
		return "", op.Inspect(env, func(v *op.View) (err error) {
			in.Shown, err = keysOf(env).show(v)
			return err
		})
	},
}, func(v *op.View, in IdentityInput) (Identity, error) {
	if v.Caller.Holds(op.Administer) {
		in.Shown.Unconfirmed = OwnIdentity(v.Now).Unconfirmed(v.Now)
	}
	return in.Shown, nil
})

// show returns the identity of the cluster, with its statement if that is current.
func (k Keys) show(v state.View) (Identity, error) {
	own := OwnIdentity(v)
	i, err := k.Identity(v, own)
	if err != nil {
		return Identity{}, err
	}
	shown := Identity{Identity: i, Words: wire.Words(i.LogKey)}
	if own.Digest != wire.Digest(wire.Encode(i)) {
		return shown, nil
	}
	p, err := k.Prover(v)
	if err == nil {
		shown.Statement, _ = p.Statement(own.Sequence)
	}
	return shown, err
}

// RotateKeyInput is empty.
type RotateKeyInput struct {
	Previous uint64         `json:"previous,omitempty" op:"prepared" doc:"the entry of the identity statement that this one replaces"`
	Identity *wire.Identity `json:"identity,omitempty" op:"prepared" doc:"the identity with the next key"`
}

// RotateKey announces the next TLS key.
var RotateKey = op.NewCommand(Ops, op.Spec[RotateKeyInput, Identity]{
	Name:    "rotate_key",
	Schema:  2,
	Since:   feature.Connectors,
	Summary: "Replace the TLS key with which the cluster talks to partners.",
	Doc:     "Both keys are served until every partner has confirmed the new one. The log key changes only with a restore.",
	Route:   "POST /v1/connectors/identity/rotate",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.VersionConflict},
	Result:  Identity{Identity: exampleIdentity, Words: wire.Words(exampleIdentity.LogKey), Unconfirmed: 1},
	Undo:    Stated,
	Alone:   true,
	Needs:   []op.Service{needsSeeds},
	Prepare: func(env op.Env, in *RotateKeyInput) (string, error) {
		return "", op.Inspect(env, func(v *op.View) error {
			own := OwnIdentity(v)
			own.Oldest, own.Newest = own.Newest, own.Newest+1
			next, err := keysOf(env).Identity(v, own)
			in.Previous, in.Identity = own.Sequence, &next
			return err
		})
	},
}, func(tx *op.Tx, in RotateKeyInput) (Identity, error) {
	own := OwnIdentity(tx)
	if n := own.Unconfirmed(tx); n > 0 {
		return Identity{}, fault.New(fault.PreconditionFailed, "%d connectors have not confirmed the last rotation; wait for their partners, or end them, including open invitations", n).With("unconfirmed", n)
	}
	if own.Sequence != in.Previous || in.Identity == nil {
		return Identity{}, identityChanged()
	}
	own.Oldest, own.Newest = own.Newest, own.Newest+1
	tx.Record(op.Record{Action: "update", Entity: EntityIdentity, TargetID: EntityIdentity, Metadata: []fault.Member{{Name: "tls_key", Value: own.Newest}}})
	own.RotatedAt = nextEntry(tx)
	own.announce(tx, in.Identity)
	return Identity{Identity: *in.Identity, Words: wire.Words(own.LogKey), Unconfirmed: own.Unconfirmed(tx)}, nil
})
