package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
	"github.com/weir-store/weir/tests/wasm"
)

// installer is the owner of an organization, with a key that is restricted to it. That key cannot install plugins.
type installer struct {
	principal
	unrestricted string
}

func newInstaller(c *cluster, settings string) installer {
	user := c.newUser("plugin.install")
	return installer{user.inNewOrg(settings), user.token}
}

// activate installs and activates the plugin in a folder of its name.
func (p installer) activate(ctx context.Context, folder string) {
	for _, args := range [][]string{{"plugin", "install", folder, "--grant-all"}, {"plugin", "activate", filepath.Base(folder)}} {
		command := p.cluster.Command(ctx, append(args, "--org", p.org)...)
		command.Env = append(command.Env, "WEIR_TOKEN="+p.unrestricted)
		output(command)
	}
}

// activateModule activates a module of tests/wasm as the before-hook of a type.
func (p installer) activateModule(ctx context.Context, module, typ string) {
	folder := filepath.Join(newFolder(), typ)
	manifest := fmt.Appendf(nil, `{"name":%q,"version":"1.0.0","hooks":[{"before":"object.write","types":[%[1]q]}]}`, typ)
	fatal.Check(os.Mkdir(folder, 0o700))
	fatal.Check(os.WriteFile(filepath.Join(folder, "plugin.json"), manifest, 0o600))
	fatal.Check(os.WriteFile(filepath.Join(folder, "plugin.wasm"), wasm.Module(module), 0o600))
	p.activate(ctx, folder)
}

// awaitHook waits until each node has compiled the hook that refuses an invoice with a negative total.
func (p installer) awaitHook(ctx context.Context) {
	for node := range p.urls {
		c := p.connect(node)
		await("the refusal by the hook", patience, func() bool {
			return fatal.Must(c.send(ctx, createObject, `{"type":"invoice","data":{"total":-1}}`)).Status == http.StatusUnprocessableEntity
		})
		c.Close()
	}
}

func pluginRates(ctx context.Context) {
	d := secondsFlag("seconds", time.Second, "length of each run")
	rounds := countFlag("rounds", 5, 1, "number of rounds")
	parseFlags()
	earlier, now := startEarlier().newUser().inNewOrg(`{}`), newInstaller(startCluster(), `{}`)
	compareCreates("without a plugin", earlier, now.principal, *rounds, *d)
	now.activateModule(ctx, "refuse", "invoice")
	now.awaitHook(ctx)
	compareCreates("beside a plugin", earlier, now.principal, *rounds, *d)
}

// bill returns the body that creates an object of 256 bytes with a total. The example plugin checks the type invoice.
func bill(typ string) string {
	return `{"type":"` + typ + `","data":{"total":100,"text":"` + strings.Repeat("x", 233) + `"}}`
}

func hooks(ctx context.Context) {
	d := secondsFlag("seconds", 2*time.Second, "length of each run")
	rounds := countFlag("rounds", 5, 1, "number of rounds")
	parseFlags()
	c, folder := startCluster(), filepath.Join(newFolder(), "check-total")
	output(c.Command(ctx, "plugin", "new", folder))
	build := exec.Command("go", "build", "-o", "plugin.wasm", ".")
	build.Dir, build.Env = folder, append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	output(build)
	owner := newInstaller(c, `{"owns_objects":true}`)
	owner.activate(ctx, folder)
	owner.awaitHook(ctx)
	addedByHook(owner.onLeader(), *rounds, *d)
	besideMisbehaving(ctx, owner.onLeader(), *rounds, *d)
}

// addedByHook compares the median latencies of one client for types with and without the hook.
func addedByHook(owner principal, rounds int, d time.Duration) {
	for _, call := range []struct{ name, route, body string }{
		{"a create", createObject, bill("TYPE")},
		{"an import of 100", "POST /v1/objects/import", `{"items":[` + join(100, same(bill("TYPE"))) + `]}`},
		{"a batch of 100", "POST /v1/batch", `{"operations":[` + join(100, same(`{"op":"object.create","input":`+bill("TYPE")+`}`)) + `]}`},
	} {
		latency := func(typ string) float64 {
			return owner.measure(1, d, request(call.route, strings.ReplaceAll(call.body, "TYPE", typ))).Milliseconds(50)
		}
		var plain, added sample.Sample
		for round := range rounds {
			plain = append(plain, latency("receipt"))
			added = append(added, latency("invoice")-plain[round])
		}
		report(call.name, "%.1f ms, and the hook adds %s ms", plain.Median(), added.Range())
	}
}

// besideMisbehaving compares the p99 of creates while clients of another organization run a misbehaving plugin on the same node.
func besideMisbehaving(ctx context.Context, owner principal, rounds int, d time.Duration) {
	const clients = 4
	modules := []string{"loop", "recursion", "deep", "memory", "output"}
	c := owner.cluster
	neighbor := newInstaller(c, `{"owns_objects":true}`)
	for _, module := range modules {
		neighbor.activateModule(ctx, module, module)
	}
	term := c.term()
	for _, own := range []struct{ name, typ string }{{"without a hook", "receipt"}, {"with its own hook", "invoice"}} {
		p99 := func() float64 {
			return owner.measure(clients, d, request(createObject, bill(own.typ))).Milliseconds(99)
		}
		measures := []func() float64{p99}
		for _, module := range modules {
			measures = append(measures, func() float64 {
				stop := neighbor.onLeader().keepCalling(clients, failingCreate(module))
				defer stop()
				return p99()
			})
		}
		s := inTurn(rounds, measures...)
		report(own.name, "the quiet p99 is %.1f ms", s[0].Median())
		for i, module := range modules {
			report("  beside "+module, "%s", s[i+1].Over(s[0]).Range())
		}
	}
	fatal.Require(c.term() == term, "the misbehaving plugins have caused an election")
}

// failingCreate returns an action that creates an object of a type whose hook has to fail.
func failingCreate(typ string) action {
	return func(ctx context.Context, c *conn, _ int) error {
		// The run is not cancelled, so that it ends before the next measurement begins.
		r, err := c.send(context.WithoutCancel(ctx), createObject, bill(typ))
		if err == nil && r.Status != http.StatusServiceUnavailable {
			return fmt.Errorf("a create of the type %s has the status %d instead of 503: %s", typ, r.Status, r.Body)
		}
		return err
	}
}
