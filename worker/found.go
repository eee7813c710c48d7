// Package worker contains the background tasks of the leader, such as bootstrapping a new cluster
// and signing checkpoints. A task reads the state, acts, and records the result with an internal
// command.
package worker

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"os"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/worker/runner"
)

// Founder bootstraps a new cluster.
type Founder struct {
	Store runner.Store
	// ClusterID returns 32 hex digits.
	ClusterID func() string
	// Level returns the newest feature level that every member supports.
	Level func(ctx context.Context) (uint64, error)
	// Root and Host are the keys of the first administrator and the first host.
	Root, Host FirstKey
	// Seal makes a new cluster seal content, if its feature level allows that.
	Seal bool
	// DataAccess gives the first administrator the permissions data.read and data.write.
	DataAccess bool
}

// FirstKey is an initial API key.
type FirstKey struct {
	// Given is its token. If it is empty, a token is generated and written to File.
	Given, File string
}

// Task returns the task that bootstraps the cluster before other tasks start.
func (f *Founder) Task() runner.Task {
	return runner.Task{Name: "founder", Run: f.Found, Blocking: true}
}

// Found bootstraps the cluster unless another node has done so. It writes generated tokens to disk
// before it proposes their digests, and removes them if another node was first.
func (f *Founder) Found(ctx context.Context) error {
	founded := false
	err := f.Store.Look(func(v state.View) error {
		if _, founded = system.Load(v); founded {
			f.Root.removeUnused(v)
			f.Host.removeUnused(v)
		}
		return nil
	})
	if err != nil || founded {
		return err
	}

	in := apikey.FoundInput{ClusterID: f.ClusterID()}
	if in.Level, err = f.Level(ctx); err != nil {
		return err
	}

	in.SealContent = f.Seal && feature.ContentSealing.EnabledAt(in.Level)
	in.DataAccess = f.DataAccess && feature.AllData.EnabledAt(in.Level)
	if in.Level == 1 {
		in.Level = 0 // nodes that support no other level can read this
	}

	if in.KeyID, in.Digest, err = f.Root.Ready(); err != nil {
		return err
	}

	if in.HostKeyID, in.HostDigest, err = f.Host.Ready(); err != nil {
		return err
	}

	_, err = apikey.Found.Call(ctx, f.Store.System(), in)
	if fault.Is(err, fault.AlreadyExists) {
		return errors.Join(f.Root.removeFile(), f.Host.removeFile())
	}

	return err
}

// Ready returns the id and digest of the given token, of the one in the file, or of a new one.
func (k FirstKey) Ready() (id urn.ID, digest string, err error) {
	t, err := k.token()
	sum := t.Digest()
	return t.KeyID, hex.EncodeToString(sum[:]), err
}

func (k FirstKey) token() (t urn.Token, err error) {
	if k.Given != "" {
		t, bad := urn.ParseToken(k.Given)
		if bad != nil {
			return t, bad
		}
		return t, nil
	}
	text, err := os.ReadFile(k.File)
	if err == nil {
		t, bad := urn.ParseToken(string(bytes.TrimSpace(text)))
		if bad != nil {
			return t, fmt.Errorf("worker: %s contains no token; remove it", k.File)
		}
		return t, nil
	}
	if !errors.Is(err, os.ErrNotExist) {
		return t, fmt.Errorf("worker: %w", err)
	}
	t = generateToken()
	if err := atomicfile.Write(k.File, []byte(t.Reveal()+"\n"), 0o600); err != nil {
		return t, fmt.Errorf("worker: write %s: %w", k.File, err)
	}
	return t, nil
}

// removeUnused removes the file of a generated token whose key does not exist in the state. It ignores
// errors, because the file does no harm.
func (k FirstKey) removeUnused(v state.View) {
	if k.Given != "" {
		return
	}
	text, err := os.ReadFile(k.File)
	if err != nil {
		return
	}
	t, bad := urn.ParseToken(string(bytes.TrimSpace(text)))
	if bad != nil {
		return // the file contains another token
	}
	if _, known := apikey.Find(v, t.KeyID); !known {
		_ = k.removeFile()
	}
}

// removeFile removes the file of a generated token.
func (k FirstKey) removeFile() error {
	if k.Given != "" {
		return nil
	}
	return os.Remove(k.File)
}

// generateToken generates a token. Its key id is a UUIDv4, because there is no log yet whose time could
// order it.
func generateToken() urn.Token {
	var id [16]byte
	secret := make([]byte, 32)
	_, _ = rand.Read(id[:])  // never fails: see crypto/rand
	_, _ = rand.Read(secret) // never fails: see crypto/rand
	id[6], id[8] = id[6]&0x0F|0x40, id[8]&0x3F|0x80
	return urn.Token{KeyID: urn.FromBytes(urn.PrefixKey, id), Secret: base64.RawURLEncoding.EncodeToString(secret)}
}
