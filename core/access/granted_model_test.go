package access_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// This model derives access from the data of objects and from the answers to commands. It reads no stored grant.

// dataSeed adds the scopes of the grants, a team outside of the organization, and a crew inside.
const dataSeed = `root principal.permit {"id":"root","permission":"data.read"}
	root principal.permit {"id":"root","permission":"data.write"}
	root scope.create {"name":"blog","model_key":"app/blog"} blog=id
	root scope.update {"id":"$blog","public":{"read":"anyone"}}
	root scope.create {"name":"desk","model_key":"app/desk"} desk=id
	root principal.create {"kind":"team"} team=id
	root principal.create {"kind":"team"} crew=id
	root relationship.add {"parent_id":"$team","child_id":"$zoe"}
	root relationship.add {"parent_id":"$team","child_id":"$otto"}
	root relationship.add {"parent_id":"$crew","child_id":"$ada"}
	root org.add_member {"id":"$org","usr_id":"$crew","role":"member"}
	root rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"read"}} unread=id
	root rule.create {"name":"c","rule_type":"access","effect":"deny",` +
	`"conditions":{"action":"read","object_type":"comment"}} uncommented=id
	root cluster.configure {"trust_all_users":false}`

var (
	dataUsers   = []string{"una", "ada", "otto", "pat", "zoe"}
	dataMembers = map[string][]string{"team": {"zoe", "otto"}, "crew": {"ada"}}
)

// The declarations. Only the assignee has two variants; a level of none removes one.
const (
	byAssignee = "assignee"
	byOrg      = "colleagues"
	byDesk     = "desk"
	byInherit  = "inherit"
)

// dataObject is a task or a comment. Principals are given by their names.
type dataObject struct {
	id, owner              string
	inOrg, deleted, denied bool
	isComment              bool

	to              []string
	open, published bool
	task            *dataObject

	// awaits has the declarations that have not reached the object.
	awaits map[string]bool
	// givers has the giver for each principal in to that has got the grant, and suspended those that have lost it.
	givers    map[string]string
	suspended map[string]bool
}

// dataModel is a store with its model.
type dataModel struct {
	*story.Store
	*rand.Rand
	t    *testing.T
	done []string

	objects  []*dataObject
	declared map[string]op.Level
	// members and desk have the members of the organization and of the private scope.
	members, desk map[string]bool
	// blocks has pairs of a receiver and a giver.
	blocks map[[2]string]bool
	// deskHidesComments reports that a rule of the private scope denies reading comments.
	deskHidesComments bool
	// past has the level of each user on each object, by revision.
	past []dataMoment
}

type dataMoment struct {
	revision uint64
	levels   map[[2]string]op.Level
}

// reading selects the ways that count.
type reading struct{ blocks, public, inherited, withoutDesk bool }

func (m *dataModel) level(user string, o *dataObject, how reading) op.Level {
	inside := !o.inOrg || m.members[user]
	switch {
	case o.denied:
		return op.None
	case o.owner == user && inside:
		return op.Own
	case o.deleted:
		return op.None
	case o.isComment && how.inherited && m.inherits(user, o, how):
		return op.Read
	case o.isComment || !inside:
		return op.None
	}

	best := op.None
	if slices.ContainsFunc(o.to, func(to string) bool { return m.receives(user, to, o, how) }) {
		best = m.gives(byAssignee, o)
	}

	switch {
	case o.open && o.inOrg:
		best = max(best, m.gives(byOrg, o))
	case o.open && m.desk[user] && !how.withoutDesk:
		best = max(best, m.gives(byDesk, o))
	}

	if o.published && !o.inOrg && how.public {
		best = max(best, op.Read)
	}

	return best
}

func (m *dataModel) gives(declaration string, o *dataObject) op.Level {
	if o.awaits[declaration] {
		return op.None
	}

	return m.declared[declaration]
}

// receives reports whether a name in the data of a task counts for a user.
func (m *dataModel) receives(user, to string, o *dataObject, how reading) bool {
	switch {
	case o.suspended[to], to != user && !slices.Contains(dataMembers[to], user):
		return false
	case o.inOrg:
		return m.members[to]
	}

	return !how.blocks || !m.blocks[[2]string{user, o.givers[to]}]
}

func (m *dataModel) inherits(user string, o *dataObject, how reading) bool {
	if o.task == nil || o.deleted || o.denied || o.task.deleted || o.task.inOrg != o.inOrg {
		return false
	}

	how.withoutDesk = m.deskHidesComments

	return m.gives(byInherit, o) > op.None && m.level(user, o.task, how) > op.None
}

// evaluate applies the declarations to an object. The writer gives the names that earlier lacks, and the owner others.
func (m *dataModel) evaluate(o *dataObject, writer string, earlier []string) {
	clear(o.awaits)
	if m.declared[byAssignee] == op.None {
		maps.DeleteFunc(o.givers, func(to, _ string) bool { return !o.suspended[to] })
		return
	}

	maps.DeleteFunc(o.givers, func(to, _ string) bool { return !slices.Contains(o.to, to) })
	maps.DeleteFunc(o.suspended, func(to string, _ bool) bool { return !slices.Contains(o.to, to) })
	for _, to := range o.to {
		giver := writer
		if slices.Contains(earlier, to) {
			giver = o.owner
		}

		o.givers[to] = cmp.Or(o.givers[to], giver)
	}
}

// dataReply has the members of outputs that the model needs.
type dataReply struct {
	ID, Kind  string
	TargetID  string `json:"target_id"`
	OfferedBy string `json:"offered_by"`
	Level     op.Level
	Count     int
	Items     []dataReply
}

// call runs an operation, and returns its output unless it is refused.
func (m *dataModel) call(as string, c op.Call, in map[string]any) (out dataReply, raw string, ok bool) {
	c.Input, _ = json.Marshal(in)
	reply, err := m.Callers[as].Run(m.t.Context(), &c)
	if f, isFault := fault.Of(err); err != nil && (!isFault || f.Code == fault.Internal) {
		m.t.Fatalf("%s failed to run %s %s: %v", as, c.Op, c.Input, err)
	}

	if err != nil {
		return out, err.Error(), false
	}

	_ = json.Unmarshal(reply.Output, &out) // some outputs are empty

	return out, string(reply.Output), true
}

// do runs a command, and reports whether it has succeeded.
func (m *dataModel) do(as, name string, in map[string]any) bool {
	_, _, ok := m.call(as, op.Call{Op: name}, in)
	m.done = append(m.done, fmt.Sprint(as, " ", name, " ", in, " ", ok))

	return ok
}

func oneOf[T any](m *dataModel, from ...T) T { return from[m.IntN(len(from))] }

// randomContent returns a copy of an object with other content, and that content.
func (m *dataModel) randomContent(o dataObject) (dataObject, map[string]any) {
	if o.isComment {
		tasks := slices.DeleteFunc(slices.Clone(m.objects), func(o *dataObject) bool { return o.isComment })
		o.task = oneOf(m, tasks...)

		return o, map[string]any{"task": o.task.id, "n": len(m.done)}
	}

	kept := o.to[:m.IntN(len(o.to)+1)]
	o.to = slices.Concat(kept[:min(len(kept), 2)], []string{oneOf(m, append([]string{"team", "crew"}, dataUsers...)...)})
	o.open = m.IntN(2) == 0
	o.published = m.IntN(5) == 0

	ids := []string{"unknown"}
	for _, to := range o.to {
		ids = append(ids, m.Names[to])
	}

	return o, map[string]any{"to": ids, "open": o.open, "published": o.published, "n": len(m.done)}
}

// create adds an object. pat can leave the organization, so it owns nothing there.
func (m *dataModel) create(isComment bool) {
	o, data := m.randomContent(dataObject{
		owner: oneOf(m, dataUsers...), isComment: isComment,
		awaits: map[string]bool{}, givers: map[string]string{}, suspended: map[string]bool{},
	})

	o.inOrg = m.members[o.owner] && o.owner != "pat" && m.IntN(2) == 0
	call := op.Call{Op: "object.create", Trace: op.Trace{OrgID: op.Personal}}
	if o.inOrg {
		call.Trace.OrgID = urn.ID(m.Names["org"])
	}

	in := map[string]any{"type": map[bool]string{false: "task", true: "comment"}[isComment], "data": data}
	if out, _, ok := m.call(o.owner, call, in); ok {
		o.id = out.ID
		m.done = append(m.done, fmt.Sprint(o.owner, " creates ", o.id, " in the organization: ", o.inOrg, in))
		m.evaluate(&o, o.owner, nil)
		m.objects = append(m.objects, &o)
	}
}

func (m *dataModel) update(o *dataObject) {
	writer := oneOf(m, o.owner, oneOf(m, dataUsers...))
	next, data := m.randomContent(*o)
	if !m.do(writer, "object.update", map[string]any{"id": o.id, "data": data}) {
		return
	}

	if m.level(writer, o, reading{blocks: true}) < op.Write && !o.denied {
		m.t.Errorf("%s has changed %s without the level write", writer, o.id)
	}

	earlier := o.to
	*o = next
	m.evaluate(o, writer, earlier)
}

// declare changes one declaration, and stores both contracts.
func (m *dataModel) declare(name string, level op.Level) {
	if m.declared[name] != level {
		for _, o := range m.objects {
			o.awaits[name] = true
		}
	}

	m.declared[name] = level

	all := map[string]map[string]any{
		byAssignee: {"to": "data.to"},
		byOrg:      {"to_scope": "organization", "when": "data.open = true"},
		byDesk:     {"to_scope": "app/desk", "when": "data.open = true"},
	}
	for name, grant := range all {
		grant["level"] = m.declared[name].String()
	}

	maps.DeleteFunc(all, func(name string, _ map[string]any) bool { return m.declared[name] == op.None })
	all["published"] = map[string]any{"to_scope": "app/blog", "when": "data.published = true"}

	reference := map[string]any{"path": "data.task", "type": "task", "inherit": m.declared[byInherit] > op.None}
	if !m.do("root", "contract.set", map[string]any{"type": "task", "schema": true, "grants": all}) ||
		!m.do("root", "contract.set", map[string]any{"type": "comment", "schema": true, "references": []any{reference}}) {
		m.t.Fatal("contract.set was refused")
	}
}

func (m *dataModel) build() {
	m.Play("link")
	m.done = append(m.done, "build")
	for _, o := range m.objects {
		m.evaluate(o, o.owner, nil)
	}
}

// decline declines the first offer of a grant to a user.
func (m *dataModel) decline(user string) {
	page, _, _ := m.call(user, op.Call{Op: "offer.list"}, map[string]any{})
	at := slices.IndexFunc(page.Items, func(offer dataReply) bool { return offer.Kind == "grant" })
	block := m.IntN(3) == 0
	if at < 0 || !m.do(user, "offer.decline", map[string]any{"id": page.Items[at].ID, "block": block}) {
		return
	}

	for _, o := range m.objects {
		if o.id == page.Items[at].TargetID {
			o.suspended[user] = true
			pair := [2]string{user, o.givers[user]}
			m.blocks[pair] = m.blocks[pair] || block
		}
	}
}

// transfer gives an object to a user, which accepts it.
func (m *dataModel) transfer(o *dataObject, user string) {
	if user == o.owner || m.blocks[[2]string{user, o.owner}] || (o.inOrg && (user == "pat" || user == "zoe")) {
		return
	}

	if o.denied || !m.do(o.owner, "object.transfer", map[string]any{"id": o.id, "owner_id": m.Names[user]}) {
		return
	}

	o.owner = user
	if o.inOrg {
		return
	}

	if !m.do(user, "offer.accept", map[string]any{"id": o.id}) {
		m.t.Errorf("%s cannot accept %s", user, o.id)
	}

	for to := range o.givers {
		o.suspended[to] = o.suspended[to] || to != user
	}
}

// changeHeader changes an object without writing data. That may evaluate it during a build, so the build ends first.
func (m *dataModel) changeHeader(o *dataObject) {
	m.build()
	switch m.IntN(4) {
	case 0:
		m.transfer(o, oneOf(m, dataUsers...))
	case 1:
		in := map[string]any{"id": m.Names["org"], "object_ids": []string{o.id}}
		o.inOrg = o.inOrg || (o.owner != "pat" && !o.deleted && !o.denied && m.do(o.owner, "org.adopt", in))
	case 2:
		o.deleted = m.do(o.owner, "object.delete", map[string]any{"id": o.id}) || o.deleted
	default:
		o.deleted = o.deleted && !m.do(o.owner, "object.restore", map[string]any{"id": o.id})
	}
}

// toggle runs the first command if a state is false, and else the second.
func (m *dataModel) toggle(is bool, on, off string, in map[string]any) bool {
	return is != m.do("root", map[bool]string{false: on, true: off}[is], in)
}

func (m *dataModel) binding(rule, kind, id string) map[string]any {
	return map[string]any{"id": m.Names[rule], "target_type": kind, "target_id": id}
}

func (m *dataModel) change() {
	o := oneOf(m, m.objects...)
	user := oneOf(m, dataUsers...)

	switch n := m.IntN(20); {
	case n < 6:
		m.update(o)
	case n < 8:
		m.create(n == 7)
	case n < 9:
		m.declare(oneOf(m, byAssignee, byAssignee, byOrg, byDesk, byInherit), oneOf(m, op.None, op.Read, op.Read))
	case n < 10:
		m.declare(byAssignee, op.Write)
	case n < 11:
		m.build()
	case n < 13:
		m.decline(user)
	case n < 16:
		m.changeHeader(o)
	case n < 17:
		in := map[string]any{"id": m.Names["desk"], "principal_id": m.Names[user]}
		m.desk[user] = m.toggle(m.desk[user], "scope.add_member", "scope.remove_member", in)
	case n < 18 && m.members["pat"]:
		m.members["pat"] = !m.do("pat", "scope.leave", map[string]any{"id": m.Names["org"]})
	case n < 18:
		in := map[string]any{"id": m.Names["org"], "usr_id": m.Names["pat"], "role": "member"}
		m.members["pat"] = m.do("root", "org.add_member", in)
	case n < 19:
		o.denied = m.toggle(o.denied, "rule.bind", "rule.unbind", m.binding("unread", "object", o.id))
	default:
		in := m.binding("uncommented", "scope", m.Names["desk"])
		m.deskHidesComments = m.toggle(m.deskHidesComments, "rule.bind", "rule.unbind", in)
	}
}

// compareList compares a list with the active objects that meet a condition, as a walk, a query and a count.
func (m *dataModel) compareList(user string, in map[string]any, has func(o *dataObject) bool) {
	var want []string
	for _, o := range m.objects {
		if !o.deleted && has(o) {
			want = append(want, o.id)
		}
	}

	counted, _, _ := m.call(user, op.Call{Op: "object.count"}, in)
	in["limit"] = op.MaxLimit
	for range 2 {
		page, _, _ := m.call(user, op.Call{Op: "object.list"}, in)

		var got []string
		for _, item := range page.Items {
			got = append(got, item.ID)
		}

		slices.Sort(got)
		if !slices.Equal(got, want) || counted.Count != len(want) {
			m.t.Errorf("%s lists %v with %v and counts %d, want %v", user, got, in, counted.Count, want)
		}

		in["filter"] = "version >= 1"
	}
}

// compareReads compares the gets and the lists of a user.
func (m *dataModel) compareReads(user string) {
	all := reading{blocks: true, public: true, inherited: true}
	m.compareList(user, map[string]any{}, func(o *dataObject) bool {
		return m.level(user, o, reading{blocks: true}) > op.None
	})

	for _, o := range m.objects {
		if o.deleted {
			continue
		}

		_, answer, ok := m.call(user, op.Call{Op: "object.get"}, map[string]any{"id": o.id})
		if want := m.level(user, o, all); ok != (want > op.None) {
			m.t.Errorf("%s should have the level %s on %s, but gets %s", user, want, o.id, answer)
		}
	}

	comment := oneOf(m, m.objects...)
	if comment.task == nil {
		return
	}

	task := comment.task
	m.compareList(user, map[string]any{"through": task.id}, func(o *dataObject) bool {
		return o.task == task && m.inherits(user, o, all)
	})

	if task.inOrg { // the count omits offers
		m.compareReferrers(user, task, all)
	}
}

func (m *dataModel) compareReferrers(user string, task *dataObject, all reading) {
	want := 0
	for _, o := range m.objects {
		if o.task == task && !o.deleted && m.level(user, o, all) > op.None {
			want++
		}
	}

	in := map[string]any{"id": task.id, "referrers": "comment:data.task"}
	_, answer, ok := m.call(user, op.Call{Op: "object.get"}, in)
	if ok && !strings.Contains(answer, `"count":`+strconv.Itoa(want)) {
		m.t.Errorf("%s should count %d referrers of %s, but gets %s", user, want, task.id, answer)
	}
}

// compareChecks compares the levels of a user now and in an earlier revision.
func (m *dataModel) compareChecks(user string) {
	now := dataMoment{m.Solo.Engine.Published(), map[[2]string]op.Level{}}
	for _, o := range m.objects {
		for _, user := range dataUsers {
			now.levels[[2]string{user, o.id}] = m.level(user, o, reading{public: true, inherited: true})
		}
	}

	m.past = append(m.past, now)
	for _, moment := range []dataMoment{now, oneOf(m, m.past...)} {
		for _, o := range m.objects {
			call := op.Call{Op: "access.check", At: strconv.FormatUint(moment.revision, 10)}
			in := map[string]any{"principal_id": m.Names[user], "action": "read", "object_id": o.id}
			got, answer, _ := m.call("root", call, in)
			if want := moment.levels[[2]string{user, o.id}]; got.Level != want {
				m.t.Errorf("at %s, %s should have the level %s on %s, but has %s", call.At, user, want, o.id, answer)
			}
		}
	}
}

var dataSeeds = flag.Uint64("seeds", size.Of[uint64](2, 30), "number of random histories with grants")

func TestAccessByDataAgreesWithModel(t *testing.T) {
	t.Parallel()
	for seed := range *dataSeeds {
		m := &dataModel{
			Store: story.New(t, testkit.New(t)), Rand: rand.New(rand.NewPCG(seed, 1)), t: t,
			declared: map[string]op.Level{byOrg: op.Read, byDesk: op.Read, byInherit: op.Read},
			members:  map[string]bool{"una": true, "ada": true, "otto": true, "crew": true},
			desk:     map[string]bool{}, blocks: map[[2]string]bool{},
		}
		m.Play(dataSeed)
		m.declare(byAssignee, op.Write)
		for i := range 14 {
			m.create(i >= 4)
		}

		for range 100 {
			m.change()
			m.compareReads(oneOf(m, dataUsers...))
			m.compareChecks(oneOf(m, dataUsers...))
			if t.Failed() {
				t.Fatalf("seed %d, with %v:\n%s", seed, m.Names, strings.Join(m.done, "\n"))
			}
		}

		m.Play(`root compliance.run {"checks":"grant_integrity,decision_agreement,row_integrity"} -> ` +
			`items.*.outcome=passed,passed,passed`)
	}
}
