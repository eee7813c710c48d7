package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"golang.org/x/sync/errgroup"
)

// sizesInFlight is the number of concurrent requests for the sizes of files.
const sizesInFlight = 16

// CheckSizes returns a *Damage for the first file of a chain that is missing or has another size than its manifest states.
// It reads no file, so only Check finds changed bytes.
func (c *Chain) CheckSizes(ctx context.Context) error {
	for _, m := range c.Manifests {
		if err := m.checkSizes(ctx, c.Depot); err != nil {
			return err
		}
	}
	return nil
}

func (m *Manifest) checkSizes(ctx context.Context, d Depot) error {
	group, ctx := errgroup.WithContext(ctx) // an error of the depot ends all requests
	group.SetLimit(sizesInFlight)
	damage := make([]error, len(m.Files))
	for i, f := range m.Files {
		group.Go(func() error {
			name := path.Join(m.ID, f.Name)
			size, err := d.Size(ctx, name)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			damage[i] = f.checkSize(name, size, err)
			return nil
		})
	}
	return cmp.Or(group.Wait(), cmp.Or(damage...))
}

// checkSize compares a file with the size that a depot reported, or returns the depot's error.
func (f *File) checkSize(name string, size int64, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &Damage{name, "is missing"}
	case err != nil:
		return err
	case size > f.Bytes:
		return &Damage{name, fmt.Sprintf("is larger than the %d bytes that were written", f.Bytes)}
	case size < f.Bytes:
		return &Damage{name, fmt.Sprintf("has %d of the %d bytes that were written", size, f.Bytes)}
	}
	return nil
}

// Broken returns, by id, the damage that Find or CheckSizes would report for the finished backups of a list. It checks each
// file once.
func Broken(ctx context.Context, d Depot, all []Listed) (map[string]*Damage, error) {
	byID, own := map[string]Listed{}, map[string]error{}
	for _, l := range all {
		byID[l.ID], own[l.ID] = l, l.Err
		if l.Manifest != nil {
			own[l.ID] = l.Manifest.checkSizes(ctx, d)
		}
		if _, damaged := errors.AsType[*Damage](own[l.ID]); own[l.ID] != nil && !damaged {
			return nil, own[l.ID]
		}
	}
	broken := map[string]*Damage{}
	for _, l := range all {
		if l.Manifest == nil {
			continue
		}
		err := own[l.ID]
		for m := l.Manifest; err == nil && m.Base != nil; m = byID[m.Base.ID].Manifest { // the digests of bases rule out cycles
			base := byID[m.Base.ID]
			if base.Manifest == nil {
				err = cmp.Or[error](base.Err, m.missingBase())
			} else if why := m.baseMismatch(base.Manifest); why != "" {
				err = &Damage{path.Join(base.ID, ManifestName), why}
			} else {
				err = own[base.ID]
			}
		}
		if damage, ok := errors.AsType[*Damage](err); ok {
			broken[l.ID] = damage
		}
	}
	return broken, nil
}
