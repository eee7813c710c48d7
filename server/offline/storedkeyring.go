package offline

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup"
)

// checkStoredKeyring checks the two files of the newest keyring in the place, as far as that needs no key. One intact file is
// enough for a restore. None is damage if the place had one, and the verification was given no other copy.
func (r *Report) checkStoredKeyring(ctx context.Context, v *Verification) error {
	depot := v.Chain.Depot
	files, err := v.Chain.Keyrings(ctx)
	if err != nil {
		return err
	}
	var intact [][]byte
	for _, f := range files {
		if f.KeyringName != files[0].KeyringName && len(intact) > 0 {
			break
		}
		content, err := backup.ReadKeyring(ctx, depot, f)
		damage, damaged := errors.AsType[*backup.Damage](err)
		switch {
		case errors.Is(err, fs.ErrNotExist): // a running schedule has replaced it
			return nil
		case damaged:
			r.Warnings = append(r.Warnings, damage.Error())
		case err != nil:
			return err
		case !isKeyring(content) || len(intact) > 0 && !bytes.Equal(content, intact[0]):
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s is damaged, or was changed", f))
		default:
			intact = append(intact, content)
		}
	}
	if len(intact) == 1 {
		r.Warnings = append(r.Warnings, "the place has only one intact file of the keyring; the next backup writes two")
	}
	if len(intact) > 0 {
		return nil
	}
	had, err := v.Chain.HadKeyring(ctx)
	const gone = "the keyring that was stored with the backup is missing or damaged; a restore needs --keyring with a copy, and the next backup stores it again"
	switch {
	case !had && len(files) == 0:
	case len(v.Keyrings) == 0:
		r.Damage = append(r.Damage, gone)
	default:
		r.Warnings = append(r.Warnings, gone)
	}
	return err
}

func isKeyring(content []byte) bool {
	_, err := keyring.ParseFile(content)
	return err == nil
}
