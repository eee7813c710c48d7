package verbs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// compareNewest gives the versions of object.diff defaults, and prints the differences as lines.
func (v *verb) compareNewest() {
	f, versions := v.command.Flags(), &defaultVersions{}
	f.Lookup("from").Usage = "the version to start from (default: the one before --to)"
	f.Lookup("to").Usage = "the version to compare with (default: the newest)"
	v.command.Short = "Compare two versions of an object, by default the last two."
	v.command.Example = "  weir object diff obj_01890a5d0c1e7000a000000000000003\n" + v.command.Example
	v.form.Optional = []string{"from", "to"}
	v.wrap = func(_ *cobra.Command, r op.Runner, _ *names.Finder) (op.Runner, error) {
		versions.Runner = r
		return versions, nil
	}
	v.printer = func(c *cobra.Command, reply op.JSON) error {
		if versions.first {
			c.PrintErrln("note: version 1 has no earlier version to compare with")
		}
		var diff objects.DiffOutput
		if v.target.Output != output.Table || op.Unmarshal(reply, &diff) != nil {
			return v.layout.Show(c.OutOrStdout(), v.target.Output, reply)
		}
		lines := linesOfDiff(&diff)
		if len(diff.Added)+len(diff.Removed)+len(diff.Changed) == 0 {
			none := "  no differences"
			if len(diff.Redacted) > 0 {
				none += " in the fields that you can see"
			}
			lines = slices.Insert(lines, 0, none)
		}

		id := versions.sent.ID
		heading := fmt.Sprintf("version %d to %d", versions.sent.From, versions.sent.To)
		if label := LabelsOf(c.Context(), versions.same, []names.Subject{{ID: id}})[id]; label != "" {
			heading += " of " + strconv.Quote(label)
		}

		return printLines(c, slices.Insert(lines, 0, heading))
	}
}

// defaultVersions adds the missing versions to a call of object.diff.
type defaultVersions struct {
	op.Runner
	// sent is the last input, and first reports that its default compared version 1 with itself.
	sent  objects.DiffInput
	first bool
	// same has the credential and the revision of that call.
	same op.Runner
}

// Run implements op.Runner.
func (d *defaultVersions) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	var in struct {
		ID       urn.ID
		From, To *uint64 // the store refuses 0
	}

	d.same = remote.Adjusting(d.Runner, func(further *op.Call) {
		further.Token = call.Token
		further.At = call.At
		further.Stale = call.Stale
	})
	if json.Unmarshal(call.Input, &in) != nil {
		return d.Runner.Run(ctx, call)
	}
	if in.To == nil {
		newest := objects.VersionsInput{ID: in.ID, Order: newestFirst, Paging: op.Paging{Limit: 1}}
		page, err := objects.Versions.Call(ctx, d.same, newest)
		if err != nil {
			return nil, err
		}
		if len(page.Items) == 0 {
			return nil, op.NotFound()
		}
		in.To = &page.Items[0].Version
	}
	d.first = in.From == nil && *in.To == 1
	d.sent = objects.DiffInput{ID: in.ID, From: *cmp.Or(in.From, new(max(*in.To, 2)-1)), To: *in.To}
	complete := *call
	complete.Input, _ = op.Marshal(d.sent) // it has only a text and numbers
	return d.Runner.Run(ctx, &complete)
}

// LabelsOf returns the labels of the objects of a diff, as far as it finds them in time.
func LabelsOf(ctx context.Context, runner op.Runner, subjects []names.Subject) map[urn.ID]string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	return (&names.Labeler{Runner: runner}).Labels(ctx, subjects)
}

// SubjectOf returns an object of a diff, with the fields that differ. These have their newest values.
func SubjectOf(id urn.ID, typ string, d *objects.DiffOutput) names.Subject {
	members := map[string]op.JSON{}
	if d != nil {
		maps.Copy(members, d.Removed)
		maps.Copy(members, d.Added)
		for name, change := range d.Changed {
			members[name] = change.New
		}
	}

	data, _ := op.Marshal(members) // the values are JSON

	return names.Subject{ID: id, Type: typ, Data: data}
}

// linesOfDiff returns a line for each old and each new value.
func linesOfDiff(d *objects.DiffOutput) (lines []string) {
	before, after := map[string]op.JSON{}, map[string]op.JSON{}
	maps.Copy(before, d.Removed)
	maps.Copy(after, d.Added)
	for name, change := range d.Changed {
		before[name], after[name] = change.Old, change.New
	}
	members := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(members)
	for _, name := range slices.Compact(members) {
		if value, ok := before[name]; ok {
			lines = append(lines, fmt.Sprintf("  - %s: %s", name, value))
		}
		if value, ok := after[name]; ok {
			lines = append(lines, fmt.Sprintf("  + %s: %s", name, value))
		}
	}
	if len(d.Redacted) > 0 {
		lines = append(lines, "  hidden from you: "+strings.Join(d.Redacted, ", "))
	}
	return lines
}

func printLines(c *cobra.Command, lines []string) error {
	for _, line := range lines {
		if _, err := io.WriteString(c.OutOrStdout(), output.Clean(line)+"\n"); err != nil {
			return err
		}
	}
	return nil
}
