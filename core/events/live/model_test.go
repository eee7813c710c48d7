package live_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/runner"
)

var (
	seeds = flag.Int("seeds", size.Of(2, 6), "the number of random histories of TestWatchesEqualFreshQueries")
	steps = flag.Int("steps", size.Of(20, 60), "the length of each")
)

// TestWatchesEqualFreshQueries lets clients list only when their stream reports a list. After each step of a random
// history, each must have the page of a fresh query. A list without a limit or a subquery must be reported only if its
// page has changed. A stream of events must have the events of one that skips no entry.
func TestWatchesEqualFreshQueries(t *testing.T) {
	t.Parallel()

	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			withStore(t, func(s *store) {
				w := newWorld(s, uint64(seed))
				for range 60 {
					w.write()
				}

				w.startClients()
				for step := 0; step < *steps && !t.Failed(); step++ {
					w.step()
				}

				t.Log("successful calls:", w.succeeded)
			})
		})
	}
}

// world has the records among which a history chooses.
type world struct {
	*store
	random *rand.Rand

	users  []string
	as     map[string]op.Runner
	group  string
	org    string
	scopes []string
	// creators has the user that has created each scope and each object.
	creators map[string]string
	branch   string
	objects  map[string][]string
	// records has the IDs that an operation has returned.
	records map[string][]string

	clients []*client
	// history has the calls that have succeeded, and succeeded their numbers.
	history   []string
	succeeded map[string]int
	// isLoose reports that the step may report lists in vain, and hasPolicies that each step may.
	isLoose, hasPolicies bool
	// allowsPolicies is set in the histories that set read policies.
	allowsPolicies bool
}

// client keeps some lists of one user.
type client struct {
	user  string
	call  op.Call
	lists []string
	pages []string

	notices *stream
	// skipping and reading are pairs of equal streams of events, of which only the first skips entries.
	skipping, reading []*stream
}

func newWorld(s *store, seed uint64) *world {
	w := &world{
		store: s, random: rand.New(rand.NewPCG(seed, 1)), allowsPolicies: seed%2 == 1,
		as: map[string]op.Runner{"root": s.Admin()}, creators: map[string]string{}, objects: map[string][]string{},
		records: map[string][]string{}, succeeded: map[string]int{},
	}
	s.Seal()

	for i := range 4 {
		id := fmt.Sprint("usr_01890a5d0c1e7000a0000000000000b", i)
		w.users = append(w.users, id)
		w.as[id] = s.User(urn.ID(id))
	}

	ann := w.as[w.users[0]]
	w.group = s.id(s.Admin(), "principal.create", `{"kind":"group","display_name":"Team"}`)
	w.org = s.id(ann, "org.create", `{"name":"Acme"}`)
	top := s.id(ann, "scope.create", `{"name":"top"}`)
	w.scopes = []string{
		top,
		s.id(ann, "scope.create", `{"name":"below","parent_id":%q}`, top),
		s.id(ann, "scope.create", `{"name":"team","parent_id":%q}`, w.org),
		s.id(s.Admin(), "scope.create", `{"name":"board"}`),
		w.org,
	}

	for _, scope := range w.scopes {
		w.creators[scope] = w.users[0]
	}

	w.creators[w.scopes[3]] = "root"
	s.Call(s.Admin(), "scope.update", `{"id":%q,"public":{"read":"users","share":"users"}}`, w.scopes[3])
	s.Call(ann, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, top, w.users[1])
	w.branch = s.id(ann, "environment.create", `{"name":"draft","branch":true}`)

	s.Call(s.Admin(), "principal.permit", `{"id":"root","permission":"data.read"}`)
	s.Call(s.Admin(), "contract.set", ideaContract, `{"reader":{"to":"data.reader"}}`)
	s.Call(s.Admin(), "contract.set",
		`{"type":"comment","schema":{},"references":[{"path":"data.idea","type":"idea","inherit":true}]}`)
	w.build()

	for _, rule := range []string{
		`"access","conditions":{"action":"read","object_type":"idea"}`,
		`"access","conditions":{"action":"read","object_type":["vote","author"]}`,
		`"redaction","conditions":{"redactions":{"secret":{"replacement":"a"}}}`,
		`"redaction","conditions":{"redactions":{"n":{}}}`,
		`"redaction","conditions":{"redactions":{"idea":{},"author":{}}}`,
	} {
		w.try("root", "rule.create", `{"name":"r","effect":"deny","rule_type":%s}`, rule)
	}

	return w
}

const ideaContract = `{"type":"idea","schema":{},"grants":%s}`

// build lets the declarations of the contracts reach the existing objects, as the leader would.
func (w *world) build() {
	for more := true; more; {
		in, err := runner.Plan(w.t.Context(), w.Gateway, func(v *op.View) (references.BuildInput, error) {
			work, ok := new(references.Turns).Next(v)
			more = ok
			if !ok {
				return references.BuildInput{}, nil
			}

			return work.Plan(v)
		})
		if err != nil {
			w.t.Fatalf("plan a build: %v", err)
		}

		if more {
			w.System(references.BuildStep.Operation, in)
		}
	}
}

func (w *world) pick(among ...string) string {
	if len(among) == 0 {
		return "obj_01890a5d0c1e7000a000000000000000"
	}

	return among[w.random.IntN(len(among))]
}

// listsOf returns the lists of a client.
func (w *world) listsOf() (lists []string) {
	scope := w.pick(w.scopes...)
	for _, list := range slices.Concat(plainLists, []string{
		`"type":"idea","order":"-data.n","limit":2,"count":"exact"`,
		`"type":"idea","order":"-created_at","limit":2,"offset":1,"expand":"data.author","referrers":"vote:data.idea"`,
		`"type":"idea","order":"-referrers(vote:data.idea),referrers(comment:data.idea)","limit":3`,
		`"type":"idea","filter":"id IN (SELECT data.idea FROM vote WHERE data.n > 0)"`,
		`"type":"idea","filter":"data.n < 2 AND id NOT IN (SELECT data.idea FROM vote OWNED)"`,
	}) {
		lists = append(lists, "{"+list+"}", fmt.Sprintf(`{%s,"scope_id":%q}`, list, w.pick(scope, w.scopes[3])))
	}

	through := strings.Join(w.objects["idea"], ",")

	return append(lists, fmt.Sprintf(`{"type":"comment","through":%q,"filter":"data.n != 1"}`, through))
}

var plainLists = []string{
	`"type":"idea"`,
	`"filter":"data.n = 1"`,
	`"type":"idea","filter":"data.secret IN ('a', 'c') AND data.n < 2"`,
	`"type":"idea","owned_only":true,"include":"tombstoned"`,
	`"type":"idea","filter":"data.secret != 'a' AND data.n BETWEEN 0 AND 1"`,
	`"type":"idea","filter":"data.secret IS NULL OR data.secret LIKE 'b%'"`,
	`"type":"idea","filter":"data.secret = data.other OR time(data.due) < time('2027-02-01')"`,
	`"type":"vote","filter":"data.n > 0 AND data.idea->data.author->data.n != 1"`,
	`"type":"vote","order":"data.idea->data.secret","expand":"data.idea->data.author"`,
	`"type":"author","filter":"id IN (SELECT data.idea->data.author FROM vote WHERE data.idea->data.n < 2)"`,
	`"type":"idea","search":"red -a"`,
	`"type":"idea","expand":"data.author","fields":"data.n"`,
	`"type":"idea","filter":"data.n > 0","referrers":"vote:data.idea,comment:data.idea"`,
}

func (w *world) startClients() {
	for i, user := range append(w.users[:3:3], w.users[0]) {
		c := &client{user: user, lists: w.listsOf()}
		if i == 3 {
			c.call.Trace.EnvironmentID = urn.ID(w.branch)
		}

		c.notices = w.open(w.as[user], c.call, members{"lists": "[" + strings.Join(c.lists, ",") + "]"})
		c.pages = slicesx.Map(c.lists, func(list string) string { return w.page(c, list) })

		for _, in := range []members{
			{"access_changes": true},
			{"type": "object.*,projection.*", "scope_id": w.pick(w.scopes...), "access_changes": true},
		} {
			c.skipping = append(c.skipping, w.open(w.as[user], c.call, in))
			in["until"] = "2100-01-01T00:00:00Z"
			c.reading = append(c.reading, w.open(w.as[user], c.call, in))
		}

		w.clients = append(w.clients, c)
	}

	w.settle()
}

// page returns what a watch shows of a list.
func (w *world) page(c *client, list string) string {
	call := c.call
	call.Op = "object.list"
	call.Count = strings.Contains(list, `"count"`)

	out, err := testkit.Try(w.t, w.as[c.user], call, "%s", strings.Replace(list, `,"count":"exact"`, "", 1))
	if err != nil {
		w.t.Fatalf("object.list with %s: %v", list, err)
	}

	text, _ := json.Marshal([]any{out["items"], out["included"], out["has_more"], out["total"]})

	return string(text)
}

// step makes one change, or several between two rounds, and checks all clients.
func (w *world) step() {
	w.isLoose = w.hasPolicies
	w.change()

	for w.random.IntN(4) == 0 {
		w.isLoose = true
		c := w.clients[w.random.IntN(len(w.clients))]
		i := w.random.IntN(len(c.lists))
		c.pages[i] = w.page(c, c.lists[i]) // as after an interval; the next change can undo the last one
		w.change()
	}

	w.settle()
	for _, c := range w.clients {
		w.check(c)
	}
}

func (w *world) check(c *client) {
	changed := c.notices.changed()
	last := strings.Join(w.history[len(w.history)-4:], "\n")

	for i, list := range c.lists {
		fresh := w.page(c, list)
		isExact := !w.isLoose && !strings.Contains(list, "limit") && !strings.Contains(list, "SELECT")

		switch isReported := slices.Contains(changed, i); {
		case !isReported && fresh != c.pages[i]:
			w.t.Errorf("%s %v has missed a change of %s after\n%s\nfrom %s\nto   %s",
				c.user, c.call.Trace, list, last, c.pages[i], fresh)
		case isReported && fresh == c.pages[i] && isExact:
			w.t.Errorf("%s %v got a notice for the unchanged %s after\n%s", c.user, c.call.Trace, list, last)
		}

		c.pages[i] = fresh
	}

	describe := func(e events.Event) string { return e.Type + " " + string(e.ID) }
	for i := range c.skipping {
		got := slicesx.Map(c.skipping[i].take(), describe)
		want := slicesx.Map(c.reading[i].take(), describe)
		if !w.isLoose && !slices.Equal(got, want) { // within a round, the time of a read decides what is visible
			w.t.Errorf("stream %d of %s has the events %q, want %q, after\n%s", i, c.user, got, want, last)
		}
	}
}

// try runs a call, which may be refused, and returns the ID in its output.
func (w *world) try(user, name, input string, args ...any) string {
	return w.tryCall(user, op.Call{Op: name}, input, args...)
}

func (w *world) tryCall(user string, call op.Call, input string, args ...any) string {
	call.RequestID = fmt.Sprint("request-", len(w.history))
	out, err := testkit.Try(w.t, w.as[user], call, input, args...)
	if err != nil {
		return ""
	}

	w.history = append(w.history, fmt.Sprint(user, " ", call.Op, " ", call.Trace, " ", fmt.Sprintf(input, args...)))
	w.creators[call.RequestID] = user
	w.succeeded[call.Op]++

	id, _ := out["id"].(string)
	w.records[call.Op] = append(w.records[call.Op], id)

	return id
}

// change makes random calls until one succeeds.
func (w *world) change() {
	for before := len(w.history); len(w.history) == before; {
		switch n := w.random.IntN(20); {
		case n < 7:
			w.write()
		case n < 12:
			w.changeObject()
		case n < 16:
			w.changeMembers()
		default:
			w.changeRules()
		}
	}
}

// write creates or updates an object.
func (w *world) write() {
	typ := w.pick("idea", "idea", "idea", "vote", "vote", "comment", "author")
	data := members{"n": w.random.IntN(3), "secret": w.pick("a", "b"), "title": w.pick("red", "blue")}

	switch typ {
	case "idea":
		data["due"] = w.pick("2027-01-01 12:00:00+00", "2028-01-01", "2028-01-01")
		data["author"] = w.pick(w.objects["author"]...)
		if w.random.IntN(3) == 0 {
			data["reader"] = w.pick(append(w.users[1:3:3], w.group)...)
		}
	case "vote", "comment":
		data["idea"] = w.pick(w.objects["idea"]...)
	}

	text, _ := json.Marshal(data)
	call := op.Call{Op: "object.update"}
	user := w.pick(w.users[0], w.pick(w.users...))
	if user == w.users[0] && w.random.IntN(4) == 0 {
		call.Trace.EnvironmentID = urn.ID(w.branch)
	}

	if len(w.objects[typ]) > 2 && w.random.IntN(4) > 0 {
		id := w.pick(w.objects[typ]...)
		w.tryCall(w.pick(user, w.creators[id]), call, `{"id":%q,"data":%s}`, id, text)
		return
	}

	call.Op = "object.create"
	call.Trace.OrgID = urn.ID(w.pick(string(op.Personal), string(op.Personal), w.org))
	scope := w.pick("", fmt.Sprintf(`,"scope_id":%q`, w.pick(w.scopes...)), fmt.Sprintf(`,"scope_id":%q`, w.scopes[3]))

	if id := w.tryCall(user, call, `{"type":%q,"data":%s%s}`, typ, text, scope); id != "" {
		w.objects[typ] = append(w.objects[typ], id)
		w.creators[id] = user
	}
}

func (w *world) anyObject() string {
	types := slices.Sorted(maps.Keys(w.objects))

	return w.pick(w.objects[w.pick(append(types, "idea")...)]...)
}

// changeObject changes the lifecycle, the owner or the readers of an object, or undoes a call.
func (w *world) changeObject() {
	id := w.anyObject()
	owner := w.pick(w.creators[id], w.users[0])
	if owner == "" {
		return
	}

	switch w.random.IntN(12) {
	case 0:
		w.try(owner, "object.delete", `{"id":%q}`, id)
		w.records["deleted"] = append(w.records["deleted"], id)
	case 1, 2:
		w.endDeletion(w.pick(w.records["deleted"]...))
	case 3:
		if to := w.pick(w.users...); w.try(owner, "object.transfer", `{"id":%q,"owner_id":%q}`, id, to) != "" {
			w.creators[id] = to
		}
	case 4:
		w.try(owner, "scope.project", `{"id":%q,"object_id":%q}`, w.pick(w.scopes...), id)
	case 5, 6:
		w.try(owner, "scope.unproject", `{"id":%q,"object_id":%q}`, w.pick(w.scopes...), id)
	case 7:
		const tuple = `{"subject_type":"usr","subject_id":%q,"relation":"viewer","object_type":"obj","object_id":%q}`
		w.creators[w.try(owner, "tuple.create", tuple, w.pick(w.users...), id)] = owner
	case 8:
		if tuple := w.pick(w.records["tuple.create"]...); w.creators[tuple] != "" {
			w.try(w.creators[tuple], "tuple.delete", `{"id":%q}`, tuple)
		}
	case 9:
		call := op.Call{Op: "file.put", Body: strings.NewReader("x"), BodySize: 1}
		w.tryCall(owner, call, `{"id":%q,"key":"%d"}`, id, len(w.history))
	case 10:
		w.try(w.users[0], "org.adopt", `{"id":%q,"object_ids":[%q]}`, w.org, id)
	default:
		request := fmt.Sprint("request-", len(w.history)-1-w.random.IntN(5))
		if user := w.creators[request]; user != "" {
			w.try(user, "rollback.create", `{"request_id":%q}`, request)
		}
	}
}

// endDeletion restores or purges an object.
func (w *world) endDeletion(id string) {
	owner := w.pick(cmp.Or(w.creators[id], "root"), w.users[0])
	if w.random.IntN(3) > 0 {
		w.try(owner, "object.restore", `{"id":%q}`, id)
		return
	}

	w.isLoose = true // the content before a purge is gone
	w.try(owner, "object.purge", `{"id":%q}`, id)
}

// changeMembers changes a membership, a group, an offer or a scope.
func (w *world) changeMembers() {
	scope := w.pick(w.scopes...)
	admin := w.creators[scope]
	user := w.pick(w.users[1:]...)
	member := w.pick(user, user, w.group)

	switch w.random.IntN(13) {
	case 0, 1:
		const input = `{"id":%q,"principal_id":%q,"role":%q}`
		w.try(admin, "scope.add_member", input, scope, member, w.pick("viewer", "editor"))
	case 2:
		const input = `{"id":%q,"principal_id":%q,"role":"viewer","expires_at":%q}`
		w.try(admin, "scope.add_member", input, scope, member, w.Now().Add(time.Minute).Format(time.RFC3339))
	case 3:
		w.try(admin, "scope.remove_member", `{"id":%q,"principal_id":%q}`, scope, member)
	case 4:
		w.try(w.users[0], "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, w.org, user)
	case 5:
		w.try("root", "relationship.add", `{"parent_id":%q,"child_id":%q,"relationship":"member_of"}`, w.group, user)
	case 6:
		w.try("root", "relationship.remove", `{"id":%q}`, w.pick(w.records["relationship.add"]...))
	case 7:
		w.try("root", w.pick("principal.suspend", "principal.resume", "principal.resume"), `{"id":%q}`, w.group)
	case 8:
		w.try("root", w.pick("org.suspend", "org.reinstate", "org.reinstate"), `{"id":%q}`, w.org)
	case 9:
		public := w.pick("null", `{"read":"users","share":"users"}`, `{"read":"users","share":"users"}`)
		w.try("root", "scope.update", `{"id":%q,"public":%s}`, w.scopes[3], public)
	case 10, 11:
		w.answerOffer(user)
	default:
		w.expire()
	}
}

func (w *world) answerOffer(user string) {
	offers, _ := w.Call(w.as[user], "offer.list", "{}")["items"].([]any)
	if len(offers) == 0 {
		return
	}

	offer, _ := offers[w.random.IntN(len(offers))].(members)
	if w.random.IntN(4) > 0 {
		w.try(user, "offer.accept", `{"id":%q}`, offer["id"])
		return
	}

	w.try(user, "offer.decline", `{"id":%q,"block":%t}`, offer["id"], w.random.IntN(2) == 0)
}

// expire lets the temporary memberships end. A write comes before the leader records that.
func (w *world) expire() {
	w.isLoose = true
	<-time.After(time.Minute)
	w.write()
	w.settle()
	w.RunDeadlines("")
	w.history = append(w.history, "a minute has passed")
}

// changeRules changes a rule, a contract or a read policy.
func (w *world) changeRules() {
	rule := w.pick(w.records["rule.create"]...)
	target := w.pick(
		`"scope","target_id":"`+w.pick(w.scopes...), `"principal","target_id":"`+w.pick(append(w.users[:3:3], w.group)...),
		`"object_type","target_id":"`+w.pick("idea", "vote", "author"), `"object","target_id":"`+w.anyObject(),
	)

	switch w.random.IntN(9) {
	case 0, 1, 2:
		binding := fmt.Sprintf(`{"id":%q,"target_type":%s"}`, rule, target)
		if w.try("root", "rule.bind", "%s", binding) != "" {
			w.records["binding"] = append(w.records["binding"], binding)
		}
	case 3:
		const input = `{"id":%q,"conditions":{"redactions":{%q:{}}}}`
		w.try("root", "rule.update", input, w.records["rule.create"][3], w.pick("n", "secret", "title"))
	case 4, 5, 6:
		if bound := w.records["binding"]; len(bound) > 0 {
			w.try("root", "rule.unbind", "%s", bound[0])
			w.records["binding"] = bound[1:]
		}
	case 7:
		w.try("root", "contract.set", ideaContract, w.pick(`{}`, `{"reader":{"to":"data.reader"}}`))
		w.isLoose = true
		w.build()
	default:
		if w.allowsPolicies {
			w.hasPolicies = true
			w.isLoose = true
			of := w.pick(`"type":"idea"`, `"type":"vote"`, `"type":"author"`, fmt.Sprintf(`"scope_id":%q`, w.scopes[0]))
			w.try("root", "read.set_policy", `{%s,"mode":%q}`, of, w.pick("strict", "default"))
		}
	}
}
