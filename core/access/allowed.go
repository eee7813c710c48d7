package access

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// ActionsInput selects records and operations.
type ActionsInput struct {
	IDs        []string `json:"ids,omitempty" op:"max=100,words" doc:"the IDs of records of any kind; when absent, the answer is about the operations that need no record"`
	Operations []string `json:"operations,omitempty" op:"max=1000,words" doc:"check only these operations, such as object.delete; all when absent"`
}

// RecordActions are the operations that the caller can run on a record.
type RecordActions struct {
	ID            string   `json:"id" doc:"the ID from the input; empty for the operations that need no record"`
	Operations    []string `json:"operations" doc:"the names of the operations, sorted"`
	DependsOnData []string `json:"depends_on_data,omitempty" doc:"the listed operations that a rule with the condition when can still deny, by the data of the write"`
}

// AllowedActions is the answer of Actions.
type AllowedActions struct {
	Items []RecordActions `json:"items" op:"rows" doc:"one item for each ID, in the order of the input"`
}

// Actions lists the operations that the caller can run on records. It starts the real operations; see op.Prober.
var Actions = op.NewQuery(Ops, op.Spec[ActionsInput, AllowedActions]{
	Name:    "actions",
	Summary: "List the operations that you can run on each of some records.",
	Doc: "An operation is listed if your rights, your credential and the state of the record allow it now. A call can still fail because of its other " +
		"input, a contract, a hook or a limit. A command that has nothing to do, such as resuming an active webhook, is left out. " +
		"access.check and audit.entries are listed if they also answer about other principals. " +
		"An empty ID stands for the operations that need no record. " +
		"A record that you may not see gets the same answer as one that does not exist. The request changes nothing, and records no refusals.",
	Route:   "POST /v1/access/actions",
	Access:  op.PubliclyWithCredential(op.Anyone("access_check"), ActionsInput.publicRead),
	Faults:  []fault.Code{fault.LimitExceeded},
	Cost:    2,
	Example: ActionsInput{IDs: []string{string(sample.Object)}, Operations: []string{"object.delete", "object.update"}},
	Result:  AllowedActions{Items: []RecordActions{{ID: string(sample.Object), Operations: []string{"object.update"}}}},
}, func(v *op.View, in ActionsInput) (AllowedActions, error) {
	operations := in.candidates(v)
	if len(in.IDs) == 0 {
		in.IDs = []string{""}
	}
	prober := op.NewProber(v)
	defer prober.Close()
	var out AllowedActions
	for _, id := range in.IDs {
		op.TurnOf(v).Yield()
		names, err := allowedOn(prober, operations, urn.ID(id))
		if err != nil {
			return AllowedActions{}, err
		}
		item := RecordActions{ID: id, Operations: names, DependsOnData: dependingOnData(v, names, urn.ID(id))}
		out.Items = append(out.Items, item)
	}
	return out, nil
})

// publicRead lets the probes count public access where the real calls do.
func (ActionsInput) publicRead() op.PublicRead { return op.PublicRead{In: op.AnyScope} }

// candidates returns the selected operations that the feature level of the cluster has.
func (in *ActionsInput) candidates(v *op.View) []*op.Operation {
	level := v.Now.FeatureLevel()
	return slices.DeleteFunc(v.Catalog.Operations(), func(o *op.Operation) bool {
		unwanted := len(in.Operations) > 0 && !slices.Contains(in.Operations, o.Name)
		return unwanted || !feature.Gate(o.Since).EnabledAt(level)
	})
}

func allowedOn(prober *op.Prober, operations []*op.Operation, id urn.ID) ([]string, error) {
	names := []string{}
	for _, o := range operations {
		if !op.Applies(o, id) {
			continue
		}
		allowed, err := prober.Allows(o, id)
		if err != nil {
			return nil, err
		}
		if allowed {
			names = append(names, o.Name)
		}
	}
	return names, nil
}
