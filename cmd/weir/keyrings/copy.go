// Package keyrings has the commands and flags that open a keyring file without a running node.
package keyrings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/keyring/kms"
	"github.com/weir-store/weir/server/offline"
)

// Copies are the keyring files that a command takes by --keyring, with the wrappers of --keyring-wrap.
type Copies struct {
	Paths, wrap []string
	// Identity is the file of --identity, if the command has that flag.
	Identity string
	command  *cobra.Command
}

// Register declares both flags.
func (k *Copies) Register(c *cobra.Command, keyringUsage, wrapUsage string) {
	k.command = c
	c.Flags().StringArrayVar(&k.Paths, "keyring", nil, keyringUsage)
	c.Flags().StringSliceVar(&k.wrap, "keyring-wrap", nil, wrapUsage+", as for weir serve (WEIR_KEYRING_WRAP)")
}

// Wrappers returns the wrappers of the flag or the environment.
func (k *Copies) Wrappers() ([]keyring.Wrapper, error) {
	list := cmp.Or(strings.Join(k.wrap, ","), os.Getenv("WEIR_KEYRING_WRAP"))
	if list == "" {
		return nil, nil
	}
	wrappers, err := kms.Parse(list, os.Getenv)
	if err != nil {
		return nil, &failure.UsageError{Key: "--keyring-wrap", Problem: err.Error(), Fix: kms.Syntax}
	}
	return wrappers, nil
}

// Open unlocks the files.
func (k *Copies) Open(ctx context.Context) (copies []*keyring.Unlocked, err error) {
	for _, path := range k.Paths {
		file, wrappers, err := k.read("--keyring", path)
		if err != nil {
			return nil, err
		}
		unlocked, err := k.unlock(ctx, path, file, wrappers)
		if err != nil {
			return nil, err
		}
		copies = append(copies, unlocked)
	}
	return copies, nil
}

// unlock unlocks one file, and warns if it is outdated.
func (k *Copies) unlock(ctx context.Context, path string, file *keyring.File, wrappers []keyring.Wrapper) (*keyring.Unlocked, error) {
	if k.Identity != "" {
		return k.recover(ctx, file, k.Identity)
	}
	unlocked, err := file.Unlock(ctx, wrappers)
	if err != nil {
		return nil, Explain(err)
	}
	if r := check(ctx, path, file, wrappers); r.Outdated {
		_, err = fmt.Fprintf(k.command.ErrOrStderr(), "warning: %v\n", r.problem())
	}
	return unlocked, err
}

// read returns a file and the wrappers for it. Without any, these are the key files that the keyring
// names, but no server: a file must not decide where credentials are sent.
func (k *Copies) read(flag, path string) (*keyring.File, []keyring.Wrapper, error) {
	wrappers, err := k.Wrappers()
	if err != nil {
		return nil, nil, err
	}
	file, err := Read(flag, path)
	if err != nil {
		return nil, nil, err
	}
	return file, orKeyFiles(wrappers, file), nil
}

func orKeyFiles(wrappers []keyring.Wrapper, file *keyring.File) []keyring.Wrapper {
	if wrappers != nil {
		return wrappers
	}
	for _, name := range file.WrapperNames() {
		if path, ok := strings.CutPrefix(name, "file:"); ok {
			wrappers = append(wrappers, keyring.NewKeyFile(path))
		}
	}
	return wrappers
}

// Read returns the keyring file that a flag names.
func Read(flag, path string) (file *keyring.File, err error) {
	encoded, err := os.ReadFile(path)
	if err == nil {
		file, err = keyring.ParseFile(encoded)
	}
	if err != nil {
		return nil, &failure.UsageError{Key: flag, Problem: fmt.Sprintf("can't be used: %v", err), Fix: "name a copy of DATA/keyring"}
	}
	return file, nil
}

// Explain names the flag that an error about a keyring is due to. It returns other errors unchanged.
func Explain(err error) error {
	switch {
	case keyring.IsRefused(err):
		return &failure.UsageError{
			Key: "--keyring-wrap", Problem: err.Error(),
			Fix: "correct the setting or the credentials; if all wrappers are lost, see weir keyring recover --help, or --identity of weir backup restore",
		}
	case errors.Is(err, keyring.ErrExternal):
		return &failure.UsageError{Key: "--keyring-file", Problem: err.Error(), Fix: "name the former file"}
	case errors.Is(err, offline.ErrKeyring):
		return &failure.UsageError{Key: "--keyring", Problem: err.Error(), Fix: "use the right copy; if it is lost, restore with --new-keyring"}
	case errors.Is(err, offline.ErrKeysFrom):
		return &failure.UsageError{Key: "--keys-from", Problem: err.Error(), Fix: "run weir backup list"}
	case errors.Is(err, offline.ErrForkedKeys):
		return &failure.UsageError{Problem: err.Error(), Fix: "name the one of the production cluster with --keys-from"}
	case errors.Is(err, offline.ErrEpochKeys):
		return fmt.Errorf("%w; add --keyring with a copy of DATA/keyring that has this epoch, "+
			"or give up that content with weir backup restore --without-epoch-keys", err)
	}
	return err
}

// CheckData adds --keyring to a command that checks the directory in --data. After a successful
// run, the command fails if the keyring cannot open the sealed content there.
func CheckData(c *cobra.Command) *cobra.Command {
	var k Copies
	k.Register(c, "with --data, also check that this keyring opens the sealed content; may be repeated", "wrappers that open the keyring")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		data := c.Flag("data").Value.String()
		if len(k.Paths) > 0 && data == "" {
			return &failure.UsageError{Key: "--keyring", Problem: "requires --data", Fix: "add it, or omit --keyring"}
		}
		copies, err := k.Open(c.Context())
		if err == nil {
			err = run(c, args)
		}
		if err != nil || len(copies) == 0 {
			return err
		}
		return offline.Stopped(c.Context(), data, func(v state.View, _ func(uint64, func(state.View))) error {
			if _, err := offline.CompleteKeyring(v, copies); err != nil {
				return fmt.Errorf("the data has passed the check, but the keyring has not: %w", err)
			}
			return nil
		})
	}
	return c
}
