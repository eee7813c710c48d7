package verbs_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/login"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// desk is the command line of a user, with the operations that its last command has called.
type desk struct {
	t     *testing.T
	store *testkit.Solo
	token string
	calls []string
}

func (d *desk) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	d.calls = append(d.calls, call.Op)
	own := *call
	own.Token = d.token
	return d.store.Run(ctx, &own)
}

// run returns what a command line prints, followed by its error.
func (d *desk) run(line string) string {
	d.calls = nil
	d.t.Setenv("WEIR_TOKEN", d.token)
	d.t.Setenv("WEIR_SERVER", "http://node")
	target := remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) { return d, nil })
	root := &cobra.Command{Use: "weir", SilenceUsage: true}
	root.AddCommand(login.Whoami(target))
	args := strings.Fields(line)
	sets := slices.DeleteFunc(slices.Clone(core.Sets()), func(s *op.Set) bool { return !slices.Contains(args, s.Noun) })
	for _, noun := range verbs.Commands(sets, target) {
		target.Register(noun)
		noun.GroupID = ""
		noun.AddCommand(verbs.History(target))
		root.AddCommand(noun)
	}
	var out strings.Builder
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetArgs(args)
	_ = root.ExecuteContext(d.t.Context()) // it prints the error
	return strings.TrimSpace(out.String())
}

// expect runs a command line whose output must match a pattern, in which a space stands for several.
func (d *desk) expect(line, pattern string) {
	d.t.Helper()
	if out := d.run(line); !regexp.MustCompile(strings.ReplaceAll(pattern, " ", " +")).MatchString(out) {
		d.t.Errorf("weir %s printed\n%s\nwant %s", line, out, pattern)
	}
}

func TestTablesShowTheAnswer(t *testing.T) {
	s := testkit.New(t)
	root, ann := &desk{t: t, store: s, token: s.Root}, &desk{t: t, store: s}
	id := root.run("user create --display-name Ann -o name")
	ann.token = root.run("key create " + id + " --name laptop -o jsonpath=.token")
	root.run(`contract set ticket --schema {"properties":{"title":{},"status":{},"due":{}}}`)
	org := ann.run("org create --name Acme -o name")
	ticket := ann.run(`object create --type ticket --data {"title":"Fire","status":"open","customer":{"name":"Globex"}} -o name`)

	ann.expect("object diff "+ticket, `no earlier version(?s:.*)no differences`)
	ann.run(`object patch ` + ticket + ` --patch {"status":"done"} --reason fixed`)
	ann.run(`object patch ` + ticket + ` --patch {"customer":{"name":"Initech"}}`)
	for line, pattern := range map[string]string{
		"object list --type ticket":                            `^ID DATA.TITLE DATA.STATUS DATA.DUE DATA.CUSTOMER .*\n` + ticket + ` Fire done`,
		"object list --order data.customer.name":               `DATA.CUSTOMER.NAME(?s:.*)Initech`,
		"object list --columns data.customer.name,owner_name":  `^DATA.CUSTOMER.NAME OWNER_NAME\nInitech Ann$`,
		"object list --columns data.title,owner_name -o csv":   `data.title,owner_name\r\nFire,Ann$`,
		"object list --columns title":                          `unknown column "title"; write data.title`,
		"object list --columns data.titel":                     `warning: no item has the column data.titel`,
		"object list --columns id -o json":                     `applies only to the formats table, wide and csv`,
		"org members " + org:                                   id + ` Ann owner active .* Acme mem_`,
		"access who " + ticket:                                 id + ` Ann owner ownership`,
		"audit entries --target-id " + ticket:                  id + ` Ann create ok ticket ` + ticket + ` Fire`,
		"object history " + ticket:                             `\n3 .* Ann .*customer.name: "Globex" → "Initech"\n2 .* fixed status: "open" → "done"\n1 `,
		"object history --limit 1 " + ticket:                   `→ "Initech"\n\nmore results`,
		"object diff " + ticket:                                `^version 2 to 3\n - customer`,
		"object diff --to 2 " + ticket:                         `^version 1 to 2\n - status: "open"\n \+ status: "done"$`,
		"object diff --from 1 " + ticket:                       `^version 1 to 3\n`,
		"whoami":                                               `^signed in as Ann \(` + id + `\)(?s:.*)API key laptop(?s:.*)Acme \(` + org + `\) as owner$`,
		"invitation create --identifier a --role guest " + org: `expires_at 20`,
		"__complete object list --type t":                      `^ticket\n:`,
		"__complete contract get t":                            `^ticket\n:`,
		"__complete object list --columns id,data.cu":          `^id,data.customer\nid,data.customer.name\n:`,
		"__complete org add-member --role o":                   `^owner\nadmin\n`,
	} {
		ann.expect(line, pattern)
	}
	root.expect("__complete principal give-role "+id+" au", `^auditor\n:`)
	if secret := ann.token[len(ann.token)-20:]; strings.Contains(ann.run("whoami")+ann.run("whoami -o json"), secret) {
		t.Error("whoami prints the token")
	}

	// Programs get no further calls, and an empty CSV file keeps its header.
	ann.expect("audit entries --target-type none -o csv", `timestamp,actor_id,action,target_id$`)
	ann.run("audit entries -o json")
	if len(ann.calls) != 1 {
		t.Errorf("JSON needs the calls %v", ann.calls)
	}

	narrow := &desk{t: t, store: s, token: root.run("key create " + id + " --name narrow --scopes audit.read -o jsonpath=.token")}
	narrow.expect("audit entries --target-id "+ticket, id+` create ok`)
	if want := []string{"audit.entries", "principal.list"}; !slices.Equal(narrow.calls, want) {
		t.Errorf("a restricted key made the calls %v, want %v", narrow.calls, want)
	}

	ann.run("object delete " + ticket + " --reason obsolete")
	ann.expect("object history "+ticket, `deleted at .* \(Ann\): obsolete\nVERSION`)
}

func TestDiffDoesNotCallHiddenMembersEqual(t *testing.T) {
	s := testkit.New(t)
	root, ann, bob := &desk{t: t, store: s, token: s.Root}, &desk{t: t, store: s, token: s.Token("ann")}, &desk{t: t, store: s, token: s.Token("bob")}
	team := ann.run("scope create --name Team -o name")
	ann.run("scope add-member " + team + " --principal-id bob --role viewer")
	root.run(`rule create --name hide --rule-type redaction --effect deny --target-type scope --target-id ` + team +
		` --conditions {"object_type":"ticket","redactions":{"cost":{}}}`)
	ticket := ann.run(`object create --type ticket --data {"cost":5} -o name --share ` + team)
	ann.run(`object patch ` + ticket + ` --patch {"cost":7}`)
	bob.expect("object diff "+ticket, `no differences in the fields that you can see\n hidden from you: cost$`)
}

func TestListsByIDsShowOnlyWhatTheCallerSees(t *testing.T) {
	s := testkit.New(t)
	ann, bob := &desk{t: t, store: s, token: s.Token("ann")}, &desk{t: t, store: s, token: s.Token("bob")}
	first, second, foreign := ann.run("scope create --name a -o name"), ann.run("scope create --name b -o name"), bob.run("scope create --name c -o name")
	ids := fmt.Sprintf("%s,%s,unknown,,%s,%s", second, foreign, first, second)
	ann.expect("scope list -o name --all --limit 1 --ids "+ids, "^"+first+"\n"+second+"$")
	ann.expect("scope list -o name --order -name --ids "+ids, "^"+second+"\n"+first+"$")
	ann.expect("principal list -o name --ids bob,ann,unknown", "^ann$")
	root := &desk{t: t, store: s, token: s.Root}
	root.expect("principal list -o name --all --limit 1 --order -id --ids ann,bob,ann", "^bob\nann$")
}
