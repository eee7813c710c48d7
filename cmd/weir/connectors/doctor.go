package connectors

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/op"
)

func newDoctor(target *remote.Target) *cobra.Command {
	healthy := true
	c := verbs.Printing(connector.Doctor.Operation, target, func(c *cobra.Command, raw op.JSON) error {
		var d connector.Diagnosis
		if err := json.Unmarshal(raw, &d); err != nil {
			return err
		}
		healthy = d.Healthy
		return show(c, target.Output, raw, describeDiagnosis(&d))
	})
	c.Long += "\n\nThe exit status is 1 if a check fails."
	c.PostRunE = func(*cobra.Command, []string) error {
		if !healthy {
			return errors.New("the connector is not healthy")
		}
		return nil
	}
	return c
}

// describeDiagnosis lists each problem once, with the nodes that have found it, and then the checks that passed everywhere.
func describeDiagnosis(d *connector.Diagnosis) string {
	var problems []connector.Finding
	var passed []string
	nodes, failed := map[connector.Finding][]string{}, map[string]bool{}
	for _, f := range d.Findings {
		node := f.Node
		f.Node = ""
		if f.OK {
			if !slices.Contains(passed, f.Check) {
				passed = append(passed, f.Check)
			}
			continue
		}
		if nodes[f] == nil {
			problems = append(problems, f)
		}
		nodes[f], failed[f.Check] = append(nodes[f], node), true
	}
	var text strings.Builder
	for _, f := range problems {
		text.WriteString(Table([][]string{
			{"failed", f.Check}, {"endpoint", f.Endpoint}, {"from", strings.Join(nodes[f], ", ")}, {"side", sideName(f.Side)}, {"cause", f.Cause}, {"remedy", f.Remedy},
		}) + "\n")
	}
	verdict := "healthy"
	if !d.Healthy {
		verdict = "not healthy"
	}
	passed = slices.DeleteFunc(passed, func(check string) bool { return failed[check] })
	return text.String() + Table([][]string{{"passed", strings.Join(passed, ", ")}, {"verdict", verdict}})
}
