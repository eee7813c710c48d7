package op

import (
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/feature"
)

// Readings returns the datapath.Readings of a protected path that count in a state.
func Readings(s feature.State, path string) []datapath.Path {
	all := datapath.Readings(path)
	if len(all) > 1 && !feature.PathReadings.Enabled(s) {
		return all[:1]
	}

	return all
}
