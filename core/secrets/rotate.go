package secrets

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// RotateInput contains the new value of a secret.
type RotateInput struct {
	Input
	Value          string  `json:"value,omitempty" op:"required,secret,verbatim" doc:"the new value: 1 byte to 64 KiB of UTF-8; the command line drops the line end of a single line"`
	Reason         string  `json:"reason,omitempty" op:"max=1024" doc:"why the value changes"`
	OverlapSeconds int64   `json:"overlap_seconds,omitempty" op:"min=0,max=2592000" doc:"how long references can still read the previous version by its number; default 0"`
	Slot           string  `json:"slot,omitempty" op:"compared,max=63" doc:"the account among rotation.slots that the value belongs to; default: the slot of the active version"`
	Sealed         *Sealed `json:"sealed,omitempty" op:"prepared" doc:"the value, encrypted"`
}

// Rotate stores a new value, which is active at once.
var Rotate = op.NewCommand(Ops, op.Spec[RotateInput, StoredSecret]{
	Name:    "rotate",
	Since:   feature.Secrets,
	Summary: "Store a new value of a secret, which references return at once.",
	Doc: "For its managers. The previous version stays stored, and can be restored until it is destroyed. " +
		"If the secret was offered to you, call offer.accept first; until then its giver may be able to read the new value.",
	Route:     "POST /v1/secrets/{id}/rotate",
	Access:    op.Anyone(ActionRotate),
	Faults:    ManagerFaults(fault.PayloadTooLarge, fault.PreconditionFailed, fault.DependencyUnavailable),
	Example:   RotateInput{Input: exampleInput, Value: exampleValue, OverlapSeconds: 60},
	Result:    exampleAt(2, false),
	Undo:      op.Final("the external system may accept only the new value; use secret.restore"),
	Normalize: func(in *RotateInput) *fault.Fault { return CheckValue(in.Value) },
	Needs:     Needs,
	Prepare: func(env op.Env, in *RotateInput) (_ string, err error) {
		in.Sealed, err = Seal(env, in.ID, in.Value)
		in.Value = ""
		return "", err
	},
}, func(tx *op.Tx, in RotateInput) (StoredSecret, error) {
	s, err := FindOpen(tx.View(), ActionRotate, in.ID)
	if err != nil {
		return StoredSecret{}, err
	}
	if in.Slot != "" && (s.Rotation == nil || !slices.Contains(s.Rotation.Slots, in.Slot)) {
		return StoredSecret{}, fault.Invalid("/slot", "must be one of the slots in the rotation settings of the secret")
	}
	active, _ := s.FindVersion(tx, s.ActiveVersion)
	next, err := s.AddCandidate(tx, in.Sealed, cmp.Or(in.Slot, active.Slot), in.Reason)
	if err != nil {
		return StoredSecret{}, err
	}
	s.Activate(tx, next, state.Time(in.OverlapSeconds)*state.Second)
	s.Save(tx, ActionRotate, next.Fact())
	return s.Show(tx.View()), nil
})

// RestoreInput names the version whose value is to be active again.
type RestoreInput struct {
	Input
	Version uint64 `json:"version" op:"required,min=1" doc:"number of the version"`
	Reason  string `json:"reason,omitempty" op:"max=1024" doc:"why the value is restored"`
}

// Restore appends a copy of an earlier version.
var Restore = op.NewCommand(Ops, op.Spec[RestoreInput, StoredSecret]{
	Name:    "restore",
	Since:   feature.Secrets,
	Summary: "Make the value of an earlier version active again, as a new version.",
	Doc:     "For its managers. Candidates, compromised and destroyed versions can't be restored.",
	Route:   "POST /v1/secrets/{id}/restore",
	Access:  op.Anyone(ActionRotate),
	Faults:  ManagerFaults(),
	Example: RestoreInput{Input: exampleInput, Version: 1},
	Result:  exampleAt(3, false),
	Undo:    op.Final("the external system may accept only this value; restore another version"),
}, func(tx *op.Tx, in RestoreInput) (StoredSecret, error) {
	s, err := FindOpen(tx.View(), ActionRotate, in.ID)
	if err != nil {
		return StoredSecret{}, err
	}
	if d := s.checkPolicy(tx, ActionRotate, "denies restoring; rotate it instead", func(p *Policy) bool { return p.DenyRestore }); d != nil {
		return StoredSecret{}, d
	}
	op.EndProbe(tx)
	source, err := s.requireVersion(tx, in.Version)
	if err != nil {
		return StoredSecret{}, err
	}
	if source.State != Superseded && source.State != Active {
		return StoredSecret{}, wrongState(source, "restored; rotate the secret instead")
	}
	next := s.appendVersion(tx, source.Slot, in.Reason)
	next.CopyOf = source.First()
	s.values().Copy(tx, source.Version, next.Version)
	s.Activate(tx, next, 0)
	s.Save(tx, ActionRotate, next.Fact(), fault.Member{Name: "restored_version", Value: source.Version})
	return s.Show(tx.View()), nil
})

func wrongState(v *Version, rest string) *fault.Fault {
	return fault.New(fault.InvalidTransition, "version %d has the state %s, so it can't be %s", v.Version, v.State, rest).With("state", v.State)
}
