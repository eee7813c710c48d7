package offline

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/key"
)

// sampleSize is the number of versions that a verification opens.
const sampleSize = 1000

// sample opens random versions of objects, as a node would.
func (r *Report) sample(ctx context.Context, u *Unpacked, ring *keyring.Keyring) error {
	g := gateway.New(gateway.Config{
		Catalog: u.catalog, Engine: u.engine, Log: closedLog{}, Keys: ring,
		Clock: time.Now, Random: rand.Reader, Logger: slog.New(slog.DiscardHandler),
	})
	defer g.Close()
	return g.Confirmed(ctx, func(v *op.View) error {
		left, wanted, closed := u.Manifest.Rows(key.ObjectVersion.Name), uint64(sampleSize), 0
		return scan(u.engine, key.ObjectVersion, func(k, _ []byte) error {
			picked := left > 0 && mathrand.Uint64N(left) < wanted
			left--
			if !picked {
				return nil
			}
			wanted--
			id, number := objects.VersionOf(k)
			x, ok := objects.FindVersion(v.Now, id, number)
			if !ok || !expectsContent(v.Now, x) {
				return nil
			}
			if _, _, ok := x.Unmasked(v); ok {
				r.Opened++
				return ctx.Err()
			}
			closed++
			if closed <= maxNamed {
				r.Damage = append(r.Damage, fmt.Sprintf("version %d of %s cannot be opened with the keyring", number, id))
			}
			return ctx.Err()
		})
	})
}

// expectsContent reports whether the state has the content of a version, and its key was neither destroyed nor given up in a restore.
func expectsContent(v state.View, x *objects.Version) bool {
	h, ok := objects.Find(v, x.ObjectID)
	if !ok || h.ErasedAt != 0 || h.IsImport() || x.Tier() == objects.TierCold {
		return false
	}
	k, ok := dataKeyOf(v, string(h.ID))
	return !ok || keys.Load(v).InUse(k.Epoch)
}

// closedLog is the log of a state that does not change.
type closedLog struct{}

func (closedLog) Propose(context.Context, []byte) (reply cluster.Reply, _ error) {
	return reply, errors.New("offline: a backup cannot be changed")
}
func (closedLog) Confirm(context.Context) error              { return nil }
func (closedLog) WaitRevision(context.Context, uint64) error { return nil }
