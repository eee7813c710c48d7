package catalog_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// tenantScript creates an organization of Una with one entity of each kind, named by its ID prefix.
const tenantScript = `partner start
una org.create {"owns_objects":true} org=org.id mem=owner_membership.id
una key.create {"id":"$una","name":"k","org_id":"$org"} pat=key.id token=token
token object.create {"type":"note","data":{}} obj=id
una object.update {"id":"$obj","data":{"n":2}}
una scope.create {"name":"team","parent_id":"$org"} scp=id
una scope.project {"id":"$scp","object_id":"$obj"} prj=id
una tuple.create {"subject_type":"usr","subject_id":"$una","relation":"admin","object_type":"obj","object_id":"$obj"} tup=id
una share.create {"object_type":"obj","object_id":"$obj","relation":"viewer","expires_in":999999} shr=share.id
una invitation.create {"id":"$org","identifier":"new@example.com","role":"member","expires_at":"2026-02-01T00:00:00Z"} inv=id
una rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"principal_kind":"service"},"object_id":"$obj"} rul=id
una rule.bind {"id":"$rul","target_type":"object","target_id":"$obj"} bnd=id
una registry.get_by_target {"target_entity":"scope","target_id":"$scp"} reg=id
una notification_rule.create {"event_types":["custom.*"],"scope_id":"$scp","recipients":{"principals":["$una"]}} nrl=id
una event.emit {"type":"custom.a","scope_id":"$scp","target_id":"$obj"} evt=id
notify una {}
system notification.create_many {$request}
una notification.list {} ntf=items.0.id
una connector.invite {"org_id":"$org","send":["note"]} con=id
una job.enqueue {"queue":"reports","name":"render","scope_id":"$scp"} job=id
root principal.permit {"id":"$una","permission":"plugin.install"}
una@org plugin.install {} plg=id
root plan.set {"name":"pro","currency":"EUR","prices":[{"amount":900}]}
root subscription.set {"id":"$org","plan":"pro"}
root usage.record {"id":"$org","events":[{"metric":"emails","amount":1,"key":"$obj"}]}
una object.list {}
una object.get {"id":"$obj"}`

// tenant runs tenantScript, and creates a record of each declared kind. It returns the IDs by their prefix.
func (p *scenarioStore) tenant() map[string]string {
	delete(p.tokens, "token")
	p.script(tenantScript)
	created := audit.EntriesInput{Filter: audit.Filter{TargetID: urn.ID(p.names["obj"]), Action: "update"}}
	ids := map[string]string{"aud": string(testkit.Do(p.t, p.Admin(), audit.Entries.Call, created).Items[0].ID)}
	for name := range strings.FieldsSeq("plg job con evt ntf org mem pat obj scp prj tup shr inv rul bnd reg") {
		ids[p.names[name][:3]] = p.names[name]
	}
	for _, k := range record.Kinds() {
		members := map[string]any{"name": "a", "scope_id": "$scp"}
		if k.Ended != "" { // it gets a scope of its own
			delete(members, "scope_id")
		}
		in := testkit.RecordInput(p.t, k, "create", members)
		ids[k.Prefix] = member(p.t, p.must(step{as: "una", op: k.Set.Noun + ".create", input: in}), "id")
	}
	return ids
}

var (
	prefixedID = regexp.MustCompile(`[a-z]{3}_[0-9a-f]{32}`)
	// varying matches IDs, hashes, times and counters, which differ between equal responses.
	varying = regexp.MustCompile(`[\w+/-]{43,}|[0-9a-f-]{36}|[0-9a-f]*[0-9][0-9a-f]*`)
)

// TestIsolation calls every operation with each ID of another organization in each field. The response
// must be that for an unknown ID, and no response may contain an ID that the caller has not sent.
func TestIsolation(t *testing.T) {
	size.Long(t)
	t.Parallel()
	seed, _ := scenarios(t)
	for _, caller := range size.Sample(3, []string{"header", "privileged key", "privileged header", "guest"}) {
		t.Run(caller, func(t *testing.T) {
			p := play(t, testkit.Bare(t, memdb.New()), seed, scenario{})
			w := &isolation{scenarioStore: p, foreign: p.tenant(), own: p.tenant(), as: p.runner("token")}
			w.own["usr"] = p.names["una"]
			if w.privileged = strings.HasPrefix(caller, "privileged"); w.privileged {
				for _, permission := range []op.Permission{op.Administer, op.ReadAudit, op.ActAsHost, op.WriteTuples, op.ReadBilling, op.WriteBilling} {
					p.must(parse(`root principal.permit {"id":"$una","permission":"` + string(permission) + `"}`))
				}
			}
			if w.header = strings.HasSuffix(caller, "header"); w.header {
				w.as = inOrg{p.runner("una"), urn.ID(w.own["org"])}
				delete(w.foreign, "pat")
			}
			if caller != "privileged header" { // cluster administrators see all listings
				p.must(parse(`root listing.publish {} lst=id`))
				w.foreign["lst"] = p.names["lst"]
			}
			if caller == "guest" { // the restriction must not reveal what exists in the organization itself
				p.must(parse(`una org.add_member {"id":"$org","usr_id":"$otto","role":"guest"}`))
				w.as, w.foreign = inOrg{p.runner("otto"), urn.ID(w.own["org"])}, w.own
				w.own = map[string]string{"usr": p.names["otto"], "org": w.own["org"]}
				maps.DeleteFunc(w.foreign, func(prefix, _ string) bool { return w.own[prefix] != "" })
			}
			w.run()
		})
	}
}

// personalScript creates things of Una that belong to no organization.
const personalScript = `una@none object.create {"type":"note","data":{}} obj=id
una@none object.update {"id":"$obj","data":{"n":2}}
una@none scope.create {"name":"team"} scp=id
una@none scope.project {"id":"$scp","object_id":"$obj"} prj=id
una@none tuple.create {"subject_type":"usr","subject_id":"$una","relation":"admin","object_type":"obj","object_id":"$obj"} tup=id
una@none share.create {"object_type":"obj","object_id":"$obj","relation":"viewer","expires_in":999999} shr=share.id
una@none rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"principal_kind":"service"},"object_id":"$obj"} rul=id
una@none event.emit {"type":"custom.a","scope_id":"$scp","target_id":"$obj"} evt=id
una@none job.enqueue {"queue":"reports","name":"render","scope_id":"$scp"} job=id
una@none environment.create {"name":"try"} env=id`

// TestIsolationOfAgents is TestIsolation between an agent of an organization and the personal things of its user.
func TestIsolationOfAgents(t *testing.T) {
	size.Long(t)
	t.Parallel()
	seed, _ := scenarios(t)
	p := play(t, testkit.Bare(t, memdb.New()), seed, scenario{})
	w := &isolation{scenarioStore: p, own: p.tenant(), foreign: map[string]string{}}
	w.own["usr"], p.names["none"] = p.names["una"], string(op.Personal)
	p.script(personalScript)
	for name := range strings.FieldsSeq("obj scp prj tup shr rul evt job env") {
		w.foreign[name] = p.names[name]
	}
	created := p.must(parse(`una@org agent.create {"name":"a","scopes":["*.*"]}`))
	w.as = p.As(member(t, created, "token"))
	w.run()
}

// isolation is a caller that can use the IDs in own, and must not see those in foreign.
type isolation struct {
	*scenarioStore
	as           op.Runner
	header       bool
	privileged   bool
	own, foreign map[string]string
}

// exempt reports whether the operation can name foreign things.
func (w *isolation) exempt(o *op.Operation) bool {
	switch {
	case o.By == "": // internal
		return true
	case o.Signed: // the ID is part of a public URL
		return true
	case o.Name == "invitation.accept": // it is open to callers that know the ID
		return w.foreign["org"] == ""
	case o.Name == "principal.list": // cluster administrators see all principals, including the principals of connectors
		return w.header && w.privileged
	case o.By == op.ByPermission: // the header does not affect the administration of the cluster
		return w.header && !slices.Contains([]string{"org", "quota", "audit", "usage", "subscription"}, o.Noun)
	}
	return w.header && slices.Contains([]string{"auth.me", "key.list", "key.mine"}, o.Name)
}

func (w *isolation) run() {
	if err := w.Flush(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	now, err := w.as.Run(w.t.Context(), &op.Call{Op: "principal.me", Input: op.JSON(`{}`)})
	if err != nil {
		w.t.Fatal(err)
	}
	past := strconv.FormatUint(now.Revision, 10)
	operations := slices.DeleteFunc(w.Catalog.Operations(), w.exempt)
	for _, o := range operations { // first, because the trail later contains the IDs that were sent
		if o.Kind == op.KindQuery {
			for _, in := range w.bases(o) {
				w.call(o, w.encode(in), "")
				w.call(o, w.encode(in), past)
			}
		}
	}
	for _, o := range operations {
		for _, in := range w.inputs(o) {
			w.compare(o, in, "")
			if o.Kind == op.KindQuery && !w.header {
				w.compare(o, in, past)
			}
		}
	}
	w.call(temporal.Create.Operation, `{"actor_id":"`+w.names["una"]+`","since":"2026-01-01T00:00:00Z","dry_run":true}`, "")
	if _, err := w.as.Run(w.t.Context(), &op.Call{Op: "object.list", Input: op.JSON(`{}`)}); err != nil {
		w.t.Errorf("the caller lost its access during the test: %v", err)
	}
}

func (w *isolation) encode(in any) string {
	raw, err := op.Marshal(in)
	if err != nil {
		w.t.Fatal(err)
	}
	return string(raw)
}

// example returns the example of an operation about the caller, with other IDs.
func (w *isolation) example(o *op.Operation, ids map[string]string) string {
	text := strings.NewReplacer(`"alice"`, `"`+w.own["usr"]+`"`, `"bob"`, `"`+w.own["usr"]+`"`).Replace(w.encode(o.Example))
	return prefixedID.ReplaceAllStringFunc(text, func(id string) string { return cmp.Or(ids[id[:3]], w.own[id[:3]], id) })
}

// bases returns the example of an operation with own IDs, with and without its optional fields.
func (w *isolation) bases(o *op.Operation) []map[string]any {
	full := map[string]any{}
	if err := json.Unmarshal([]byte(w.example(o, w.own)), &full); err != nil {
		w.t.Fatal(err)
	}
	least := maps.Clone(full)
	maps.DeleteFunc(least, func(name string, _ any) bool { f, ok := o.Input.Field(name); return !ok || !f.Required })
	return []map[string]any{full, least}
}

// inputs returns the valid inputs of an operation that contain foreign IDs.
func (w *isolation) inputs(o *op.Operation) []string {
	all := []string{w.example(o, w.foreign)}
	for _, base := range w.bases(o) {
		for _, f := range o.Input.Fields {
			if len(f.Prefixes) == 0 && !strings.HasSuffix(f.Name, "id") && f.Name != "target" {
				continue
			}
			for _, id := range w.foreign {
				all = append(all, w.encode(w.with(o, base, f, id)))
			}
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(in string) bool {
		parsed, _ := canon.Parse([]byte(in))
		_, f := op.Decode(o, parsed)
		return f != nil || w.unknown(in) == in
	})
}

// with returns an input with an ID in a field, and its type in the field that goes with it.
func (w *isolation) with(o *op.Operation, base map[string]any, f *op.Field, id string) map[string]any {
	in := maps.Clone(base)
	in[f.Name] = id
	if f.Form == op.FormArray {
		in[f.Name] = []string{id}
	}
	stem := strings.TrimSuffix(f.Name, "id")
	for _, name := range []string{stem + "type", stem + "entity"} {
		typ, ok := o.Input.Field(name)
		e, known := w.Catalog.EntityOf(id)
		switch {
		case ok && (o.Noun == "tuple" || o.Noun == "share") && urn.IsKnownPrefix(id[:3]): // other types belong to applications
			in[name] = id[:3]
		case ok && known && (typ.Required || o.Noun == "registry"):
			in[name] = e.Name
		}
	}
	return in
}

// unknown replaces the foreign IDs in an input with IDs that do not exist.
func (w *isolation) unknown(in string) string {
	for prefix, id := range w.foreign {
		in = strings.ReplaceAll(in, id, prefix+"_01890a5d0c1e7000a0000000000000ff")
	}
	return in
}

func (w *isolation) compare(o *op.Operation, in, at string) {
	got, want := w.call(o, in, at), w.call(o, w.unknown(in), at)
	if varying.ReplaceAllString(got, "0") != varying.ReplaceAllString(want, "0") {
		w.t.Errorf("%s %s at %q:\n%.300s\nfor an unknown ID:\n%.300s", o.Name, in, at, got, want)
	}
}

// call returns the response or the fault as text, and checks that it reveals no foreign ID.
func (w *isolation) call(o *op.Operation, in, at string) (text string) {
	w.Clock.Advance(time.Second) // frequent denials would not reach the state machine
	reply, err := w.as.Run(w.t.Context(), &op.Call{Op: o.Name, Input: op.JSON(in), At: at})
	switch f, isFault := fault.Of(err); {
	case isFault && f.Code != fault.Internal:
		text = w.encode(f)
	case err != nil:
		w.t.Errorf("%s %s: %v", o.Name, in, err)
	case reply.Raw != nil:
		text = string(reply.Raw.Body)
	default:
		text = string(reply.Output)
	}
	for _, id := range w.foreign {
		if strings.Contains(text, id) && !strings.Contains(in, id) {
			w.t.Errorf("%s %s at %q reveals %s", o.Name, in, at, id)
		}
	}
	return text
}
