package database

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/textfile"
)

// seeded is the result of a seed.
type seeded struct {
	// URN is the registry name that marks the seed as done.
	URN        string `json:"urn"`
	Operations int    `json:"operations"`
	Again      bool   `json:"already_done"`
}

func newSeed(target *remote.Target) *cobra.Command {
	var name string
	c := &cobra.Command{
		Use: "seed FILE", Short: "Run a file of operations exactly once",
		Long: "Seed runs the operations of a file atomically, like weir batch. In the same log entry it registers a permanent\n" +
			"name made of --name and a digest of the file, so running the same file again does nothing. The digest ignores\n" +
			"line ends and a byte order mark; any other change makes it a new seed.",
		Example: "  weir db seed first-users.json",
	}
	c.Flags().StringVar(&name, "name", "", "name of the seed (default: the file name)")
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
		done, err := seed(c.Context(), target.Patient(runner), name, content, items)
		if err != nil {
			return &failure.CallError{Err: err}
		}
		return target.Print(c, done)
	}
	return c
}

// seed runs the operations unless the registry contains the name of the seed.
func seed(ctx context.Context, runner op.Runner, name string, content []byte, items []op.Item) (seeded, error) {
	// Line ends, which editors and version control may change, do not matter.
	text, err := textfile.Decode(content)
	if err != nil {
		return seeded{}, err
	}
	mark := markOf(name, []byte(text))
	done := seeded{URN: urnOf(mark), Operations: len(items)}
	known := func() (bool, error) {
		for _, as := range []string{done.URN, urnOf(markOf(name, content))} { // earlier versions used the digest of the unchanged bytes
			found, err := registry.FindEntry.Call(ctx, runner, registry.FindInput{URN: as})
			if found.Entry != nil || err != nil {
				done.URN = as
				return found.Entry != nil, err
			}
		}
		return false, nil
	}
	if done.Again, err = known(); done.Again || err != nil {
		return done, err
	}
	input, err := op.Marshal(mark)
	if err != nil {
		return done, err
	}
	_, refused := runner.Run(ctx, &op.Call{Items: append(items, op.Item{Op: registry.RegisterEntry.Name, Input: input})})
	if refused == nil {
		return done, nil
	}
	// Another client may have run the seed at the same time.
	if done.Again, err = known(); done.Again && err == nil {
		return done, nil
	}
	return done, refused
}

// markOf returns the registry entry that marks a seed as done.
func markOf(name string, content []byte) registry.RegisterInput {
	sum := sha256.Sum256(content)
	return registry.RegisterInput{Kind: "manifest", Namespace: "seeds", Name: name + ":" + hex.EncodeToString(sum[:]), Version: 1}
}

func urnOf(mark registry.RegisterInput) string {
	return urn.URN{Kind: mark.Kind, Namespace: mark.Namespace, Name: mark.Name, Version: 1}.String()
}
