package keyring

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

// currentCopy returns a copy of the file key that the wrapper has just decrypted, under the newest version
// of its key. After an error it returns the present copy, which may still work, or work again later.
func (e envelope) currentCopy(ctx context.Context, w Wrapper) (Copy, outcome) {
	checking, cancel := context.WithTimeout(ctx, wrapperTimeout)
	defer cancel()
	present, o := e.copyOf(w.Name()), outcome{name: w.Name()}
	if present.Wrapped != nil {
		if o.err = e.verify(checking, w, &present); o.err == nil {
			var superseded bool
			if superseded, o.unchecked = w.Superseded(checking, e.cluster, present); !superseded {
				return present, o
			}
			o.superseded = present.Wrapped
		} else if !IsRefused(o.err) {
			return present, o
		}
	}
	ctx, cancel = context.WithTimeout(ctx, wrapperTimeout) // a slow server has used up the first one
	defer cancel()
	next := Copy{Name: w.Name()}
	if next.Wrapped, next.KeyVersion, o.err = w.Wrap(ctx, e.cluster, e.key); o.err == nil {
		o.err = e.verify(ctx, w, &next)
	}
	if o.err != nil {
		return present, o
	}
	if next.KeyVersion != "" {
		next.WrappedAt = time.Now().UTC().Truncate(time.Millisecond)
	}
	return next, o
}

// verify decrypts a copy, and sets its version, which copies of earlier releases lack.
func (e envelope) verify(ctx context.Context, w Wrapper, c *Copy) error {
	key, version, err := w.Unwrap(ctx, e.cluster, *c)
	if err != nil {
		return err
	}
	if !bytes.Equal(key, e.key) {
		return Refuse("decryption returns another key")
	}
	c.KeyVersion = version
	return nil
}

// Check returns the copy that a wrapper opens, and whether the wrapper has a newer key than that copy.
func (f *File) Check(ctx context.Context, w Wrapper) (c Copy, superseded bool, err error) {
	key, c, err := f.unwrap(ctx, w)
	if err == nil {
		_, err = f.open(key)
	}
	if err != nil {
		return c, false, err
	}
	ctx, cancel := context.WithTimeout(ctx, wrapperTimeout)
	defer cancel()
	superseded, err = w.Superseded(ctx, f.ClusterID, c)
	return c, superseded, err
}

// Rewrap gives a wrapped keyring a copy under the newest key of each wrapper, or fails. It keeps the
// file key, the recovery recipient and the copies of other wrappers.
func (u *Unlocked) Rewrap(ctx context.Context, wrappers []Wrapper) error {
	copies := slices.Clone(u.envelope.copies)
	for _, w := range wrappers {
		next, o := u.envelope.currentCopy(ctx, w)
		if err := cmp.Or(o.err, o.unchecked); err != nil {
			return fmt.Errorf("%s: %w", w.Name(), err)
		}
		if i := slices.IndexFunc(copies, func(c Copy) bool { return c.Name == next.Name }); i >= 0 {
			copies[i] = next
		} else {
			copies = append(copies, next)
		}
	}
	u.envelope.copies = copies
	return nil
}
