//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	vault "github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

var epochSecrets = flag.Int("epoch-secrets", 50, "secrets, each with its own data key, during the rotation of the keyring; the target is 100000")

// keyFailures counts the responses of nodes that lacked a key. The client would hide them by repeating the call.
type keyFailures struct {
	*http.Transport
	count atomic.Int64
}

func (k *keyFailures) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := k.Transport.RoundTrip(r)
	if err != nil || response.StatusCode != http.StatusServiceUnavailable {
		return response, err
	}
	body, err := io.ReadAll(response.Body)
	if bytes.Contains(body, []byte(fault.DependencyUnavailable)) || bytes.Contains(body, []byte(fault.KeyringUnavailable)) {
		k.count.Add(1)
	}
	err = errors.Join(err, response.Body.Close())
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, err
}

// storeSecrets creates secrets of as many owners, grants them to the caller, and returns their IDs. The value is the name.
func storeSecrets(t *testing.T, c op.Runner, n int) (ids []urn.ID) {
	t.Helper()
	const perBatch = 25
	for first := 0; first < n; first += perBatch {
		call := &op.Call{}
		for i := first; i < min(first+perBatch, n); i++ {
			call.Items = append(call.Items,
				op.Item{Op: identity.Create.Name, Input: op.JSON(fmt.Sprintf(`{"id":"owner-%d","kind":"user"}`, i))},
				op.Item{Op: vault.Create.Name, Input: op.JSON(fmt.Sprintf(`{"name":"s%[1]d","value":"s%[1]d"}`, i))})
		}
		reply, err := c.Run(t.Context(), call)
		noError(t, err)
		var made struct{ Results []struct{ ID urn.ID } }
		noError(t, json.Unmarshal(reply.Output, &made))
		call = &op.Call{}
		for pair := range slices.Chunk(made.Results, 2) {
			ids = append(ids, pair[1].ID)
			call.Items = append(call.Items,
				op.Item{Op: vault.Grant.Name, Input: op.JSON(fmt.Sprintf(`{"id":%q,"holder_id":"root"}`, pair[1].ID))},
				op.Item{Op: vault.Transfer.Name, Input: op.JSON(fmt.Sprintf(`{"id":%q,"owner_id":%q}`, pair[1].ID, pair[0].ID))})
		}
		_, err = c.Run(t.Context(), call)
		noError(t, err)
	}
	return ids
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storedKeyring returns the keyring in the data directory of a node.
func (r *rig) storedKeyring(t *testing.T, node int) *keyring.Keyring {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(r.dir, r.Name(node), "keyring"))
	noError(t, err)
	file, err := keyring.ParseFile(content)
	noError(t, err)
	return file.Plain()
}

// One member is away when the rotation begins. The leader dies before it returns, and is away when it ends.
func TestEpochRotation(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute+time.Duration(*epochSecrets)*20*time.Millisecond)
	defer cancel()
	old := r.storedKeyring(t, 0).Epochs()
	if len(old) == 0 {
		t.Fatal("the cluster is ready without an epoch key")
	}
	failures := &keyFailures{Transport: loopback.Transport(nil)}
	defer failures.CloseIdleConnections()
	c, err := weirclient.New(r.Nodes(), r.Root, client.Attempts(1000), client.RoundTripper(failures))
	noError(t, err)
	ids := storeSecrets(t, c, *epochSecrets)

	var resolvers sync.WaitGroup
	var resolved atomic.Int64
	running, stop := context.WithCancel(ctx)
	defer resolvers.Wait()
	defer stop()
	resolve := func(ctx context.Context, c op.Runner, i int) error {
		got, err := vault.Resolve.Call(ctx, c, vault.ResolveInput{SecretID: ids[i%len(ids)]})
		if err == nil && got.Value != got.Name {
			err = fmt.Errorf("%s has the value %q", got.Name, got.Value)
		}
		return err
	}
	for range 2 {
		resolvers.Go(func() {
			for running.Err() == nil {
				if err := resolve(running, c, int(resolved.Add(1))); err != nil && running.Err() == nil {
					t.Errorf("a resolve failed: %v", err)
					return
				}
			}
		})
	}
	var status keys.KeyringStatus
	await := func(state string, waitingFor ...string) {
		t.Helper()
		until(t, "the state "+state, func(ctx context.Context) bool {
			status, err = keys.Status.Call(ctx, c, op.Nothing{})
			return err == nil && status.State == state && slices.Equal(status.WaitingFor, waitingFor)
		})
	}

	leader, err := r.Leader(ctx)
	noError(t, err)
	away := (leader + 1) % 3
	noError(t, r.Kill(away))
	_, err = keys.Rotate.Call(ctx, c, keys.RotateInput{WithoutBackupKeys: true})
	noError(t, err)
	await(keys.Distributing, r.Name(away))
	noError(t, r.Kill(leader))
	noError(t, r.Restart(ctx, away))
	began := time.Now()
	await(keys.Retiring, r.Name(leader))
	t.Logf("%d data keys were rewrapped in %s", status.Progress.Rewrapped, time.Since(began))
	noError(t, r.Restart(ctx, leader))
	for node := range 3 {
		if ring := r.storedKeyring(t, node); !slices.Equal(ring.Epochs(), []uint64{status.Epoch}) || slices.Contains(old, status.Epoch) || ring.Fingerprint() != status.Fingerprint {
			t.Errorf("%s has the epochs %v; the status is %+v", r.Name(node), ring.Epochs(), status)
		}
	}
	await(keys.Idle)
	stop()
	resolvers.Wait()

	restarted, err := weirclient.New(r.Nodes()[leader:leader+1], r.Root, client.Attempts(1000), client.RoundTripper(failures))
	noError(t, err)
	for i := 0; i < len(ids); i += 1 + len(ids)/1000 {
		noError(t, resolve(ctx, restarted, i))
	}
	if n := failures.count.Load(); n != 0 {
		t.Errorf("%d of %d calls found no key", n, resolved.Load())
	}
}
