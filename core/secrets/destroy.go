package secrets

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/state"
)

// CompromiseInput names a version whose value has become known to others.
type CompromiseInput struct {
	Input
	Version uint64 `json:"version" op:"required,min=1" doc:"number of the version"`
	Reason  string `json:"reason" op:"required,min=1,max=1024" doc:"what happened"`
}

// CompromiseOutput is a compromised version with its readers.
type CompromiseOutput struct {
	Version
	values.Readers
}

// Compromise stops a version from being served.
var Compromise = op.NewCommand(Ops, op.Spec[CompromiseInput, CompromiseOutput]{
	Name:    "compromise",
	Since:   feature.Secrets,
	Summary: "Mark a version as compromised, so that it is never returned or restored.",
	Doc: "For the managers of the secret and cluster administrators. The reply lists the principals that have read the version. " +
		"If it is the active one, reads fail until the secret is rotated. It also applies to the versions that share the value through secret.restore.",
	Route:   "POST /v1/secrets/{id}/compromise",
	Access:  op.Anyone(ActionCompromise),
	Faults:  ManagerFaults(fault.StepUpRequired),
	Example: CompromiseInput{Input: exampleInput, Version: 1, Reason: "found in a build log"},
	Result:  CompromiseOutput{exampleVersion(Compromised), exampleReaders},
	Undo:    op.Final("others may know the value; rotate the secret"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in CompromiseInput) (CompromiseOutput, error) {
	s, err := FindManaged(tx.View(), ActionCompromise, in.ID, op.Administer)
	if err != nil {
		return CompromiseOutput{}, err
	}
	op.EndProbe(tx)
	v, err := s.requireVersion(tx, in.Version)
	if err != nil {
		return CompromiseOutput{}, err
	}
	if v.State == Destroyed {
		return CompromiseOutput{}, wrongState(v, "marked as compromised")
	}
	if v.State != Compromised {
		first, _ := s.FindVersion(tx, v.First())
		first.Leaked, first.Reason = true, in.Reason
		if first.State != Destroyed {
			first.State = Compromised
		}
		first.setState(tx, first.State)
		s.Save(tx, ActionCompromise, v.Fact())
		v, _ = s.FindVersion(tx, v.Version)
	}
	return CompromiseOutput{*v, s.readers(tx, v.Version)}, nil
})

// DestroyInput names the versions to destroy.
type DestroyInput struct {
	Input
	Versions []uint64 `json:"versions" op:"required,min=1,max=100" doc:"the numbers of the versions"`
}

// DestroyOutput contains the destroyed versions.
type DestroyOutput struct {
	Versions []Version `json:"versions" doc:"the versions, in order"`
}

// Destroy deletes the keys and values of versions.
var Destroy = op.NewCommand(Ops, op.Spec[DestroyInput, DestroyOutput]{
	Name:    "destroy",
	Since:   feature.Secrets,
	Summary: "Destroy the values of superseded or compromised versions.",
	Doc:     "For the managers of the secret; a session must be recent. The active version can be destroyed after the secret is archived. Either all versions are destroyed or none.",
	Route:   "POST /v1/secrets/{id}/destroy",
	Access:  op.Anyone(ActionDestroy),
	Faults:  ManagerFaults(fault.StepUpRequired),
	Example: DestroyInput{Input: exampleInput, Versions: []uint64{1}},
	Result:  DestroyOutput{[]Version{exampleVersion(Destroyed)}},
	Undo:    op.Final("the keys of the versions are deleted"),
}, func(tx *op.Tx, in DestroyInput) (out DestroyOutput, err error) {
	s, err := FindManaged(tx.View(), ActionDestroy, in.ID)
	if err != nil {
		return out, err
	}
	if err := session.StepUp(tx); err != nil {
		return out, err
	}
	op.EndProbe(tx)
	for _, number := range slices.Compact(slices.Sorted(slices.Values(in.Versions))) {
		state.Charge(tx, state.RecordWork)
		v, err := s.requireVersion(tx, number)
		switch {
		case err != nil:
			return out, err
		case (v.State == Active || v.State == Candidate) && !s.Archived:
			return out, wrongState(v, "destroyed; rotate or archive the secret first")
		case v.State != Destroyed:
			s.DestroyVersion(tx, v)
			s.Save(tx, ActionDestroy, v.Fact())
		}
		out.Versions = append(out.Versions, *v)
	}
	return out, nil
})
