//go:build e2e && failpoints

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/internal/failpoint"
)

// A process that dies at any step of a backup or of a restore leaves what was
// there before as it was, and nothing that could be taken for a whole one.
//
//	go test -tags e2e,failpoints ./cmd/weir -run TestBackupCrashes
func TestBackupCrashes(t *testing.T) {
	d := startDev(t)
	admin := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	note := admin.field("id", "object", "create", "--type", "note", "--data", `{"n":1}`)
	place := filepath.Join(admin.home, "backups")
	good := admin.field("id", "backup", "create", place)
	admin.ok("object", "update", note, "--data", `{"n":2}`)
	keyring := filepath.Join(d.dir, "keyring")
	tried := 0
	for _, point := range failpoint.All() {
		part, _, _ := strings.Cut(string(point), ".")
		switch {
		case point == "backup.read":
			tried++
			t.Run(string(point), func(t *testing.T) { crashedNode(t, point) })
		case part == "backup":
			tried++
			t.Run(string(point), func(t *testing.T) { crashedCreate(t, admin, place, good, point) })
		case part == "restore":
			tried++
			t.Run(string(point), func(t *testing.T) { crashedRestore(t, place, good, keyring, point) })
		}
	}
	if tried < 9 {
		t.Errorf("only %d points were tried", tried)
	}
}

// crashing is a program that dies at a point.
func crashing(p *program, point failpoint.Point) *program {
	dying := *p
	dying.env = append([]string{"WEIR_FAILPOINTS=" + string(point) + "=crash"}, p.env...)
	return &dying
}

// crashedNode has the node die that gives the backup.
func crashedNode(t *testing.T, point failpoint.Point) {
	d := crashing(newProgram(t), point).startDev()
	p := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	place := filepath.Join(p.home, "backups")
	if r := p.run("", "backup", "create", place, "--timeout", "10s"); r.status == 0 {
		t.Errorf("half a backup is taken for a whole one:\n%s%s", r.out, r.err)
	}
	_ = d.Wait() // it was killed
	again := startDev(t, "--data", d.dir)
	p.env[0] = "WEIR_SERVER=" + again.URL
	p.ok("backup", "create", place)
	p.ok("backup", "verify", place)
}

func died(t *testing.T, r result, point failpoint.Point) {
	t.Helper()
	if !strings.Contains(r.err, "crash at "+string(point)) {
		t.Fatalf("the point was not reached: status %d\n%s%s", r.status, r.out, r.err)
	}
}

func crashedCreate(t *testing.T, admin *program, place, good string, point failpoint.Point) {
	p := *admin
	p.t = t
	died(t, crashing(&p, point).run("", "backup", "create", place, "--incremental", "--base", good), point)
	p.ok("backup", "verify", place, "--id", good)
	p.ok("backup", "verify", place) // the newest that is finished
	p.ok("backup", "verify", place, "--id", p.field("id", "backup", "create", place, "--incremental", "--base", good))
}

func crashedRestore(t *testing.T, place, good, keyring string, point failpoint.Point) {
	p := newProgram(t)
	data := filepath.Join(p.home, "data")
	restore := []string{"backup", "restore", place, "--id", good, "--data", data, "--node-id", "dev", "--keyring", keyring}
	died(t, crashing(p, point).run("", restore...), point)
	for name, args := range map[string][]string{"a node starts": {"dev", "--data", data, "--listen", "127.0.0.1:0"}, "it is restored into": restore} {
		if r := p.run("", args...); r.status == 0 || !strings.Contains(r.err, "did not finish") {
			t.Errorf("%s: status %d\n%s%s", name, r.status, r.out, r.err)
		}
	}
	if err := os.RemoveAll(data); err != nil {
		t.Fatal(err)
	}
	p.ok(restore...)
	startDev(t, "--data", data)
}
