package deployments_test

import (
	"testing"

	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

func TestCheckFindsStartWithoutGates(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		got, err := deployments.Get.Call(t.Context(), w.as("ed"), deployments.Input{ID: urn.ID(w.deploy(w.target(admins(1))))})
		if err != nil {
			t.Fatal(err)
		}
		d := got.Summary
		d.Status, d.StartedAt, d.Digest = deployments.Deploying, d.CreatedAt, "other"
		if err := w.Look(func(v state.View) error {
			w.equal(d.Inconsistencies(v, v), []string{
				"its objects do not match their digest", "it has started without passing one of its gates", "its number or its status does not match its target",
			})
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	})
}
