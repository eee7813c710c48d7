package witness

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// Seeds is the service of the node that derives the seeds of signing keys from the log seed in
// the keyring of the cluster. The label of a log key or a witness key is its name.
type Seeds interface {
	Seed(label string) ([32]byte, error)
}

// OwnCosigner returns the key with which this incarnation of the cluster cosigns other logs.
func OwnCosigner(v state.View, seeds Seeds) (*chain.Cosigner, error) {
	settings, founded := system.Load(v)
	if !founded {
		return nil, fault.New(fault.PreconditionFailed, "the cluster is not initialized yet; try again later")
	}
	name := chain.WitnessName(chain.Origin(settings.ClusterID, settings.Incarnation))
	seed, err := seeds.Seed(name)
	if err != nil {
		return nil, err
	}
	return chain.NewCosigner(name, seed), nil
}
