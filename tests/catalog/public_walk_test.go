package catalog_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// publicTenant returns a caller, and a tenant whose scope is open to anyone and has its object.
func publicTenant(t *testing.T, as func(p *scenarioStore) op.Runner) *isolation {
	t.Helper()
	p := seeded(t, `root principal.permit {"id":"$una","permission":"org.host"}`)
	w := &isolation{scenarioStore: p, foreign: p.tenant(), as: as(p), own: map[string]string{"usr": p.names["otto"]}}
	p.script(`una scope.create {"name":"blog","parent_id":"$org"} scp=id
una scope.update {"id":"$scp","public":{"read":"anyone"}}
una scope.project {"id":"$scp","object_id":"$obj"} prj=id`)
	w.foreign["scp"], w.foreign["prj"] = p.names["scp"], p.names["prj"]
	return w
}

// publicReads are the operations that public access allows without a credential.
var publicReads = []string{
	"access.check", "file.get", "file.list", "object.count", "object.get", "object.list", "scope.list",
}

// readsWithCredential are the other queries whose answers depend on public access. object.export only warns.
var readsWithCredential = []string{"access.actions", "object.export", "object.render", "template.render"}

// onlyPublic is a part of the refusal of a command on a public object.
const onlyPublic = "only public access"

// TestVisitorsGetOnlyPublicReads calls every operation without a credential, with each ID of a tenant that has a public scope.
func TestVisitorsGetOnlyPublicReads(t *testing.T) {
	t.Parallel()
	w := publicTenant(t, func(p *scenarioStore) op.Runner { return p.As("") })
	var declared, answered []string
	for _, o := range w.Catalog.Operations() {
		if o.Public {
			declared = append(declared, o.Name)
		}
		ofNode := o.Kind == op.KindLocal || o.Kind == op.KindStream && o.Feed == nil // this store lacks them; TestVisitorsOnAllRoutes calls them
		if o.Open || o.Internal || ofNode {
			continue
		}
		for _, in := range append(w.inputs(o), w.encode(o.Example)) {
			_, err := w.as.Run(t.Context(), &op.Call{Op: o.Name, Input: op.JSON(in)})
			namesPublic := strings.Contains(in, w.foreign["obj"]) || strings.Contains(in, w.foreign["scp"])
			switch {
			case err == nil && o.Public && namesPublic:
				answered = append(answered, o.Name)
			case !fault.Is(err, fault.Unauthenticated) && !fault.Is(err, fault.APIKeyInvalid):
				t.Errorf("%s %s: %v", o.Name, in, err)
			}
		}
	}
	slices.Sort(declared)
	slices.Sort(answered)

	// The object has no file, and the scope has no model_key.
	unanswered := func(name string) bool { return name == "file.get" || name == "scope.list" }
	withoutDownload := slices.DeleteFunc(slices.Clone(publicReads), unanswered)
	if !slices.Equal(declared, publicReads) || !slices.Equal(slices.Compact(answered), withoutDownload) {
		t.Errorf("%v are public, and %v have answered; want %v", declared, answered, publicReads)
	}
}

// TestStrangersGetOnlyPublicReads is the same walk for a user. Every other operation must answer as it does for
// unknown IDs, or give public access as the reason for its refusal.
func TestStrangersGetOnlyPublicReads(t *testing.T) {
	t.Parallel()
	w := publicTenant(t, func(p *scenarioStore) op.Runner { return p.runner("otto") })
	w.must(parse(`otto object.get {"id":"$obj"}`))
	var queries, others []*op.Operation
	for _, o := range w.Catalog.Operations() {
		if o.Noun == "audit" && o.Kind == op.KindQuery { // first, because the trail later contains the IDs that were sent
			queries = append(queries, o)
		} else {
			others = append(others, o)
		}
	}

	for _, o := range append(queries, others...) {
		followsEvents := o.Noun == "event" && o.Kind != op.KindCommand
		if w.exempt(o) || slices.Contains(publicReads, o.Name) || followsEvents {
			continue
		}
		if slices.Contains(readsWithCredential, o.Name) {
			continue
		}
		if o.Name == "access.explain" || o.Name == "invitation.accept" { // the latter is open to callers that know the ID
			continue
		}
		for _, in := range w.inputs(o) {
			if o.Kind != op.KindCommand || !strings.Contains(w.call(o, in, ""), onlyPublic) {
				w.compare(o, in, "")
			} else if !strings.Contains(in, w.foreign["obj"]) {
				t.Errorf("%s %s reveals a public object that its input does not name", o.Name, in)
			}
		}
	}

	w.call(objects.List.Operation, `{}`, "")
}
