package secrets

import (
	"cmp"
	"encoding/hex"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const sealIDSize = 16

// CreateInput describes a new secret.
type CreateInput struct {
	Name           string     `json:"name" op:"required,compared,min=1,max=128" doc:"the name, unique among the active secrets of the owner in one organization"`
	Value          string     `json:"value,omitempty" op:"required,secret,verbatim" doc:"the value: 1 byte to 64 KiB of UTF-8; the command line drops the line end of a single line"`
	Description    string     `json:"description,omitempty" op:"max=1024" doc:"what the secret is for"`
	OwnerID        urn.ID     `json:"owner_id,omitempty" op:"id=principal" doc:"the owner, which has to accept the secret if it is another principal; default: you"`
	ScopeID        urn.ID     `json:"scope_id,omitempty" op:"id=scp|org" doc:"the scope whose administrators also manage the secret; requires the admin level on it"`
	Classification string     `json:"classification,omitempty" op:"enum=standard|sensitive|critical|general" doc:"selects a policy: standard (default), sensitive or critical; general means standard"`
	ExpiresAt      state.Time `json:"expires_at,omitzero" doc:"the value is not served from this time on"`
	Rotation       *Rotation  `json:"rotation,omitempty" doc:"settings for the rotation with an external system"`
	Scan           bool       `json:"scan,omitempty" doc:"also search all objects that you can read by accepted grants for the value, or the objects of the owner if you are a cluster administrator; see secret.findings"`
	Offer          bool       `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the owner has to accept, as other callers do"`
	Sealed         *Sealed    `json:"sealed,omitempty" op:"prepared" doc:"the value, encrypted"`
}

// Create stores a new secret.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, StoredSecret]{
	Name:    "create",
	Schema:  2,
	Since:   feature.Secrets,
	Summary: "Store a secret.",
	Doc:     "The node that receives the call encrypts the value. Only the owner can reveal it; other principals need a reference from secret.grant.",
	Route:   "POST /v1/secrets",
	Status:  201,
	Access:  op.Anyone(ActionCreate),
	Faults: []fault.Code{
		fault.AlreadyExists, fault.PayloadTooLarge, fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.OrgNotActive, fault.OrgMismatch,
		fault.TenantContextMissing, fault.PreconditionFailed, fault.DependencyUnavailable,
	},
	Example: CreateInput{Name: example.Name, Value: exampleValue},
	Result:  example,
	Undo:    op.Reversible("secret.archive"),
	Normalize: func(in *CreateInput) *fault.Fault {
		if strings.ContainsFunc(in.Name, unicode.IsControl) {
			return fault.Invalid("/name", "must not contain control characters")
		}
		return cmp.Or(CheckValue(in.Value), in.Rotation.check())
	},
	Needs: Needs,
	Prepare: func(env op.Env, in *CreateInput) (_ string, err error) {
		s, value := &Row{SealID: hex.EncodeToString(env.Random(sealIDSize))}, in.Value
		in.Value = ""
		if err := env.Look(func(v *op.View) { s.OwnerID, s.OrgID = in.expectedOwner(v) }); err != nil {
			return "", err
		}
		in.Sealed, err = s.values().Seal(env, value)
		return "", err
	},
}, func(tx *op.Tx, in CreateInput) (StoredSecret, error) {
	s := &Row{
		ID: tx.NewID(Prefix), Name: in.Name, ScopeID: in.ScopeID, CreatedAt: tx.Time(),
		Content: Content{Description: in.Description, Classification: classification(in.Classification), ExpiresAt: in.ExpiresAt, Rotation: in.Rotation, RotationIn: system.CopyID(tx)},
	}
	if err := s.place(tx); err != nil {
		return StoredSecret{}, err
	}
	op.EndProbe(tx)
	if f := cmp.Or(checkFuture(s.ExpiresAt, tx.Time()), assignOwner(tx, s, cmp.Or(in.OwnerID, tx.Caller.ID))); f != nil {
		return StoredSecret{}, f
	}
	if in.Sealed != nil {
		s.SealID = in.Sealed.SealID
	}
	first, err := s.AddCandidate(tx, in.Sealed, "", "")
	if err != nil {
		return StoredSecret{}, err
	}
	if _, f := registry.Register(tx, urn.URN{Kind: Entity, Namespace: "secrets", Name: string(s.ID), Version: 1}, Entity, s.ID); f != nil {
		return StoredSecret{}, f
	}
	if in.Scan {
		fingerprint.RequestScan(tx, s.ID, s.OwnerID)
	}
	s.Activate(tx, first, 0)
	s.Save(tx, ActionCreate, first.Fact())
	return s.Show(tx.View()), nil
})

// expectedOwner returns the owner and the organization that the secret gets if the handler accepts it.
func (in *CreateInput) expectedOwner(v *op.View) (owner, org urn.ID) {
	if in.ScopeID != "" {
		org, _ = tenancy.OrgOf(v, in.ScopeID)
	} else {
		org, _ = v.Authorizer.OrgOfNew(v, v.Caller.ID, v.OrgID(), v.Time) // the handler reports the fault
	}
	return cmp.Or(in.OwnerID, v.Caller.ID), org
}

// place checks the scope of a new secret and sets its organization.
func (s *Row) place(tx *op.Tx) (err error) {
	if s.ScopeID == "" {
		s.OrgID, err = tx.OrgOfNew()
		return err
	}
	if err := tx.RequireLevel(ActionCreate, op.Admin, op.Scope(s.ScopeID)); err != nil {
		return err
	}
	scope, _ := tenancy.Find(tx, s.ScopeID)
	if f := scope.CheckOpen(tx); f != nil {
		return f
	}
	s.ScopeID = scope.ID
	s.OrgID, _ = tenancy.OrgOf(tx, s.ScopeID)
	return nil
}
