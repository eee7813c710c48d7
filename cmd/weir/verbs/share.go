package verbs

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Sharing returns the commands share and unshare for the noun object.
func Sharing(target *remote.Target) []*cobra.Command {
	share := Form{
		Name: "share", Example: "weir object share obj_... --scope-id Team --level write",
		Args: []string{"object_id"}, Words: map[string]string{"object_id": "object", "id": "scope-id"},
	}
	unshare := share
	unshare.Name, unshare.Example = "unshare", "weir object unshare obj_... --scope-id Team"
	return []*cobra.Command{share.Command(tenancy.Project.Operation, target), unshare.Command(tenancy.Unproject.Operation, target)}
}

var shareLevels = []string{"read", "write", "admin"}

// shares contains the values of the flags --share and --share-level.
type shares struct {
	target *remote.Target
	scopes []string
	level  string
}

// shareFlags adds the flags that share new objects.
func (v *verb) shareFlags() {
	f, s := v.command.Flags(), &shares{target: v.target}
	v.wrap = s.wrap
	f.StringArrayVar(&s.scopes, "share", nil, "scope to share the object into; can be repeated. If that fails, the object is not created")
	f.StringVar(&s.level, "share-level", "", "highest level for the members of these scopes: read (default), write or admin")
	_ = v.command.RegisterFlagCompletionFunc("share", v.target.CompleteID(scopePrefixes...)) // the flag exists and has no completion yet
	completeFlag(v.command, "share-level", shareLevels...)
}

// wrap returns a runner that shares the objects that a call creates into the scopes of --share.
func (flags *shares) wrap(c *cobra.Command, r op.Runner, finder *names.Finder) (op.Runner, error) {
	if flags.level != "" && (flags.scopes == nil || !slices.Contains(shareLevels, flags.level)) {
		return nil, &failure.UsageError{Key: "--share-level", Problem: "requires --share and one of read, write and admin"}
	}
	if flags.scopes == nil {
		return r, nil
	}
	ctx, cancel := flags.target.Context(c.Context())
	defer cancel()
	s := sharer{Runner: r, command: c, level: flags.level}
	for _, text := range flags.scopes {
		id, err := finder.ID(ctx, names.Reference{Place: "--share", Text: text, Prefixes: scopePrefixes})
		if err != nil {
			return nil, err
		}
		s.scopes = append(s.scopes, id)
	}
	return s, nil
}

type sharer struct {
	op.Runner
	command *cobra.Command
	scopes  []urn.ID
	level   string
}

// Run implements op.Runner. It sends one batch, and returns what the call alone would have returned.
func (s sharer) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	batch := *call
	batch.Op, batch.Operation, batch.Input, batch.Items = "", nil, nil, slices.Clone(call.Items)
	if call.Items == nil {
		batch.Items = []op.Item{{Op: call.Op, Input: call.Input}}
	}
	created := len(batch.Items)
	for i := range created {
		for _, scope := range s.scopes {
			in := map[string]any{"id": scope, "object_id": map[string]any{"$result": []any{i, "id"}}}
			if s.level != "" {
				in["level"] = s.level
			}
			raw, _ := op.Marshal(in) // it contains only texts and numbers
			batch.Items = append(batch.Items, op.Item{Op: tenancy.Project.Name, Input: raw})
		}
	}
	reply, err := s.Runner.Run(ctx, &batch)
	if err != nil {
		return nil, pointToFlags(err, created, call.Items == nil)
	}
	var out struct {
		Results []op.JSON `json:"results"`
	}
	if json.Unmarshal(reply.Output, &out) != nil || len(out.Results) < created {
		return nil, errors.New("the response is not a batch response")
	}
	Warn(s.command, &op.Reply{Output: reply.Output}) // the results of the shares are not returned
	NoteShares(s.command, reply)
	out.Results, reply.Output = out.Results[:created], out.Results[0]
	if call.Items != nil {
		reply.Output, err = op.Marshal(out)
	}
	return reply, err
}

// pointToFlags replaces the pointers of a fault into a batch that the user has not written.
func pointToFlags(err error, created int, single bool) error {
	f, ok := fault.Of(err)
	for i := 0; ok && i < len(f.Items); i++ {
		switch index, rest, found := inBatch(f.Items[i].Pointer); {
		case found && index >= created:
			f.Items[i].Pointer, f.Items[i].Parameter = "", "--share"
		case found && single:
			f.Items[i].Pointer = "/" + strings.TrimPrefix(rest, "/")
		}
	}
	return err
}
