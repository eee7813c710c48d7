package catalog_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

var eventSeeds = flag.Uint64("event-seeds", 6, "number of random histories in TestEventsFollowAccess")

// eventWorld has an organization with a scope, a plain scope with one below it, a group, and an object in and outside of
// the organization.
const eventWorld = trustAll + `
	root principal.create {"id":"crew","kind":"team"}
	root relationship.add {"parent_id":"crew","child_id":"$ida"} rel=id
	root relationship.add {"parent_id":"crew","child_id":"$una"}
	una object.create {"type":"note","data":{}} o0=id
	una scope.create {"name":"plain"} s0=id
	una scope.create {"name":"below","parent_id":"$s0"} s1=id
	una org.create {"owns_objects":true} s2=org.id
	una scope.create {"name":"inner","parent_id":"$s2"} s3=id
	una object.create {"type":"note","data":{}} o1=id
	una org.add_member {"id":"$s2","usr_id":"$otto","role":"member"} mem=id
	una scope.add_member {"id":"$s0","principal_id":"crew","role":"viewer"}
	una scope.project {"id":"$s0","object_id":"$o0"}
	una scope.project {"id":"$s2","object_id":"$o1"}`

// eventMoves are the steps of random histories. Those that fail are skipped.
var eventMoves = strings.Split(`una object.update {"id":"OBJECT","data":{"n":NUMBER}}
una object.delete {"id":"OBJECT"}
una object.restore {"id":"OBJECT"}
una scope.project {"id":"SCOPE","object_id":"OBJECT"}
una scope.unproject {"id":"SCOPE","object_id":"OBJECT"}
una scope.add_member {"id":"SCOPE","principal_id":"MEMBER","role":"ROLE"}
una scope.add_member {"id":"SCOPE","principal_id":"MEMBER","role":"viewer"}
una scope.remove_member {"id":"SCOPE","principal_id":"MEMBER"}
una scope.update {"id":"SCOPE","name":"name NUMBER"}
una membership.suspend {"id":"$mem"}
una membership.reinstate {"id":"$mem"}
una event.emit {"type":"custom.a","scope_id":"SCOPE","target_id":"OBJECT"}
una share.create {"object_type":"obj","object_id":"OBJECT","relation":"viewer","expires_in":3600}
una invitation.create {"id":"$s2","identifier":"nNUMBER@example.com","role":"member","expires_at":"2026-02-01T00:00:00Z"}
root relationship.add {"parent_id":"crew","child_id":"$ida"}
root relationship.remove {"id":"$rel"}`, "\n")

// In random histories, principals see the events of exactly those records that the other queries show to them.
func TestEventsFollowAccess(t *testing.T) {
	for seed := range *eventSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 14))
			pick := func(some ...string) string { return some[r.IntN(len(some))] }
			p := seeded(t, eventWorld)
			for n := range 60 {
				move := strings.NewReplacer("OBJECT", pick("$o0", "$o1"), "SCOPE", pick("$s0", "$s1", "$s2", "$s3"), "NUMBER", strconv.Itoa(n),
					"MEMBER", pick("$otto", "$ida", "crew"), "ROLE", pick("guest", "editor", "admin")).Replace(pick(eventMoves...))
				if _, err := p.run(parse(move), ""); fault.Is(err, fault.Internal) {
					t.Fatalf("%s: %v", move, err)
				}
			}
			org := urn.ID(p.names["s2"])
			for _, as := range []op.Runner{p.runner("una"), p.runner("otto"), p.runner("ida"), p.runner("bob"), inOrg{p.runner("una"), org}, inOrg{p.runner("otto"), op.Personal}} {
				eventModel{p, as}.compare()
			}
		})
	}
}

// eventModel derives the events of a caller from other queries.
type eventModel struct {
	p  *scenarioStore
	as op.Runner
}

func (m eventModel) compare() {
	const filter = `{"type":"object.*,scope.*,membership.*,projection.*,share.*,invitation.*,custom.*"}`
	listed := map[urn.ID]int{}
	for _, e := range m.p.listEvents(m.as, filter) {
		listed[e.ID]++
	}
	for _, e := range m.p.listEvents(m.p.Admin(), filter) {
		if want := m.sees(&e); (listed[e.ID] == 1) != want || m.can("event.get", "id", e.ID) != want {
			m.p.t.Errorf("%s at %d is listed %d times, want visible = %v", e.Type, e.Sequence, listed[e.ID], want)
		}
	}
}

func (m eventModel) can(operation, field string, id urn.ID) bool {
	_, err := m.as.Run(m.p.t.Context(), &op.Call{Op: operation, Input: fmt.Appendf(nil, `{%q:%q}`, field, id)})
	return err == nil
}

func (m eventModel) sees(e *events.Event) bool {
	switch entity, _, _ := strings.Cut(e.Type, "."); entity {
	case "object":
		return m.seesObject(e)
	case "custom":
		return m.can("scope.get", "id", e.ScopeID) && m.seesObject(e)
	case "membership":
		return m.can("membership.get", "id", e.TargetID) || m.can("scope.members", "id", e.ScopeID)
	case "projection":
		_, restricted := m.as.(inOrg) // the event of a share belongs to the organization of its scope
		return m.can("scope.projections", "id", e.ScopeID) || !restricted && m.can("scope.of_object", "object_id", urn.ID(member(m.p.t, *e.Data, "object_id")))
	default:
		return m.can(entity+".get", "id", e.TargetID)
	}
}

// seesObject reports whether the caller reads the object, or read it before the event by a scope whose objects it still reads.
func (m eventModel) seesObject(e *events.Event) bool {
	t := m.p.t
	if _, err := objects.Get.Call(t.Context(), m.as, objects.GetInput{ID: e.TargetID, Include: objects.Tombstoned}); err == nil {
		return true
	}
	if in, restricted := m.as.(inOrg); restricted && (in.org == op.Personal) == (string(e.TargetID) == m.p.names["o1"]) {
		return false
	}
	me := testkit.Do(t, m.as, identity.Me.Call, identity.MeInput{})
	past, err := m.p.Engine.Snapshot(e.Revision - 1)
	if err != nil {
		t.Fatal(err)
	}
	defer past.Close()
	d := access.Authorizer{}.Decide(state.NewView(past, catalog.Wiring()), op.Request{Principal: me.ID, Action: "read", Target: op.Object(e.TargetID), Need: op.Read, Time: e.Time})
	unrestricted := eventModel{m.p, m.p.runner(string(me.ID))}
	return slices.ContainsFunc(d.Reasons, func(way op.Reason) bool { return unrestricted.can("scope.projections", "id", way.ScopeID) })
}
