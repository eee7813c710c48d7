package verbs_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/fixture/pluginstore"
	"github.com/weir-store/weir/tests/testkit"
)

// roundTrip is a record whose saved output is the input of its update. Each line is a command, in which ID is the
// output of the line before, and ME, SCOPE and ORG are records that exist. Arguments have no spaces.
type roundTrip struct{ create, get, update string }

const (
	reportJob  = ` --job {"name":"render","queue":"reports","payload":{"n":1}}`
	oidcClient = " --title Acme --issuer https://login.example.com --client-id weir --client-secret -" +
		" --redirect-uris https://weir.example.com/callback --jit create"
	accessRule = "rule create --name r --rule-type access --effect deny"
)

var roundTrips = []roundTrip{
	{"", "audit retention", "audit set-retention"},
	{"audit set-retention --prune-after-days 400", "audit retention", "audit set-retention"},
	{"", "auth me", "auth update-me"},
	{"", "channel get SCOPE", "channel set"},
	{`channel set SCOPE --channels {"from":"any","name":"notes","types":["note"]}`, "channel get SCOPE", "channel set"},
	{"", "cluster limits", "cluster configure"},
	{"connector list", "connector get ID", "connector set-terms"},
	{"connector list", "connector policy ORG", "connector set-policy"},
	{`contract set note --schema {"type":"object"}`, "contract get note", "contract set"},
	{
		`contract set note --schema {"properties":{"z":{},"a":{}}} --mode warn --description d` +
			` --references {"path":"data.a","type":"note","on_delete":"restrict"}`,
		"contract get note", "contract set",
	},
	{
		`contract set note --schema {"properties":{"b":{"default":1}}} --renamed {"data.a":"data.b"} --defaults` +
			` --label data.b --model-key app/note --references {"path":"data.c","type":"note","existing":true}`,
		"contract get note", "contract set",
	},
	{"scope update SCOPE --model-key app/staff", "scope get SCOPE", "scope update"},
	{accessRule + " --model-key app/r", "rule get ID", "rule update"},
	{"environment create --name e", "environment get ID", "environment update"},
	{"environment create --name e --keep", "environment get ID", "environment update"},
	{"inbox create --name i --scope-id SCOPE", "inbox get ID", "inbox update"},
	{
		"inbox create --name i --scope-id SCOPE --scheme hmac_sha256_hex --signature-header X-S --id-header X-I",
		"inbox get ID", "inbox update",
	},
	{"", "limit list", "limit set"},
	{"listing publish", "listing get ID", "listing update"},
	{"mail-template set notification --subject {{title}} --text {{body}}", "mail-template list", "mail-template set"},
	{
		"mail-template set-of ORG notification --subject {{title}} --text {{body}}",
		"mail-template list-of ORG -o jsonpath=$.items[1]", "mail-template set-of",
	},
	{"", "notification preferences", "notification set-preferences"},
	{
		`notification set-preferences --topics {"billing":{"email":"daily"}} --quiet-hours {"start":"22:00","end":"07:00"}`,
		"notification preferences", "notification set-preferences",
	},
	{
		`notification-rule create --event-types object.updated --scope-id SCOPE --recipients {"roles":["viewer"]}`,
		"notification-rule get ID", "notification-rule update",
	},
	{
		`notification-rule create --event-types object.updated --recipients {"principals":["ME"]}`,
		"notification-rule get ID", "notification-rule update",
	},
	{`object create --type note --data {"n":1.10,"no":"no"}`, "object get ID", "object update"},
	{"object create --type note --data {}", "object-type get note", "object-type configure"},
	{"oidc set acme" + oidcClient, "oidc list", "oidc set"},
	{"oidc set-of ORG --role viewer" + oidcClient, "oidc get-of ORG", "oidc set-of ORG"},
	{"", "org get ORG", "org update"},
	{
		`pipeline create --name p --scope-id SCOPE --stages [{"name":"a","role":"editor"},{"name":"b","role":"admin"}]`,
		"pipeline get ID", "pipeline update",
	},
	{
		`plan set pro --currency EUR --limits {"limit":9,"metric":"emails","window":"month"} --prices {"amount":900}`,
		"plan list", "plan set",
	},
	{"plugin install", "plugin get ID", "plugin update"},
	{"principal create --kind user --display-name Ann", "principal get ID", "principal update"},
	{"principal create --kind service", "principal get ID", "principal update"},
	{"queue configure reports --concurrency 20", "queue get reports", "queue configure"},
	{"job enqueue --queue reports --name render", "queue get reports", "queue configure"},
	{"", "quota get ORG", "quota set ORG"},
	{"quota set ORG --members 25 --keys 9 --soft keys", "quota get ORG", "quota set ORG"},
	{"read set-policy --type note --mode strict", "read policies", "read set-policy"},
	{
		"registry register --kind manifest --namespace n --name a",
		"registry get-by-urn --urn weir:manifest:n:a:1", "registry update",
	},
	{"role create --name helper --permissions audit.read", "role get helper", "role update"},
	{accessRule + ` --conditions {"action":"delete"}`, "rule get ID", "rule update"},
	{accessRule + ` --scope-id ORG --reach organization --conditions {"paths":["data.a"]}`, "rule get ID", "rule update"},
	{
		`rule create --name r --rule-type redaction --effect deny --conditions {"redactions":{"data.a":{}}}`,
		"rule get ID", "rule update",
	},
	{
		`rule create --name r --rule-type retention --effect deny` +
			` --conditions {"retention":{"action":"delete","after_days":9}}`,
		"rule get ID", "rule update",
	},
	{
		`rule create --name r --rule-type quota --effect deny --conditions {"object_type":"note","quota":{"max_count":9}}`,
		"rule get ID", "rule update",
	},
	{"schedule create --name s --cron @daily --timezone Europe/Berlin" + reportJob, "schedule get ID", "schedule update"},
	{"schedule create --name s --interval-seconds 600" + reportJob, "schedule get ID", "schedule update"},
	{"schedule apply --name s --cron @daily" + reportJob, "schedule get ID", "schedule apply"},
	{"", "scope get SCOPE", "scope update"},
	{"scope update SCOPE --public anyone", "scope get SCOPE", "scope update"},
	{"secret create --name db --value -", "secret get ID", "secret update"},
	{"secret create --name db --value -", "secret policy ID", "secret set-policy ID"},
	{"", "secret class-policy critical", "secret set-class-policy"},
	{"secret set-class-policy critical --max-age-days 90", "secret class-policy critical", "secret set-class-policy"},
	{`setting set SCOPE theme --value "dark"`, "setting get SCOPE theme", "setting set"},
	{"setting set SCOPE theme --value null", "setting get SCOPE theme", "setting set"},
	{
		`target create --name web --scope-id SCOPE --type nginx` +
			` --gates {"count":1,"name":"r","role":"admin","type":"approval"}`,
		"target get ID", "target update",
	},
	{`tuple-rule put doc --rules {"viewer":[{"type":"this"}]}`, "tuple-rule get doc", "tuple-rule put"},
	{"user create --display-name Ann --email ann@example.com", "user get ID", "user update"},
	{"webhook create --url https://example.org/hook --event-types object.created", "webhook get ID", "webhook update"},
	{
		`webhook create --url https://example.org/hook --event-types object.created --headers {"x-team":"blue"}`,
		"webhook get ID", "webhook update",
	},
}

// withoutRecord are the updates whose input no query returns.
var withoutRecord = []string{
	"cluster set-log-level", "file put", "file update", "object set-tier", "review put", "subscription set",
}

func TestEachUpdateHasARoundTrip(t *testing.T) {
	for _, o := range core.NewCatalog().Operations() {
		first, _, _ := strings.Cut(o.Verb, "_")
		updates := slices.Contains([]string{"update", "set", "put", "configure", "apply"}, first)
		if o.Kind != op.KindCommand || !verbs.Shown(o) || !updates {
			continue
		}

		line := strings.NewReplacer(".", " ", "_", "-").Replace(o.Name)
		covers := func(r roundTrip) bool { return strings.HasPrefix(r.update+" ", line+" ") }
		if !slices.ContainsFunc(roundTrips, covers) && !slices.Contains(withoutRecord, line) {
			t.Errorf("weir %s is missing in roundTrips", line)
		}
	}
}

// recordShell runs command lines on a store.
type recordShell struct {
	t   *testing.T
	as  op.Runner
	ids []string
}

func (s *recordShell) run(line, stdin string) string {
	s.t.Helper()
	target := remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) { return s.as, nil })
	root := &cobra.Command{Use: "weir", SilenceErrors: true, SilenceUsage: true}
	for _, noun := range verbs.Commands(core.Sets(), target) {
		target.Register(noun)
		root.AddGroup(&cobra.Group{ID: noun.GroupID})
		root.AddCommand(noun)
	}

	var stdout, stderr bytes.Buffer
	root.SetOut(&stdout)
	root.SetErr(&stderr)
	root.SetIn(strings.NewReader(stdin))
	root.SetArgs(strings.Fields(strings.NewReplacer(s.ids...).Replace(line)))
	if err := root.ExecuteContext(s.t.Context()); err != nil {
		failure.Print(&stderr, err)
		s.t.Fatalf("weir %s with the input\n%s\nfailed: %s", line, stdin, &stderr)
	}

	return stdout.String()
}

// create runs a line, and gives a word the meaning of the ID in its output.
func (s *recordShell) create(word, line string) {
	s.t.Helper()
	var out struct {
		ID    string
		Org   struct{ ID string }
		Items []struct{ ID string }
	}
	_ = json.Unmarshal([]byte(s.run(line+" -o json", "a-secret-value-of-some-length")), &out) // it may have no ID
	if len(out.Items) > 0 {
		out.ID = out.Items[0].ID
	}

	s.ids = append(s.ids, word, out.ID+out.Org.ID)
}

func newRecordShell(t *testing.T, create string) *recordShell {
	t.Helper()
	t.Setenv("WEIR_SERVER", "http://node")
	t.Setenv("WEIR_TOKEN", "token")
	if strings.HasPrefix(create, "connector") {
		side, _ := connectors.ForOrders(t)
		s := &recordShell{t: t, as: side.Owner, ids: []string{"ORG", string(side.OrgID)}}
		s.create("ID", create)
		return s
	}

	store := testkit.New(t)
	pluginstore.New(t, store) // it compiles plugins
	s := &recordShell{t: t, as: store.User(testkit.OrgOwner)}
	for _, p := range []op.Permission{op.Administer, op.ReadAudit, op.WriteTuples} {
		store.Call(store.Admin(), "principal.permit", `{"id":%q,"permission":%q}`, testkit.OrgOwner, p)
	}
	s.create("ME", "principal me")
	s.create("SCOPE", "scope create --name staff")
	s.create("ORG", "org create --name Acme --slug acme")

	if name := strings.Replace(create, " ", ".", 1); name == "plugin.install" || name == "listing.publish" {
		body := testkit.BodyOf(name)
		made := testkit.Call(t, s.as, op.Call{Op: name, Body: bytes.NewReader(body), BodySize: int64(len(body))}, "{}")
		s.ids = append(s.ids, "ID", made["id"].(string))
	} else if create != "" {
		s.create("ID", create)
	}

	return s
}

// settingsIn returns the lines of a record, except those that each update changes.
func settingsIn(record string) []string {
	return slices.DeleteFunc(strings.Split(record, "\n"), func(line string) bool {
		name, _, _ := strings.Cut(strings.TrimLeft(line, " -"), ":")
		return strings.HasSuffix(name, "_at") || strings.HasSuffix(name, "_by") ||
			slices.Contains([]string{"version", "entry_version", "revision", "checksum", "source"}, name)
	})
}

func TestSavedRecordsAreValidUpdates(t *testing.T) {
	for _, r := range roundTrips {
		t.Run(r.update, func(t *testing.T) {
			s := newRecordShell(t, r.create)
			get := r.get
			if !strings.Contains(get, " -o ") {
				get += " -o yaml"
			}

			saved := s.run(get, "")
			s.run(r.update+" -f - -o json", saved)

			if diff := cmp.Diff(settingsIn(saved), settingsIn(s.run(get, ""))); diff != "" {
				t.Errorf("weir %s has changed the record (-saved +now):\n%s", r.update, diff)
			}
		})
	}
}

func TestSavedInheritedSettingStaysInItsScope(t *testing.T) {
	s := newRecordShell(t, "scope create --name below --parent-id SCOPE")
	s.run(`setting set SCOPE theme --value "light"`, "")
	saved := strings.ReplaceAll(s.run("setting get ID theme -o yaml", ""), "light", "dark")

	if _, err := runOn(t, s.as, saved, "setting", "set", "-f", "-"); failure.Status(err) != 2 {
		t.Errorf("weir setting set without a scope: got %v, want a usage error", err)
	}

	s.run("setting set ID theme -f -", saved)
	for scope, want := range map[string]string{"SCOPE": "light", "ID": "dark"} {
		if got := s.run("setting get "+scope+" theme -o jsonpath=$.value", ""); strings.TrimSpace(got) != want {
			t.Errorf("weir setting get %s: got %q, want %s", scope, got, want)
		}
	}
}

func TestSavedProviderWarnsOfItsSecret(t *testing.T) {
	s := newRecordShell(t, "oidc set acme"+oidcClient)
	out, err := runOn(t, s.as, s.run("oidc list -o yaml", ""), "oidc", "set", "-f", "-")
	if err != nil || !strings.Contains(out, "--client-secret") {
		t.Errorf("weir oidc set printed %q with the error %v, want a warning about the secret", out, err)
	}
}
