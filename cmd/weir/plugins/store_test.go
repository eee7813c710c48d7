package plugins_test

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/wasm"
)

func TestInstallAndUpgrade(t *testing.T) {
	t.Parallel()
	s := shell{t: t, runner: testkit.New(t).Admin()}
	grants := func(want string, args ...string) {
		t.Helper()
		var p integrations.Plugin
		if err := json.Unmarshal([]byte(s.weir(0, append(args, "-o", "json")...)), &p); err != nil || !slices.Equal(p.Grants, strings.Fields(want)) {
			t.Errorf("%v: got %v, %v; want %s", args, p.Grants, err, want)
		}
	}
	const hooks = "after:object.created before:object.write:invoice"
	first, second := folder(t, manifest("1.0.0", ""), wasm.Module("allow")), folder(t, manifest("2.0.0", `, "permissions": ["object.get"]`), wasm.Module("allow"))
	for range 2 { // a retry repeats both calls
		grants(hooks, "plugin", "install", first, "--grant-all", "--idempotency-key", "install-of-the-first")
	}
	testkit.Contains(t, s.weir(0, "plugin", "install", second, "--replace", "p"), "  granted      after:object.created\n", "  not granted  object.get\n",
		" --grants after:object.created --grants before:object.write:invoice --grants object.get\n")
	grants(hooks+" object.get", "plugin", "install", second, "--replace", "p", "--grant-all")
	grants("", "plugin", "update", "p", "--clear-grants")
	grants("", "plugin", "install", first, "--name", "other")
}

func TestInstallOfBadAndHostilePackages(t *testing.T) {
	t.Parallel()
	s, allow := shell{t: t, runner: testkit.New(t).Admin()}, wasm.Module("allow")
	for _, c := range []struct {
		path   string
		status int
		want   string
	}{
		{filepath.Join(t.TempDir(), "none"), 2, "none: can't be read"},
		{t.TempDir(), 2, "plugin.json: can't be read"},
		{folder(t, "{\r\n\"name\": \"p\",\r\n}", allow), 2, "plugin.json:3: invalid JSON"},
		{folder(t, `{"name": "-", "version": "1"}`, allow), 2, "plugin.json /name: must consist of"},
		{filepath.Join(folder(t, "{}", allow), "plugin.wasm"), 2, "a module alone"},
		{folder(t, `{"name": "q", "version": "1", "hooks": [{"before": "object.write", "types": ["it's $(x)\u202e"]}]}`, allow), 0, `--grants 'before:object.write:it'\''s $(x)`},
	} {
		testkit.Contains(t, s.weir(c.status, "plugin", "install", c.path), c.want)
	}
}

func TestRunsShowFailedBeforeHooks(t *testing.T) {
	t.Parallel()
	store := testkit.New(t)
	s := shell{t: t, runner: store.Admin()}
	var p integrations.Plugin
	if err := json.Unmarshal([]byte(s.weir(0, "plugin", "install", folder(t, manifest("1.0.0", ""), wasm.Module("allow")), "-o", "json")), &p); err != nil {
		t.Fatal(err)
	}
	store.System(integrations.Report.Operation, integrations.ReportInput{ID: p.ID, Failures: 7})
	testkit.Contains(t, s.weir(0, "plugin", "runs", "p"), "Problems:\n  not-active: the plugin is installed", "Failed before-hooks: 7", "Runs of after-hooks (events waiting: 0, dead: 0):\nnone\n")
}

func TestInstallWarnsOfAfterHooksWithoutAccess(t *testing.T) {
	t.Parallel()
	s, dir := shell{t: t, runner: testkit.New(t).Admin()}, folder(t, manifest("1.0.0", ""), wasm.Module("allow"))
	testkit.Contains(t, s.weir(0, "plugin", "install", dir), "warning: after-hooks run only", "weir scope add-member")
	testkit.Contains(t, s.weir(0, "plugin", "install", dir, "--name", "other", "--grant-all", "-o", "json"), `"warnings"`)
}

func TestListing(t *testing.T) {
	t.Parallel()
	here, _ := testkit.Sides(t) // it has a log key
	s, dir := shell{t: t, runner: here.Store.Admin()}, folder(t, manifest("1.0.0", ""), wasm.Module("allow"))
	s.weir(0, "listing", "publish", dir)
	s.weir(0, "listing", "update", "p", "--status", "deprecated")
	testkit.Contains(t, s.weir(0, "listing", "install", "p", "--name", "copy"), "warning: the listing is deprecated", "publisher     root\n", "not granted  after:object.created")

	s.weir(0, "listing", "download", "p", "--to", dir)
	file, key, offline := filepath.Join(dir, "p-1.0.0.tar"), here.Announcement().Identity.LogKey, shell{t: t}
	testkit.Contains(t, offline.weir(0, "listing", "verify", file, "--key", key), "1.0.0", integrations.Digest(wasm.Module("allow")), wire.Words(key))
	changed := write(t, dir, "changed.tar", strings.Replace(read(t, file), "invoice", "invoicf", 1))
	testkit.Contains(t, offline.weir(1, "listing", "verify", changed, "--key", key), "plugin.json differs")
	testkit.Contains(t, offline.weir(2, "listing", "verify", file), "--key: must be set")

	testkit.Contains(t, s.weir(2, "listing", "update", "p", "--yank", "1.0.0"), "must be set together")
	s.weir(0, "listing", "update", "p", "--yank", "1.0.0", "--reason", `a "bad" one`)
	testkit.Contains(t, s.weir(0, "plugin", "get", "copy", "-o", "jsonpath=.yanked.reason"), `a "bad" one`)
}

func TestNameOfSeveralListingsIsRefused(t *testing.T) {
	t.Parallel()
	store := testkit.New(t)
	s, other := shell{t: t, runner: store.Admin()}, shell{t: t, runner: store.User("mallory")}
	if _, err := s.runner.Run(t.Context(), &op.Call{Op: "principal.give_role", Input: op.JSON(`{"id": "mallory", "name": "admin"}`)}); err != nil {
		t.Fatal(err)
	}
	dir := folder(t, manifest("1.0.0", ""), wasm.Module("allow"))
	own, foreign := s.weir(0, "listing", "publish", dir, "-o", "name"), other.weir(0, "listing", "publish", dir, "--visibility", "public", "-o", "name")
	for _, verb := range []string{"install", "download", "update"} {
		testkit.Contains(t, s.weir(2, "listing", verb, "p"), "is the name of 2 listings",
			strings.TrimSpace(own)+"  p  published by root (", strings.TrimSpace(foreign)+"  p  published by mallory (")
	}
}

func TestTermsOfAListingBecomeAnInvitation(t *testing.T) {
	t.Parallel()
	here, _ := testkit.Sides(t)
	dir := folder(t, `{"name": "orders", "version": "1.0.0", "terms": {"send": ["invoice"], "receive": ["order"], "lease_seconds": 120}}`, nil)
	shell{t: t, runner: here.Store.Admin()}.weir(0, "listing", "publish", dir, "--visibility", "public")
	var i connector.Invitation
	if err := json.Unmarshal([]byte(shell{t: t, runner: here.Owner}.weir(0, "listing", "install", "orders", "--name", "Beta", "-o", "json")), &i); err != nil {
		t.Fatal(err)
	}
	if _, f := wire.OpenInvitation(i.Invitation); f != nil || i.Name != "Beta" || i.OrgID != here.OrgID {
		t.Errorf("got %+v, %v", i, f)
	}
	terms, err := json.Marshal(i.Agreement)
	if err != nil {
		t.Fatal(err)
	}
	testkit.Contains(t, string(terms), `"invoice"`, `"order"`, `"lease_seconds":120`)
}
