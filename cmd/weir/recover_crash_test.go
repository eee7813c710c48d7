//go:build e2e && failpoints

package main

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/internal/failpoint"
)

// A process that dies at any step of a recovery leaves a directory that nothing
// but another recovery touches, and that goes on where it was.
//
//	go test -tags e2e,failpoints ./cmd/weir -run TestRecoverCrashes
func TestRecoverCrashes(t *testing.T) {
	tried := 0
	for _, point := range failpoint.All() {
		if strings.HasPrefix(string(point), "recover.") {
			tried++
			t.Run(string(point), func(t *testing.T) { crashedRecover(t, point) })
		}
	}
	if tried < 3 {
		t.Errorf("only %d points were tried", tried)
	}
}

func crashedRecover(t *testing.T, point failpoint.Point) {
	d := startDev(t)
	admin := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	note := admin.field("id", "object", "create", "--type", "note", "--data", `{"n":1}`)
	if err := d.Kill(); err != nil {
		t.Fatal(err)
	}
	p := newProgram(t)
	found := p.ok("cluster", "recover", "--data", d.dir)
	recovery := []string{"cluster", "recover", "--data", d.dir, "--accept-loss", p.field("cluster_id", "cluster", "recover", "--data", d.dir)}
	died(t, crashing(p, point).run("", recovery...), point)
	for name, args := range map[string][]string{
		"a node starts":  {"dev", "--data", d.dir, "--listen", "127.0.0.1:0"},
		"it is healed":   {"cluster", "heal", "--data", d.dir, "--force"},
		"the trail":      {"audit", "verify", "--data", d.dir},
		"the invariants": {"compliance", "run", "--data", d.dir},
	} {
		if r := p.run("", args...); r.status == 0 || !strings.Contains(r.err, "did not finish") {
			t.Errorf("%s: status %d\n%s%s", name, r.status, r.out, r.err)
		}
	}
	if again := p.ok("cluster", "recover", "--data", d.dir); again != found {
		t.Errorf("after the crash it says\n%swant\n%s", again, found)
	}
	p.ok(recovery...)
	again := startDev(t, "--data", d.dir)
	admin.env[0] = "WEIR_SERVER=" + again.URL
	if got := admin.field("id", "object", "get", note); got != note {
		t.Errorf("the object is %s", got)
	}
}
