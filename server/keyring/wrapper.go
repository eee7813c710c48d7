package keyring

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// Wrapper encrypts the file key under a key that is kept elsewhere, bound to the id of the cluster. Its
// errors are shown without authentication, so they contain neither credentials nor addresses, except in
// RefusedError.Detail.
type Wrapper interface {
	// Name is the value of the setting: the kind, a colon, and the key.
	Name() string
	// Wrap uses the newest version of the key. Both methods return the version for Copy.KeyVersion.
	Wrap(ctx context.Context, cluster string, key []byte) (wrapped []byte, version string, err error)
	Unwrap(ctx context.Context, cluster string, c Copy) (key []byte, version string, err error)
	// Superseded reports whether there is a newer key than the one of a copy. Call it only after Unwrap has opened the copy.
	Superseded(ctx context.Context, cluster string, c Copy) (bool, error)
}

// RefusedError reports that access is denied or that a key is unknown or wrong. Waiting does not help.
type RefusedError struct {
	Reason string
	// Detail is the text of the server. It may name accounts and addresses, so only logs and commands show it.
	Detail string
}

func (r *RefusedError) Error() string {
	if r.Detail == "" {
		return r.Reason
	}
	return r.Reason + " (the server answered: " + r.Detail + ")"
}

// publicText returns the text of a wrapper's error for callers that are not authenticated; empty for nil.
func publicText(err error) string {
	if r, ok := errors.AsType[*RefusedError](err); ok {
		return r.Reason
	} else if err != nil {
		return err.Error()
	}
	return ""
}

// Refuse returns a RefusedError.
func Refuse(format string, args ...any) error {
	return &RefusedError{Reason: fmt.Sprintf(format, args...)}
}

// IsRefused reports whether err is a RefusedError.
func IsRefused(err error) bool {
	_, ok := errors.AsType[*RefusedError](err)
	return ok
}

// wrapperTimeout limits the calls of one wrapper in one attempt.
const wrapperTimeout = 5 * time.Second

// Kind returns the kind in the name of a wrapper: file, transit or awskms.
func Kind(name string) string {
	kind, _, _ := strings.Cut(name, ":")
	return kind
}

// Protection configures the encryption of a file.
type Protection struct {
	// Wrappers are asked in this order. Without any, the file is not protected.
	Wrappers []Wrapper
	// Recipient is an age recipient that can also open the file; empty for none.
	Recipient string
}

// outcome is the result of the calls of one wrapper.
type outcome struct {
	name string
	err  error
	// superseded is the ciphertext of a copy for which the wrapper has a newer key.
	superseded []byte
	// unchecked is the cause if the wrapper works, but did not report whether it has a newer key.
	unchecked error
}

var errUnavailable = errors.New("no wrapper of the keyring is available")

// noWrapper returns the error for outcomes that all failed. It is a RefusedError if all were refused.
func noWrapper(outcomes []outcome) error {
	var refusals, causes []string
	for _, o := range outcomes {
		if IsRefused(o.err) {
			refusals = append(refusals, o.name+": "+o.err.Error())
		}
		causes = append(causes, Kind(o.name)+": "+o.err.Error())
	}
	if len(refusals) == len(outcomes) {
		return Refuse("%s", strings.Join(refusals, "; "))
	}
	return fmt.Errorf("%w (%s)", errUnavailable, strings.Join(causes, "; "))
}

// Unlocked is a keyring with the envelope of its file.
type Unlocked struct {
	Keyring  *Keyring
	envelope envelope
}

// Encode returns the content of the file.
func (u *Unlocked) Encode() ([]byte, error) { return u.envelope.seal(u.Keyring) }

// Wrapped reports whether Encode returns an encrypted file.
func (u *Unlocked) Wrapped() bool { return len(u.envelope.copies) > 0 }

// Unlock opens the file with the first wrapper that answers. A file that is not wrapped needs none.
func (f *File) Unlock(ctx context.Context, wrappers []Wrapper) (*Unlocked, error) {
	u, _, err := f.unlock(ctx, wrappers)
	return u, err
}

func (f *File) unlock(ctx context.Context, wrappers []Wrapper) (*Unlocked, []outcome, error) {
	if !f.Wrapped() {
		return &Unlocked{Keyring: f.plain, envelope: f.envelope(f.Key)}, nil, nil
	}
	if f.recoveryOnly() {
		return nil, nil, Refuse("cannot open this keyring; only the identity of the recovery recipient %s can", f.Recipient)
	}
	var outcomes []outcome
	for _, w := range wrappers {
		key, _, err := f.unwrap(ctx, w)
		outcomes = append(outcomes, outcome{name: w.Name(), err: err})
		if err == nil {
			ring, err := f.open(key)
			return &Unlocked{Keyring: ring, envelope: f.envelope(key)}, outcomes, err
		}
	}
	names := strings.Join(f.WrapperNames(), ",")
	if len(wrappers) == 0 {
		return nil, nil, Refuse("is missing, but the keyring is wrapped by %s", names)
	}
	err := noWrapper(outcomes)
	if IsRefused(err) {
		err = fmt.Errorf("%w; the keyring is wrapped by %s", err, names)
	}
	return nil, outcomes, err
}

// unwrap returns the file key, and the copy that contains it. A wrapper without a copy under its own name
// tries the copies of its kind, because the path or the URL of a key may change.
func (f *File) unwrap(ctx context.Context, w Wrapper) (key []byte, opened Copy, err error) {
	ctx, cancel := context.WithTimeout(ctx, wrapperTimeout)
	defer cancel()
	candidates := f.Wrappers
	if own := f.envelope(nil).copyOf(w.Name()); own.Wrapped != nil {
		candidates = []Copy{own}
	}
	err = Refuse("the keyring has no copy of its key for this wrapper")
	for _, c := range candidates {
		if Kind(c.Name) == Kind(w.Name()) && IsRefused(err) {
			opened = c
			key, opened.KeyVersion, err = w.Unwrap(ctx, f.ClusterID, c)
		}
	}
	return key, opened, err
}

// Protect gives the keyring a new file key. Unlike a node, it needs an answer from each wrapper.
func (u *Unlocked) Protect(ctx context.Context, cluster string, p Protection) error {
	e, outcomes, err := envelope{}.renew(ctx, cluster, p)
	if failed := slices.DeleteFunc(outcomes, func(o outcome) bool { return o.err == nil }); len(failed) > 0 {
		return noWrapper(failed)
	}
	if err == nil {
		u.envelope = e
	}
	return err
}

// renew returns the envelope with a verified copy for each wrapper that answers; one is enough. It has
// a new key if the old one is known to a removed wrapper or recipient, or was stored unencrypted.
func (e envelope) renew(ctx context.Context, cluster string, p Protection) (envelope, []outcome, error) {
	removed := slices.ContainsFunc(e.copies, func(c Copy) bool {
		return !slices.ContainsFunc(p.Wrappers, func(w Wrapper) bool { return w.Name() == c.Name })
	})
	if len(e.copies) == 0 || removed || e.recipient != p.Recipient {
		e = envelope{cluster: cluster, key: NewKey(), recipient: p.Recipient}
		var err error
		if e.recovery, err = encryptFor(p.Recipient, e.key); err != nil {
			return envelope{}, nil, err
		}
	}
	copies, outcomes := make([]Copy, len(p.Wrappers)), make([]outcome, len(p.Wrappers))
	var calls sync.WaitGroup
	for i, w := range p.Wrappers {
		calls.Go(func() { copies[i], outcomes[i] = e.currentCopy(ctx, w) })
	}
	calls.Wait()
	e.copies = slices.DeleteFunc(copies, func(c Copy) bool { return c.Wrapped == nil })
	if len(e.copies) == 0 && len(p.Wrappers) > 0 {
		return envelope{}, outcomes, noWrapper(outcomes)
	}
	return e, outcomes, nil
}
