package bulk_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/bulk"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// world is a store in this process, with a folder for files.
type world struct {
	*testkit.Solo
	t              *testing.T
	dir            string
	root, ann, bob *user
}

func newWorld(t *testing.T) *world { return worldOf(t, testkit.New(t)) }

func worldOf(t *testing.T, s *testkit.Solo) *world {
	w := &world{Solo: s, t: t, dir: t.TempDir()}
	newUser := func(id urn.ID) *user { return &user{w: w, token: s.Token(id)} }
	w.root, w.ann, w.bob = &user{w: w, token: s.Root}, newUser("ann"), newUser("bob")
	return w
}

func (w *world) path(name string) string { return filepath.Join(w.dir, name) }

func (w *world) write(name, content string) string {
	w.t.Helper()
	if err := os.WriteFile(w.path(name), []byte(content), 0o600); err != nil {
		w.t.Fatal(err)
	}
	return w.path(name)
}

func (w *world) read(name string) string {
	w.t.Helper()
	content, err := os.ReadFile(w.path(name))
	if err != nil {
		w.t.Fatal(err)
	}
	return string(content)
}

// user runs command lines and calls with one token.
type user struct {
	w            *world
	token, stdin string
	// intercept, if set, wraps each call of a command line.
	intercept func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error)
}

// Run implements op.Runner for command lines.
func (u *user) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	run := func() (*op.Reply, error) {
		sent := *call
		sent.Token = u.token
		return u.w.Run(ctx, &sent)
	}
	if u.intercept != nil {
		return u.intercept(call, run)
	}
	return run()
}

// weir runs a command line that must end with a status, and returns all that it prints.
func (u *user) weir(status int, args ...string) string {
	u.w.t.Helper()
	target := remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) { return u, nil })
	root := &cobra.Command{Use: "weir", SilenceErrors: true, SilenceUsage: true}
	rollback := verbs.Command(temporal.Create.Operation, target)
	target.Register(rollback)
	rollback.Use = "rollback"
	userExport := bulk.UserExport(target)
	target.Register(userExport)
	userExport.Use = "user-export"
	userImport := bulk.UserImport(target)
	target.Register(userImport)
	userImport.Use = "user-import"
	root.AddCommand(append(bulk.Commands(target), rollback, userExport, userImport)...)
	for _, c := range root.Commands() {
		c.PreRun = nil // it would tune the collector of all tests
	}
	var out strings.Builder
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetIn(strings.NewReader(u.stdin))
	target.Timeout = time.Hour // only tests that set --timeout depend on the speed of the machine
	root.SetArgs(append(args, "--server", "http://node", "--token-file", u.w.write("token", u.token)))
	err := root.ExecuteContext(u.w.t.Context())
	if err != nil {
		failure.Print(&out, err)
	}
	if failure.Status(err) != status {
		u.w.t.Fatalf("weir %s: status %d, want %d:\n%.3000s", strings.Join(args, " "), failure.Status(err), status, &out)
	}
	return out.String()
}

// export returns all pages of object.export.
func (u *user) export(in portable.ExportInput) (all []portable.ExportedVersion) {
	u.w.t.Helper()
	for {
		page, err := portable.Export.Call(u.w.t.Context(), u.w.As(u.token), in)
		if err != nil {
			u.w.t.Fatal(err)
		}
		all, in.Cursor = append(all, page.Items...), string(page.NextCursor)
		if !page.HasMore {
			return all
		}
	}
}

// data returns the data of all objects of a type.
func (u *user) data(objectType string) string {
	u.w.t.Helper()
	return dataOf(u.export(portable.ExportInput{Type: objectType, Paging: op.Paging{Limit: op.MaxLimit}}))
}

func dataOf(versions []portable.ExportedVersion) string {
	var all []string
	for _, v := range versions {
		all = append(all, string(v.Data))
	}
	return strings.Join(all, " ")
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got  %.1000s\nwant %.1000s", fmt.Sprint(got), fmt.Sprint(want))
	}
}

// numbered returns a table with the column n and a number of rows.
func numbered(rows int) string {
	var table strings.Builder
	table.WriteString("n\n")
	for n := range rows {
		fmt.Fprintln(&table, n)
	}
	return table.String()
}
