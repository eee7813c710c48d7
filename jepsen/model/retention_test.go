package model_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/jepsen/model"
)

func TestRetained(t *testing.T) {
	t.Parallel()
	type aged = model.AgedObject
	const first, cold = model.FirstContent, objects.TierCold
	erased := fault.New(fault.Erased, "the object was purged")
	for want, cases := range map[int]map[string]aged{
		0: {
			"purged":                       {Deleted: true, FirstError: erased},
			"deleted by the rule":          {FirstData: first, FirstTier: cold},
			"updated in time":              {Updated: true, FirstData: first, FirstTier: cold, Lifecycle: objects.Active, Version: 3},
			"an update without a response": {FirstData: first, FirstTier: cold, Lifecycle: objects.Active, Version: 3},
		},
		1: {
			"not purged":              {Deleted: true, FirstData: first, FirstTier: cold},
			"purged too early":        {FirstError: erased},
			"not cooled":              {FirstData: first, FirstTier: objects.TierHot},
			"other content":           {FirstData: `{}`, FirstTier: cold},
			"deleted after an update": {Updated: true, FirstData: first, FirstTier: cold},
			"not deleted":             {FirstData: first, FirstTier: cold, Lifecycle: objects.Active, Version: 2},
		},
	} {
		for name, o := range cases {
			if got := model.Retained(o); len(got) != want {
				t.Errorf("%s: got %q, want %d violations", name, got, want)
			}
		}
	}
}
