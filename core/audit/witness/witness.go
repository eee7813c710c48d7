// Package witness stores the witnesses that cosign the checkpoints of the audit trail, and
// their cosignatures. It also makes the cluster a witness of other logs.
package witness

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on witnesses.
var Ops = &op.Set{Noun: "witness", Group: "Compliance", Short: "Have external services cosign the audit trail", Doc: "A witness is an external " +
	"service that verifies that the audit trail is append-only, and cosigns its checkpoints."}

// Entity is the entity name of witnesses in audit entries.
const Entity = "witness"

// Witness is an external service that verifies that the trail is append-only and cosigns
// its checkpoints.
type Witness struct {
	Name        urn.ID `cbor:"1,keyasint" json:"name" doc:"name of the witness in this cluster"`
	URL         string `cbor:"2,keyasint" json:"url" doc:"submission prefix of the witness; checkpoints are sent to /add-checkpoint below it"`
	VerifierKey string `cbor:"3,keyasint" json:"verifier_key" doc:"public key of the witness for cosignatures"`
	// Internal allows a loopback or private address.
	Internal  bool       `cbor:"4,keyasint,omitempty" json:"allow_internal" doc:"whether the address may be a loopback or private one"`
	Removed   bool       `cbor:"5,keyasint,omitempty" json:"-"`
	ChangedAt state.Time `cbor:"6,keyasint" json:"changed_at" doc:"time of the last change"`
	ChangedBy urn.ID     `cbor:"7,keyasint" json:"changed_by" doc:"the principal that made the last change"`
	// ConfiguredIn is system.CopyID.
	ConfiguredIn string `cbor:"8,keyasint,omitempty" json:"configured_in,omitempty" doc:"in a copy of a cluster, the copy in which it was added; it is called only there"`
}

// Inherited reports whether the cluster is a copy and the witness comes from its original. It is not called then.
func (w *Witness) Inherited(v state.View) bool { return system.Inherited(v, w.ConfiguredIn) }

var _ = op.Declare(Ops, system.Inheritable{
	Kind: Entity, Remedy: "weir witness add --name NAME --url URL --verifier-key KEY",
	Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
		slices.Values(All(v))(func(w *Witness) bool { return w.Name <= after || add(w.Name, w.Inherited(v)) })
	},
})

var witnesses = state.TableOn(key.AuditWitness, func(w *Witness) []any { return []any{string(w.Name)} })

// Cosignature is the signature of a witness under a checkpoint. It is not an audit entry,
// since it would then require another checkpoint.
type Cosignature struct {
	Size    uint64 `cbor:"1,keyasint"`
	Witness urn.ID `cbor:"2,keyasint"`
	// VerifierKey is the key of the witness at the time of signing.
	VerifierKey string     `cbor:"3,keyasint"`
	Line        string     `cbor:"4,keyasint"`
	Time        uint64     `cbor:"5,keyasint"`
	StoredAt    state.Time `cbor:"6,keyasint"`
	// Partner is set if the witness is the partner of a connector. Witness is then the name of its key.
	Partner bool `cbor:"7,keyasint,omitempty"`
}

// key returns the key of the row. Partners choose their names, so a name does not identify them.
func (c *Cosignature) key() key.Key {
	if c.Partner {
		return state.Key(key.AuditCosignature, c.Size, string(c.Witness), c.VerifierKey)
	}
	return state.Key(key.AuditCosignature, c.Size, string(c.Witness))
}

var cosignatures = state.NewTable(state.Spec[Cosignature]{
	Space:      key.AuditCosignature,
	Key:        (*Cosignature).key,
	References: func(c *Cosignature, to func(key.Key)) { to(state.Key(key.AuditCheckpoint, c.Size)) },
	Trail:      true,
})

// Find returns a witness that was not removed.
func Find(v state.View, name urn.ID) (*Witness, bool) {
	w, ok := witnesses.Find(v, string(name))
	return w, ok && !w.Removed
}

// Keep stores a verified cosignature.
func (c *Cosignature) Keep(tx *op.Tx) { cosignatures.Insert(tx.Tx, c) }

// By returns the cosignature of one witness under a checkpoint.
func By(v state.View, name urn.ID, size uint64) (*Cosignature, bool) {
	return cosignatures.Find(v, size, string(name))
}

// Under returns the cosignatures under a checkpoint.
func Under(v state.View, size uint64) []*Cosignature {
	return slices.Collect(cosignatures.Under(v, size))
}

// maxWitnesses is the maximum number of witnesses of a cluster. Each one is called for
// every checkpoint.
const maxWitnesses = 16

// Input selects a witness.
type Input struct {
	Name urn.ID `json:"name" op:"path,max=64" doc:"the witness"`
}

// AddInput describes a witness.
type AddInput struct {
	Name          urn.ID `json:"name" op:"required,segment,min=1,max=64" doc:"name of the witness in this cluster: letters, digits, . _ -"`
	URL           string `json:"url" op:"required,min=1,max=512" doc:"submission prefix of the witness, https://… or http://…"`
	VerifierKey   string `json:"verifier_key" op:"required,max=2048" doc:"public key of the witness for cosignatures, as name+hash+key: Ed25519 (type 4) or, from feature level 6 on, ML-DSA-44 (type 6)"`
	AllowInternal bool   `json:"allow_internal,omitempty" doc:"allow a loopback or private address"`
}

// Add adds a witness that cosigns the checkpoints of the trail.
var Add = op.NewCommand(Ops, op.Spec[AddInput, Witness]{
	Name:    "add",
	Summary: "Add a witness that cosigns the checkpoints of the audit trail.",
	Doc: "The witness must implement C2SP tlog-witness. The cluster sends it each new checkpoint with a consistency proof, and returns its " +
		"cosignature with the checkpoint. To change a witness, add it again under the same name.",
	Route:   "POST /v1/audit/witnesses",
	Status:  201,
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.ValidationFailed, fault.LimitExceeded, fault.FeatureLevel},
	Example: AddInput{Name: "partner", URL: exampleWitness.URL, VerifierKey: exampleWitness.VerifierKey},
	Result:  exampleWitness,
	Undo:    op.Reversible("witness.remove"),
	Validate: func(in *AddInput) *fault.Fault {
		switch {
		case !chain.IsWord(string(in.Name)) || strings.ContainsAny(string(in.Name), ":@/"):
			return fault.InvalidField("/name", "invalid", "can contain only letters, digits, . _ and -")
		case !isPrefix(in.URL):
			return fault.InvalidField("/url", "invalid", "must start with https:// or http://, without user, query or fragment")
		}
		if _, err := chain.ParseWitness(in.VerifierKey); err != nil {
			return fault.InvalidField("/verifier_key", "invalid", "must be name+hash+key with a key of type 4 (Ed25519) or 6 (ML-DSA-44)")
		}
		return nil
	},
	Prepare: func(env op.Env, in *AddInput) (string, error) {
		return "", op.Inspect(env, func(v *op.View) error { return supported(v, in.VerifierKey) })
	},
}, func(tx *op.Tx, in AddInput) (Witness, error) {
	if err := supported(tx, in.VerifierKey); err != nil {
		return Witness{}, err
	}
	before, known := witnesses.Find(tx, string(in.Name))
	w := Witness{Name: in.Name, URL: strings.TrimRight(in.URL, "/"), VerifierKey: in.VerifierKey, Internal: in.AllowInternal, ConfiguredIn: system.CopyID(tx)}
	if known && before.content() == w.content() {
		return *before, nil
	}
	if (!known || before.Removed) && len(All(tx)) >= maxWitnesses {
		return Witness{}, fault.New(fault.LimitExceeded, "the limit of %d witnesses is reached; remove one first", maxWitnesses)
	}
	w.save(tx, before)
	return w, nil
})

// supported returns a fault for a key whose cosignatures some nodes may not be able to
// verify.
func supported(v state.View, verifierKey string) error {
	if w, err := chain.ParseWitness(verifierKey); err != nil || !w.PostQuantum() {
		return nil // Validate has rejected invalid keys
	}
	return system.CheckLevel(v, "an ML-DSA-44 key", feature.PostQuantumWitnesses.Level()).ErrorOrNil()
}

// isPrefix reports whether a text is a URL to which a path can be appended.
func isPrefix(url string) bool {
	host, ok := strings.CutPrefix(url, "https://")
	if !ok {
		host, ok = strings.CutPrefix(url, "http://")
	}
	return ok && host != "" && host[0] != '/' && !strings.ContainsAny(url, "@?# \t\r\n\\")
}

// Remove removes a witness. Its cosignatures are kept.
var Remove = op.NewCommand(Ops, op.Spec[Input, op.Nothing]{
	Name:    "remove",
	Summary: "Remove a witness. Existing cosignatures are kept.",
	Route:   "DELETE /v1/audit/witnesses/{name}",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: Input{Name: "partner"},
	Undo:    op.Reversible("witness.add"),
	Relief:  true,
}, func(tx *op.Tx, in Input) (op.Nothing, error) {
	before, ok := witnesses.Find(tx, string(in.Name))
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	if !before.Removed {
		w := *before
		w.Removed = true
		w.save(tx, before)
	}
	return op.Nothing{}, nil
})

// save stores a witness and records the change.
func (w *Witness) save(tx *op.Tx, before *Witness) {
	w.ChangedAt, w.ChangedBy = tx.Time(), tx.Caller.ID
	r := op.Record{Action: "update", Entity: Entity, TargetID: w.Name, After: w}
	switch {
	case before == nil || before.Removed:
		r.Action = "create"
	case w.Removed:
		r.Action, r.Before, r.After = "revoke", before, nil
	default:
		r.Before = before
	}
	witnesses.Put(tx.Tx, w)
	tx.Record(r)
}

// witnessContent is the part of a witness that a rollback restores.
type witnessContent struct {
	URL          string `json:"url"`
	VerifierKey  string `json:"verifier_key"`
	Internal     bool   `json:"allow_internal"`
	Removed      bool   `json:"removed"`
	ConfiguredIn string `json:"configured_in,omitempty"`
}

func (w *Witness) content() witnessContent {
	return witnessContent{w.URL, w.VerifierKey, w.Internal, w.Removed, w.ConfiguredIn}
}

var _ = op.NewRowEntity(Ops, op.RowEntity[Witness]{
	Name: Entity,
	Find: func(v state.View, id urn.ID) (*Witness, bool) { return witnesses.Find(v, string(id)) },
	State: func(_ state.View, w *Witness) op.EntityState {
		return op.EntityState{Ended: w.Removed, State: w, Content: w.content()}
	},
	Rights: op.Holders([]op.Permission{op.ReadAudit, op.Administer}, op.Administer),
	Revert: func(tx *op.Tx, now, was *Witness) error {
		if was == nil {
			removed := *now
			removed.Removed = true
			was = &removed
		}
		if was.content() == now.content() {
			return op.NothingToRevert("the witness is as it was")
		}
		was.ChangedAt, was.ChangedBy = tx.Time(), tx.Caller.ID
		witnesses.Put(tx.Tx, was)
		return nil
	},
})

// All returns the witnesses that checkpoints are sent to.
func All(v state.View) []*Witness {
	return slices.Collect(state.Where(witnesses.Under(v), func(w *Witness) bool { return !w.Removed }))
}

// ListInput is empty: all witnesses are returned.
type ListInput struct{}

// ListOutput lists the witnesses of the cluster.
type ListOutput struct {
	Witnesses []Witness `json:"witnesses" doc:"the witnesses, by name"`
}

// List returns the witnesses with their keys, which verify cosignatures.
var List = op.NewQuery(Ops, op.Spec[ListInput, ListOutput]{
	Name:    "list",
	Summary: "List the witnesses that cosign checkpoints.",
	Route:   "GET /v1/audit/witnesses",
	Access:  op.Holding("read", op.ReadAudit),
	Result:  ListOutput{Witnesses: []Witness{exampleWitness}},
}, func(v *op.View, _ ListInput) (ListOutput, error) {
	return ListOutput{Witnesses: slicesx.Map(All(v), func(w *Witness) Witness { return *w })}, nil
})

var exampleWitness = Witness{
	Name: "partner", URL: "https://witness.example", VerifierKey: "witness.example/w1+7e136b5c+BAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f",
	ChangedAt: sample.Time, ChangedBy: "alice",
}
