package database

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/textfile"
)

// seeded is the result of a seed.
type seeded struct {
	// URN is the registry name that marks the seed as done.
	URN        string `json:"urn"`
	Operations int    `json:"operations"`
	Again      bool   `json:"already_done"`
	// Undone reports that a rollback has undone the last run, and RequestID is set if this call has run the seed.
	Undone    bool   `json:"undone,omitempty"`
	RequestID string `json:"request_id,omitempty"`
}

func newSeed(target *remote.Target) *cobra.Command {
	var name string
	var again bool
	c := &cobra.Command{
		Use: "seed FILE", Short: "Run a file of operations exactly once",
		Long: "Seed runs the operations of a file atomically, like weir batch. In the same log entry it registers a permanent\n" +
			"name made of --name and a digest of the file, so running the same file again does nothing. The digest ignores\n" +
			"line ends and a byte order mark; any other change makes it a new seed. If the work of a seed was undone,\n" +
			"the command warns, and --again repeats it.",
		Example: "  weir db seed first-users.json",
	}
	c.Flags().StringVar(&name, "name", "", "name of the seed (default: the file name)")
	c.Flags().BoolVar(&again, "again", false, "repeat the seed if its work was undone")
	c.RunE = func(c *cobra.Command, args []string) error {
		content, err := verbs.ReadFile(c.InOrStdin(), args[0])
		if err != nil {
			return &failure.UsageError{Key: "FILE", Problem: "can't be read: " + err.Error(), Fix: "name a file of operations"}
		}
		items, err := verbs.Operations("FILE", content)
		if err != nil {
			return err
		}
		if name == "" {
			name = strings.TrimSuffix(filepath.Base(args[0]), filepath.Ext(args[0]))
		}
		runner, _, err := target.Connect(false)
		if err != nil {
			return err
		}
		done, err := seed(c.Context(), target.Patient(runner), name, content, items, again)
		if err != nil {
			return &failure.CallError{Err: err}
		}

		switch {
		case done.Undone:
			c.PrintErrln("warning: this seed has run before, but its work was undone; to repeat it, add --again")
		case done.Again && again:
			c.PrintErrln("note: the work of this seed was not undone; to run it a second time, use another --name")
		}

		return target.Print(c, done)
	}
	return c
}

// seed runs the operations unless the registry contains the name of the seed. With again, it also runs them if their
// last run was undone.
func seed(
	ctx context.Context, runner op.Runner, name string, content []byte, items []op.Item, again bool,
) (seeded, error) {
	// Line ends, which editors and version control may change, do not matter.
	text, err := textfile.Decode(content)
	if err != nil {
		return seeded{}, err
	}

	mark := markOf(name, []byte(text))
	last, err := lastRun(ctx, runner, mark)
	if last == nil && err == nil {
		last, err = lastRun(ctx, runner, markOf(name, content)) // earlier versions used the digest of the unchanged bytes
	}
	if err != nil {
		return seeded{}, err
	}

	if last != nil {
		undone, err := isUndone(ctx, runner, last)
		if err != nil || !undone || !again {
			return seeded{URN: last.URN, Operations: len(items), Again: true, Undone: undone}, err
		}
		mark.Name = last.Name
		mark.Version = last.Version + 1
	}

	input, err := op.Marshal(mark)
	if err != nil {
		return seeded{}, err
	}

	done := seeded{URN: urnOf(mark), Operations: len(items)}
	call := &op.Call{RequestID: verbs.Random()}
	call.Items = append(slices.Clip(items), op.Item{Op: registry.RegisterEntry.Name, Input: input})
	_, refused := runner.Run(ctx, call)
	if refused == nil {
		done.RequestID = call.RequestID
		return done, nil
	}

	// Another client may have run the seed at the same time.
	if last, err = lastRun(ctx, runner, mark); last != nil && err == nil {
		done.Again = true
		return done, nil
	}

	return done, refused
}

// lastRun returns the newest entry with the name of a mark, from its version on; nil if there is none.
func lastRun(ctx context.Context, runner op.Runner, mark registry.RegisterInput) (last *registry.Entry, _ error) {
	for ; ; mark.Version++ {
		found, err := registry.FindEntry.Call(ctx, runner, registry.FindInput{URN: urnOf(mark)})
		if found.Entry == nil || err != nil {
			return last, err
		}
		last = found.Entry
	}
}

// isUndone reports whether a rollback has undone the run that has registered a mark.
func isUndone(ctx context.Context, runner op.Runner, mark *registry.Entry) (bool, error) {
	if mark.Lifecycle == registry.Archived {
		return true, nil
	}

	// A rollback with content_only keeps the mark, and deletes the objects that were created at the same time.
	in := objects.ListInput{
		OwnedOnly: true, Include: "tombstoned", CreatedAfter: mark.RegisteredAt - 1, CreatedBefore: mark.RegisteredAt + 1,
	}
	deleted := urn.ID("")
	for o, err := range client.Pages(ctx, runner, objects.List, in) {
		if err != nil || o.Lifecycle != objects.Tombstoned {
			return false, unlessRefused(err)
		}
		deleted = o.ID
	}
	if deleted == "" {
		return false, nil
	}

	page, err := temporal.List.Call(ctx, runner, temporal.ListInput{Target: string(deleted)})
	undoesCreation := func(r temporal.Rollback) bool { return r.BaseRevision < mark.Revision && r.ReversedBy == "" }

	return slices.ContainsFunc(page.Items, undoesCreation), unlessRefused(err)
}

// unlessRefused returns nil for a refusal, since a key that may seed need not be allowed to read.
func unlessRefused(err error) error {
	if f, ok := fault.Of(err); ok && f.Status() < http.StatusInternalServerError {
		return nil
	}

	return err
}

// markOf returns the registry entry that marks a seed as done.
func markOf(name string, content []byte) registry.RegisterInput {
	sum := sha256.Sum256(content)
	return registry.RegisterInput{Kind: "manifest", Namespace: "seeds", Name: name + ":" + hex.EncodeToString(sum[:]), Version: 1}
}

func urnOf(mark registry.RegisterInput) string {
	return urn.URN{Kind: mark.Kind, Namespace: mark.Namespace, Name: mark.Name, Version: int(mark.Version)}.String()
}
