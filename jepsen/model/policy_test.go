package model_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func TestPolicies(t *testing.T) {
	t.Parallel()

	type steps = []model.PolicyStep
	for name, row := range map[string]struct {
		writes         steps
		read           model.PolicyStep
		allowed, valid bool
	}{
		"the assignee gets the post":           {steps{model.Assign}, model.GetPost, true, true},
		"the assignee misses the comment":      {steps{model.Assign}, model.ListComments, false, false},
		"a former assignee gets the post":      {steps{model.Assign, model.Reassign}, model.GetPost, true, false},
		"a former assignee gets an event":      {steps{model.Assign, model.Reassign}, model.Follow, true, false},
		"a withdrawn post is listed":           {steps{model.Publish, model.Retract}, model.ListPublished, true, false},
		"a withdrawn post keeps its comment":   {steps{model.Publish, model.Retract}, model.GetComment, true, false},
		"the public gets an event":             {steps{model.Publish}, model.Follow, true, true},
		"a public post is listed as one's own": {steps{model.Publish}, model.ListAssigned, true, false},
	} {
		var ops []history.Operation[model.PolicyInput, model.PolicyOutput]
		for i, step := range append(row.writes, row.read) {
			ops = append(ops, history.Operation[model.PolicyInput, model.PolicyOutput]{
				Call: int64(2 * i), Return: int64(2*i + 1), Outcome: history.OK,
				Input: model.PolicyInput{Step: step}, Output: model.PolicyOutput{Allowed: row.allowed},
			})
		}

		if got := model.Check(model.Policies(), ops, time.Minute).Holds(); got != row.valid {
			t.Errorf("%s: the history is valid: %v, want %v", name, got, row.valid)
		}
	}
}
