package keyrings

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup"
)

// RegisterIdentity declares --identity.
func (k *Copies) RegisterIdentity(c *cobra.Command) {
	c.Flags().StringVar(&k.Identity, "identity", "", "file with the age identity of --keyring-recovery, which opens the keyring instead of its wrappers")
}

// Given reports whether a flag names a keyring or a way to open one.
func (k *Copies) Given() bool { return len(k.Paths)+len(k.wrap) > 0 || k.Identity != "" }

// OpenFor is Open, but without --keyring it unlocks the keyrings in the place of a backup. One must open.
func (k *Copies) OpenFor(ctx context.Context, c *backup.Chain) (copies []*keyring.Unlocked, err error) {
	if len(k.Paths) > 0 {
		return k.Open(ctx)
	}
	wrappers, err := k.Wrappers()
	if err != nil {
		return nil, err
	}
	files, err := c.Keyrings(ctx)
	var damage error
	opened := map[backup.KeyringName]bool{}
	for _, f := range files {
		if opened[f.KeyringName] {
			continue
		}
		unlocked, failed := k.openStored(ctx, c.Depot, f, wrappers)
		if _, damaged := errors.AsType[*backup.Damage](failed); damaged {
			damage = cmp.Or(damage, failed)
			continue
		}
		err = cmp.Or(err, failed)
		if failed == nil && unlocked.Keyring.ID() == c.Last().Keyring {
			copies, opened[f.KeyringName] = append(copies, unlocked), true
		}
	}
	if len(copies) > 0 {
		return copies, nil
	}
	if damage != nil {
		damage = fmt.Errorf("%s; name a copy of the keyring with --keyring", damage.Error())
	}
	return nil, cmp.Or[error](err, damage, &failure.UsageError{
		Key: "--keyring", Problem: "is missing", Fix: "the place has no keyring of this cluster; name the copy of the cluster's keyring, or use --new-keyring if it is lost",
	})
}

func (k *Copies) openStored(ctx context.Context, d backup.Depot, name backup.KeyringFile, wrappers []keyring.Wrapper) (*keyring.Unlocked, error) {
	encoded, err := backup.ReadKeyring(ctx, d, name)
	if err != nil {
		return nil, err
	}
	file, err := keyring.ParseFile(encoded)
	if err != nil {
		return nil, &backup.Damage{File: name.String(), What: "is damaged: " + err.Error()}
	}
	return k.unlock(ctx, name.String(), file, orKeyFiles(wrappers, file))
}
