//go:build e2e

package acceptance_test

import (
	"cmp"
	"context"
	"flag"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/wasm"
)

var (
	pluginFigures  = flag.Duration("plugin-figures", 0, "run TestPluginFigures, with this duration for each measurement")
	pluginBaseline = flag.String("plugin-baseline", "", "run TestPluginRates, against this program from before plugins")
	pluginRounds   = flag.Int("plugin-rounds", 5, "the rounds of TestPluginFigures and TestPluginRates")
)

// TestPluginRates measures creates of a type without hooks with an earlier program and with this one in turn. Run it alone, so that
// both stores begin empty.
func TestPluginRates(t *testing.T) {
	if *pluginBaseline == "" {
		t.Skip("runs with -plugin-baseline")
	}
	rigs := []*rig{newRig(t, nemesis.Options{Binary: *pluginBaseline}), {cluster, dir}}
	var org string // of this program
	tokens := make([]string, len(rigs))
	for i, r := range rigs {
		org, tokens[i] = r.newOrg(t)
	}
	t.Run("without a plugin", func(t *testing.T) { compareCreates(t, rigs, tokens, *pluginRounds) })
	t.Run("beside a plugin", func(t *testing.T) {
		key := person{token: tokens[1]}
		key.id = key.must(t, "GET", "/v1/me", nil)["id"].(string)
		x := key.asInstaller(t, strings.TrimPrefix(org, "/v1/orgs/"))
		x.install(t, beforeWrite("invoice"), wasm.Module("refuse")).activate(t)
		x.everywhere(t, "POST", "/v1/objects", billOf("invoice"), 422, "hook-refused")
		compareCreates(t, rigs, tokens, *pluginRounds)
	})
}

func billOf(typ string) string {
	return `{"type":"` + typ + `","data":{"total":100,"text":"` + strings.Repeat("x", 233) + `"}}`
}

// TestPluginFigures reports the time that the example adds to a call, and the effect of misbehaving plugins on it and on other types.
func TestPluginFigures(t *testing.T) {
	if *pluginFigures == 0 {
		t.Skip("runs with -plugin-figures")
	}
	r, x := &rig{cluster, dir}, newInstaller(t)
	x.installExample(t)
	t.Run("added", func(t *testing.T) { r.measureHook(t, x.token) })
	t.Run("neighbor", func(t *testing.T) { r.measureNeighbor(t, x.token) })
}

func medianOf(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// measureHook compares the median latencies of one client for types with and without the hook.
func (r *rig) measureHook(t *testing.T, token string) {
	hundred := func(item string) string { return strings.Join(slices.Repeat([]string{item}, 100), ",") }
	for _, c := range []struct{ name, path, body string }{
		{"a create", "/v1/objects", billOf("TYPE")},
		{"an import of 100", "/v1/objects/import", `{"items":[` + hundred(billOf("TYPE")) + `]}`},
		{"a batch of 100", "/v1/batch", `{"operations":[` + hundred(`{"op":"object.create","input":`+billOf("TYPE")+`}`) + `]}`},
	} {
		latency := func(typ string) float64 {
			return measureWith(t, r, 1, *pluginFigures, token, "POST", strings.ReplaceAll(c.body, "TYPE", typ), c.path).Milliseconds(50)
		}
		var plain, added []float64
		for round := range *pluginRounds {
			plain = append(plain, latency("receipt"))
			added = append(added, latency("invoice")-plain[round])
		}
		t.Logf("%s takes %.1f ms, and the hook adds %.1f ms (%.1f to %.1f)", c.name, medianOf(plain), medianOf(added), slices.Min(added), slices.Max(added))
	}
}

// measureNeighbor compares the p99 of creates while clients of another organization run a misbehaving plugin on the same node.
func (r *rig) measureNeighbor(t *testing.T, token string) {
	const clients = 4
	bad := newInstaller(t)
	for _, m := range misbehaving {
		bad.install(t, beforeWrite(m.module), wasm.Module(m.module)).activate(t)
	}
	node, terms := r.leader(t), raftTerms(t)
	for _, c := range []struct{ name, typ string }{{"without a hook", "receipt"}, {"with its own hook", "invoice"}} {
		var quiet []float64
		p99 := func() float64 {
			return measureWith(t, r, clients, *pluginFigures, token, "POST", billOf(c.typ), "/v1/objects").Milliseconds(99)
		}
		ratios := ratiosInTurn(*pluginRounds, 1+len(misbehaving), func(i int) float64 {
			if i == 0 {
				quiet = append(quiet, p99())
				return quiet[len(quiet)-1]
			}
			var ended atomic.Bool
			defer concurrently(t, clients, func(ctx context.Context, _ int64) error {
				for !ended.Load() {
					if a, err := send(ctx, node, bad.token, "POST", "/v1/objects", billOf(misbehaving[i-1].module), nil); err != nil || a.status != 503 {
						return cmp.Or[error](err, &unexpected{a})
					}
				}
				return nil
			})()
			defer ended.Store(true)
			return p99()
		})
		t.Logf("%s, the quiet p99 is %.1f ms", c.name, medianOf(quiet))
		for i, m := range misbehaving {
			t.Logf("  beside %-9s %s", m.module, ratios[i+1])
		}
	}
	if now := raftTerms(t); now != terms {
		t.Errorf("the terms have changed from %v to %v", terms, now)
	}
}
