package worker_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker"
	"github.com/weir-store/weir/worker/deadline"
)

// Registrations are deleted after a day, whether they were written before or after the cluster had deadlines.
func TestVisitorsAcrossAnUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.At(t, 6)
		r := s.Lead(worker.ForgetVisitors(s.Gateway), deadline.Task(s.Gateway, s.Catalog, s.Config.Logger))
		register := func(name string) {
			t.Helper()
			in := op.JSON(`{"email":"` + name + `@example.com","password":"Tr4m-quiet-Walnut-92"}`)
			if _, err := s.As("").Run(t.Context(), &op.Call{Op: auth.Register.Name, Input: in}); err != nil {
				t.Fatal(err)
			}
		}
		after := func(hours time.Duration, rows int, task string) {
			t.Helper()
			<-time.After(hours * time.Hour)
			var left []op.Digest
			err := s.Look(func(v state.View) error {
				left, _ = auth.FindExpired(v, state.MaxTime, nil)
				return nil
			})
			if got := r.Status()[0].State; err != nil || len(left) != rows || got != task {
				t.Errorf("%d rows are left, and the task is %s: %v", len(left), got, err)
			}
		}
		register("first")
		after(25, 0, "running")
		register("old")
		if _, err := system.RaiseLevel.Call(t.Context(), s.Admin(), system.RaiseLevelInput{Level: 7}); err != nil {
			t.Fatal(err)
		}
		after(12, 1, "running")
		register("new")
		after(13, 1, "done")
		after(12, 0, "done")
	})
}
