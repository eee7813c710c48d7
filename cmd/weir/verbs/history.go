package verbs

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

const newestFirst = "-version"

// History returns the command weir object history. It is object.versions, newest first, with a column for the changes.
func History(target *remote.Target) *cobra.Command {
	const example = "weir object history obj_01890a5d0c1e7000a000000000000003"
	v := Form{Name: "history", Example: example}.newVerb(objects.Versions.Operation, target)
	c := v.command
	c.Short = "Show who changed an object, when and why, newest first."
	c.Long = strings.Replace(c.Long, v.op.Summary, c.Short+"\n\nThe formats for programs print the versions with their data, as weir object versions does.", 1)
	c.Flags().Lookup("order").Usage = "-version (newest first, the default) or version"
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		if c.Flags().Changed("order") {
			return nil
		}
		return c.Flags().Set("order", newestFirst)
	}
	v.layout.Shape = withMember(v.op.Output, "changes")
	v.layout.Columns = []string{"version", "created_at!", "created_by_name!", "on_behalf_of?", "change_reason!", "changes!", "merged_from?"}
	v.wrap = func(_ *cobra.Command, r op.Runner, _ *names.Finder) (op.Runner, error) {
		if v.lookup == nil {
			return r, nil
		}
		return &historian{Runner: r, lookup: v.lookup}, nil
	}
	return c
}

// withMember returns the shape of a page whose items have a further text.
func withMember(page *op.Shape, name string) *op.Shape {
	row := *page.Row()
	row.Fields = append(slices.Clone(row.Fields), &op.Field{Name: name, Shape: &op.Shape{Form: op.FormString}})
	return &op.Shape{Fields: []*op.Field{{Name: "items", Shape: &op.Shape{Form: op.FormArray, Elem: &row}}}}
}

// historian adds the member changes to the versions in each page.
type historian struct {
	op.Runner
	lookup *lookup
	// started reports that a page was read.
	started bool
}

type historyItem struct {
	objects.VersionInfo
	Changes string `json:"changes"`
}

// Run implements op.Runner.
func (h *historian) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	reply, err := h.Runner.Run(ctx, call)
	var page op.Page[historyItem]
	if err != nil || json.Unmarshal(reply.Output, &page) != nil || len(page.Items) == 0 {
		return reply, err
	}
	same := remote.Adjusting(h.Runner, func(further *op.Call) { further.Token, further.At, further.Stale = call.Token, call.At, call.Stale })
	versions := map[uint64]*objects.VersionInfo{}
	for i, item := range page.Items {
		versions[item.Version] = &page.Items[i].VersionInfo
	}
	id, oldest := page.Items[0].ObjectID, min(page.Items[0].Version, page.Items[len(page.Items)-1].Version)
	if oldest > 1 {
		if before, err := objects.GetVersion.Call(ctx, same, objects.VersionInput{ID: id, Version: oldest - 1}); err == nil {
			versions[oldest-1] = &before
		}
	}
	for i, item := range page.Items {
		page.Items[i].Changes = describeVersion(versions[item.Version-1], versions[item.Version])
	}
	if !h.started {
		h.started = true
		h.noteDeletion(ctx, same, id)
	}
	reply.Output, err = op.Marshal(page)
	return reply, err
}

// noteDeletion reports the deletion of an object, which is not a version.
func (h *historian) noteDeletion(ctx context.Context, r op.Runner, id urn.ID) {
	m, err := objects.GetTombstone.Call(ctx, r, objects.MarkerInput{ID: id})
	if err != nil {
		return
	}
	text := fmt.Sprintf("note: the object was deleted at %s by %s", m.TombstonedAt, m.TombstonedBy)
	if name := h.lookup.names([]urn.ID{m.TombstonedBy})[m.TombstonedBy]; name != "" {
		text += " (" + name + ")"
	}
	if m.Reason != "" {
		text += ": " + m.Reason
	}
	h.lookup.command.PrintErrln(output.Clean(text))
}

// describeVersion returns what a version has changed. before is nil for the first version, and if it cannot be read.
func describeVersion(before, after *objects.VersionInfo) string {
	// A cell shows the values if there is room for them.
	const maxWidth = 64

	switch {
	case after.Erased:
		return "(erased)"
	case after.Outdated:
		return "(outdated: a newer version of the partner was not applied)"
	case after.Version == 1:
		before = &objects.VersionInfo{Data: op.JSON("{}")}
	case before == nil || before.Data == nil || after.Data == nil:
		return "(the previous version is not available)"
	}

	was, _ := canon.Parse(before.Data) // a store returns valid JSON
	is, _ := canon.Parse(after.Data)
	var paths, details []string
	for _, c := range changesBetween(was, is, nil) {
		paths, details = append(paths, c.brief()), append(details, c.detail())
	}

	text := strings.Join(details, ", ")
	if len(details) > 1 && output.Cut(text, maxWidth) != text {
		text = strings.Join(paths, ", ")
	}

	switch {
	case len(after.Redacted) > 0:
		return strings.TrimSpace(text + " (hidden from you: " + strings.Join(after.Redacted, ", ") + ")")
	case text == "":
		return "(none)"
	}

	return text
}

// change is a member with different values in two versions. A missing value is nil.
type change struct {
	path     []string
	from, to []byte
}

// changesBetween compares two objects, and the objects in them.
func changesBetween(before, after canon.Value, at []string) (changes []change) {
	for _, m := range after.Members {
		path := append(slices.Clone(at), m.Name)
		switch old, existed := before.Get(m.Name); {
		case !existed:
			changes = append(changes, change{path: path, to: m.Value.Append(nil)})
		case old.Kind == canon.Object && m.Value.Kind == canon.Object:
			changes = append(changes, changesBetween(old, m.Value, path)...)
		case !old.Equal(m.Value):
			changes = append(changes, change{path: path, from: old.Append(nil), to: m.Value.Append(nil)})
		}
	}
	for _, m := range before.Members {
		if _, remains := after.Get(m.Name); !remains {
			changes = append(changes, change{path: append(slices.Clone(at), m.Name), from: m.Value.Append(nil)})
		}
	}
	return changes
}

// brief returns the path of a change, with a sign if the member was added or removed.
func (c change) brief() string {
	path := strings.TrimPrefix(dataPath(c.path...), "data.")
	switch {
	case c.from == nil:
		return "+" + path
	case c.to == nil:
		return "-" + path
	}
	return path
}

// detail is like brief, with the values.
func (c change) detail() string {
	const maxWidth = 24
	show := func(value []byte) string { return output.Cut(output.Clean(string(value)), maxWidth) }
	switch {
	case c.from == nil:
		return c.brief() + ": " + show(c.to)
	case c.to == nil:
		return c.brief()
	}
	return c.brief() + ": " + show(c.from) + " → " + show(c.to)
}
