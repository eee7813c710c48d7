package sim

import (
	"flag"
	"maps"
	"slices"
	"testing"
)

var plants = flag.Int("plants", 0, "maximum number of schedules to detect each injected defect; 0 skips the test")

// Each injected defect must be detected.
func TestPlants(t *testing.T) {
	if *plants == 0 {
		t.Skip("-plants is 0")
	}
	for _, name := range slices.Sorted(maps.Keys(Defects)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := options()
			o.Defect = Defects[name]
			for i := range uint64(*plants) {
				if r := Run(t, Generate(*first+i), o); len(r.Violations) > 0 {
					t.Logf("found by schedule %d of %d: %s", i+1, *plants, r.Violations[0])
					if r.Stacks != "" {
						t.Log(r.Text())
					}
					return
				}
			}
			t.Errorf("not found in %d schedules", *plants)
		})
	}
}
