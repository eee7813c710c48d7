package system

import (
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// setLevel activates a feature level. If this binary does not support it, the error stops the node
// before it can damage the data.
func (s *Settings) setLevel(tx *op.Tx, level uint64) error {
	if level > Level {
		return fmt.Errorf("%w: the cluster is being raised to feature level %d, and this binary supports at most %d; install a newer release", state.ErrLevel, level, Level)
	}
	if !feature.Offers.Enabled(s) && feature.Offers.EnabledAt(level) {
		s.OffersSince = tx.Time()
		if s.Level > 0 {
			s.OffersOrder = tx.NewMoment().Order
		}
	}
	s.Level, tx.Head().Format = level, level
	return nil
}

// CheckVersion is like op.Tx.CheckVersion, for entities that the same command creates or updates.
// An entity that does not exist has version 0.
func CheckVersion(tx *op.Tx, current, body uint64) *fault.Fault {
	if current == 0 && !feature.AbsentVersions.Enabled(tx) {
		return nil
	}
	return tx.CheckVersion(current, body)
}

// CheckLevel returns a fault if an operation requires a higher feature level than the current one.
func CheckLevel(v state.View, name string, since uint64) *fault.Fault {
	level := v.FeatureLevel()
	if since <= level {
		return nil
	}
	return fault.New(fault.FeatureLevel, "%s requires feature level %d; the cluster is at %d", name, since, level).
		With("level", int64(level)).With("needed", int64(since))
}

// RaiseLevelInput contains the new feature level.
type RaiseLevelInput struct {
	Level uint64 `json:"level" op:"required,min=1" doc:"the new feature level; every node must support it"`
}

// Levels contains the feature level before and after a call.
type Levels struct {
	Level  uint64 `json:"level" doc:"the current feature level"`
	Before uint64 `json:"before" doc:"the feature level before the call"`
}

// RaiseLevel enables new features from one log position on. Before that, every node can still be
// downgraded to the previous release. The node that receives the call rejects it while a member
// does not support the level. The command itself requires no feature level.
var RaiseLevel = op.NewCommand(Ops, op.Spec[RaiseLevelInput, Levels]{
	Name:    "raise_level",
	Summary: "Raise the feature level, after every node was upgraded to a release that supports it.",
	Route:   "POST /v1/cluster/level",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.FeatureLevel, fault.InvalidTransition, fault.PreconditionFailed},
	Example: RaiseLevelInput{Level: Level},
	Result:  Levels{Level: Level, Before: 1},
	Undo:    op.Final(fault.Reason("older binaries cannot read what a newer level wrote", "older releases cannot read the data of a newer feature level")),
	// Not in Validate, which also runs when the log is applied: a node must not skip a level that
	// the others activate.
	Prepare: func(_ op.Env, in *RaiseLevelInput) (string, error) {
		if in.Level > Level {
			return "", fault.New(fault.FeatureLevel, "this node supports feature level %d; upgrade it first", Level).
				With("known", int64(Level)).With("needed", int64(in.Level))
		}
		return "", nil
	},
}, func(tx *op.Tx, in RaiseLevelInput) (Levels, error) {
	s, founded := Load(tx)
	if !founded {
		return Levels{}, op.NotFound()
	}
	out := Levels{Level: s.Level, Before: s.Level}
	switch {
	case in.Level < s.Level:
		return out, fault.New(fault.InvalidTransition, "the cluster is at feature level %d, which can't be lowered", s.Level)
	case in.Level == s.Level:
		return out, nil
	case in.Level > s.Level+1:
		return out, fault.New(fault.InvalidTransition, "the cluster is at feature level %d; raise it one level at a time", s.Level)
	}
	before := *s
	if err := s.setLevel(tx, in.Level); err != nil {
		return out, err
	}
	out.Level = s.Level
	s.put(tx)
	tx.Record(op.Record{Action: "update", Entity: Entity, TargetID: Entity, Before: &before, After: s})
	return out, nil
})
