package review_test

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// changes are the commands of a random history. Each placeholder is replaced by a random value of its
// kind. Commands with the prefix root: are made by the administrator, others by a user that may.
var changes = []string{
	`scope.create {"name":"s"}`,
	`scope.create {"name":"below","parent_id":"$scope"}`,
	`org.create {"name":"o","slug":"$slug"}`,
	`scope.add_member {"id":"$scope","principal_id":"$user","role":"$role"}`,
	`scope.add_member {"id":"$scope","principal_id":"$user","role":"$role"}`,
	`scope.add_member {"id":"$scope","principal_id":"$user","role":"$lower","expires_at":"$soon"}`,
	`scope.remove_member {"id":"$scope","principal_id":"$user"}`,
	`org.add_member {"id":"$org","usr_id":"$user","role":"$role"}`,
	`org.add_member {"id":"$org","usr_id":"$user","role":"viewer","expires_at":"$soon"}`,
	`membership.admin_remove {"id":"$membership"}`,
	`membership.change_role {"id":"$membership","new_role":"$role"}`,
	`membership.suspend {"id":"$membership"}`,
	`membership.reinstate {"id":"$membership"}`,
	`object.update {"id":"$object","data":{}}`,
	`object.delete {"id":"$object"}`,
	`object.restore {"id":"$object"}`,
	`object.transfer {"id":"$object","owner_id":"$user"}`,
	`scope.project {"id":"$scope","object_id":"$object","level":"write"}`,
	`scope.project {"id":"$scope","object_id":"$object","level":"read"}`,
	`scope.unproject {"id":"$scope","object_id":"$object"}`,
	`tuple.create {"subject_type":"usr","subject_id":"$user","relation":"$role","object_type":"obj","object_id":"$object"}`,
	`tuple.delete {"id":"$tuple"}`,
	`scope.freeze {"id":"$scope"}`,
	`scope.unfreeze {"id":"$scope"}`,
	`scope.archive {"id":"$scope"}`,
	`root:org.suspend {"id":"$org"}`,
	`root:org.reinstate {"id":"$org"}`,
	`root:principal.suspend {"id":"$user"}`,
	`root:principal.resume {"id":"$user"}`,
	`root:rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"read"}}`,
	`root:rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"role":"$role"}}`,
	`root:rule.create {"name":"r","rule_type":"access","effect":"deny",` +
		`"conditions":{"action":["update","delete"],"when":"me != first_owner_id"}}`,
	`root:rule.bind {"id":"$rule","target_type":"principal","target_id":"$user"}`,
	`root:rule.bind {"id":"$rule","target_type":"object","target_id":"$object"}`,
	`root:rule.bind {"id":"$rule","target_type":"object_type","target_id":"note"}`,
	`root:rule.bind {"id":"$rule","target_type":"scope","target_id":"$scope"}`,
	`root:rule.archive {"id":"$rule"}`,
	`root:relationship.add {"parent_id":"$group","child_id":"$user"}`,
	`root:relationship.add {"parent_id":"$group","child_id":"$user"}`,
	`root:relationship.remove {"id":"$relationship"}`,
	`root:principal.suspend {"id":"$group"}`,
	`root:principal.resume {"id":"$group"}`,
	`root:rule.bind {"id":"$rule","target_type":"principal","target_id":"$group"}`,
	`scope.add_member {"id":"$scope","principal_id":"$group","role":"$lower"}`,
	`scope.add_member {"id":"$scope","principal_id":"$group","role":"$lower","expires_at":"$soon"}`,
	`scope.remove_member {"id":"$scope","principal_id":"$group"}`,
	`org.adopt {"id":"$org","object_ids":["$object"]}`,
	`rollback.create {"entry_id":"$entry"}`,
	`rollback.create {"entry_id":"$entry"}`,
	`wait {}`,
	`connector:route`,
	`connector:unroute`,
	`connector:hide`,
	`connector:show`,
	`connector:suspend`,
	`connector:resume`,
	`connector:receive`,
	`connector:withdraw`,
	`root:rule.bind {"id":"$rule","target_type":"connector","target_id":"$connector"}`,
}

// reviewWorld is a store in which a few principals share objects at random.
type reviewWorld struct {
	*testkit.Solo
	*rand.Rand
	t       *testing.T
	runners map[string]op.Runner
	// done are the successful changes, for reports.
	done []string
	// known has the possible values of each placeholder.
	known map[string][]string
	// expiries are the times at which memberships may expire.
	expiries []state.Time
	// connector is nil in worlds without one. imported is the only object that it receives.
	connector *testkit.Importer
	imported  urn.ID
	// byData is set in worlds with grants and inherit.
	byData bool
}

var kindOfPrefix = map[string]string{"scp": "scope", "org": "org", "obj": "object", "tup": "tuple", "rul": "rule", "mem": "membership", "svc": "group", "rel": "relationship"}

func newReviewWorld(t *testing.T, seed uint64) *reviewWorld {
	t.Helper()
	solo, script := testkit.NewScripted(t)
	w := &reviewWorld{Solo: solo, Rand: rand.New(rand.NewPCG(seed, 1)), t: t, runners: map[string]op.Runner{}, known: map[string][]string{
		"role": {"owner", "admin", "editor", "viewer", "guest"}, "lower": {"admin", "viewer"}, "slug": {"one", "two"},
	}}
	for i := range 4 {
		id := fmt.Sprintf("usr_01890a5d0c1e7000a0000000000000e%d", i)
		w.runners[id] = w.User(urn.ID(id))
		w.known["user"] = append(w.known["user"], id)
	}
	for range 2 {
		w.change(`root:principal.create {"kind":"team"}`)
		w.change(`root:relationship.add {"parent_id":"$group","child_id":"$user"}`)
		w.change(`object.create {"type":"note","data":{}}`)
	}
	for _, text := range []string{
		changes[0], changes[2], changes[1],
		fmt.Sprintf(`root:relationship.add {"parent_id":%q,"child_id":%q}`, w.known["group"][0], w.known["group"][1]),
		`scope.add_member {"id":"$org","principal_id":"$group","role":"editor"}`,
		`scope.project {"id":"$org","object_id":"$object","level":"write"}`,
	} {
		w.change(text)
	}
	if seed%2 == 1 {
		w.connect(script)
	}

	if seed%4 >= 2 {
		w.useData()
	}

	return w
}

// connect adds a connector whose lease does not end.
func (w *reviewWorld) connect(script *testkit.Script) {
	for _, user := range w.known["user"] {
		w.change(fmt.Sprintf(`org.add_member {"id":"$org","usr_id":%q,"role":"viewer"}`, user))
	}
	c := script.NewImporter(urn.ID(w.known["org"][0]), urn.ID(w.known["user"][0]))
	c.Lease(1000 * time.Hour)
	w.change(fmt.Sprintf(`scope.project {"id":%q,"object_id":"$object"}`, c.Outgoing))
	w.change(fmt.Sprintf(`scope.add_member {"id":%q,"principal_id":"$group","role":"guest"}`, c.Incoming))
	w.connector, w.imported = c, c.Receive("", "note", 1, `{}`)
	c.Route(true)
	w.change(fmt.Sprintf(`scope.project {"id":%q,"object_id":%q}`, c.OrgID, w.imported))
	w.known["connector"], w.known["service"] = []string{string(c.ID)}, []string{string(c.PrincipalID)}
	w.known["scope"] = append(w.known["scope"], string(c.Outgoing), string(c.Incoming))
	w.known["object"] = append(w.known["object"], string(w.imported))
}

// changeConnector makes a change that the partner or the connector would cause.
func (w *reviewWorld) changeConnector(name string) {
	c := w.connector
	if c == nil {
		return
	}

	w.done = append(w.done, name)
	switch name {
	case "route":
		c.Route(true)
		w.change(fmt.Sprintf(`scope.project {"id":"$scope","object_id":%q}`, w.imported))
	case "unroute":
		c.Route(false)
	case "hide", "show":
		c.Hide(name == "hide")
	case "suspend", "resume":
		c.Set(name == "suspend", false)
	case "receive":
		c.Receive(w.imported, "note", 1, `{}`)
	case "withdraw":
		c.Withdraw(w.imported)
	}
}

var seeds = flag.Uint64("seeds", size.Of[uint64](8, 30), "number of random worlds for each test")

// worlds runs a test on many random worlds.
func worlds(t *testing.T, test func(w *reviewWorld)) {
	t.Helper()
	for seed := range *seeds {
		w := newReviewWorld(t, seed)
		test(w)
		if t.Failed() {
			t.Fatalf("seed %d:\n%s", seed, strings.Join(w.done, "\n"))
		}
	}
}

func (w *reviewWorld) pick(from []string) string { return from[w.IntN(len(from))] }

var placeholder = regexp.MustCompile(`\$[a-z]+`)

// change makes a change, which may be refused.
func (w *reviewWorld) change(text string) {
	if name, ok := strings.CutPrefix(text, "connector:"); ok {
		w.changeConnector(name)
		return
	}
	missing := false
	text = placeholder.ReplaceAllStringFunc(text, func(name string) string {
		if name == "$soon" {
			at := state.Time(w.Clock.Now().Add(time.Hour * time.Duration(1+w.IntN(3))).UnixMicro())
			w.expiries = append(w.expiries, at)
			return at.String()
		}
		of := w.known[name[1:]]
		if name == "$scope" {
			of = slices.Concat(of, w.known["org"])
		}
		if missing = missing || len(of) == 0; missing {
			return ""
		}
		return w.pick(of)
	})
	name, input, _ := strings.Cut(text, " ")
	if name == "wait" {
		w.Clock.Advance(time.Hour)
	}
	if missing || name == "wait" {
		return
	}
	callers := []op.Runner{w.Admin()}
	name, root := strings.CutPrefix(name, "root:")
	if !root {
		callers = nil
		for _, user := range w.known["user"] {
			callers = append(callers, w.runners[user])
		}
	}
	for _, as := range callers {
		reply, err := as.Run(context.Background(), &op.Call{Op: name, Input: op.JSON(input)})
		if err == nil {
			w.remember(text, reply)
			return
		}

		f, ok := fault.Of(err)
		isInvalid := ok && f.Code == fault.ValidationFailed && f.Items != nil && !refusesTarget(text)
		if !ok || f.Code == fault.Internal || isInvalid {
			w.t.Fatalf("%s: %v", text, err)
		}
	}
}

// remember adds the result of a change and its audit entry to the values of the placeholders.
func (w *reviewWorld) remember(text string, reply *op.Reply) {
	if err := w.Look(func(v state.View) error {
		e, _ := audit.EntryAt(v, audit.SizeAt(v, v.Revision()))
		w.known["entry"] = append(w.known["entry"], string(e.ID))
		return nil
	}); err != nil {
		w.t.Fatal(err)
	}
	w.done = append(w.done, text)
	var out struct {
		ID  urn.ID `json:"id"`
		Org struct{ ID urn.ID }
	}
	if err := json.Unmarshal(reply.Output, &out); err != nil {
		w.t.Fatal(err)
	}
	out.ID = cmp.Or(out.ID, out.Org.ID)
	prefix, _, _ := strings.Cut(string(out.ID), "_")
	if kind := kindOfPrefix[prefix]; kind != "" && !slices.Contains(w.known[kind], string(out.ID)) {
		w.known[kind] = append(w.known[kind], string(out.ID))
	}
}

// askAt runs a query as the administrator, at a moment.
func askAt[Out any](w *reviewWorld, name string, in any, at string) (out Out) {
	raw, err := op.Marshal(in)
	if err != nil {
		w.t.Fatal(err)
	}
	reply, err := w.Admin().Run(context.Background(), &op.Call{Op: name, Input: raw, At: at})
	if err != nil {
		w.t.Fatalf("%s %s at %s: %v", name, raw, at, err)
	}
	if err := json.Unmarshal(reply.Output, &out); err != nil {
		w.t.Fatal(err)
	}
	return out
}

// all returns the items of all pages, which have at most two each.
func all[T any](w *reviewWorld, name string, in map[string]any, at string) (items []T) {
	in["limit"] = 2
	for {
		page := askAt[op.Page[T]](w, name, in, at)
		items = append(items, page.Items...)
		if !page.HasMore {
			return items
		}
		in["cursor"] = page.NextCursor
	}
}

func (w *reviewWorld) check(user, object, at string) access.Verdict {
	return askAt[access.Verdict](w, access.Check.Name, access.Question{PrincipalID: urn.ID(user), Action: "read", ObjectID: urn.ID(object)}, at)
}

// compareWho compares the readers of each object with the answers of access.check at a moment.
func (w *reviewWorld) compareWho(at string) {
	for _, object := range w.known["object"] {
		got, want := []string{}, []string{}
		for _, r := range all[review.Reader](w, review.Readers.Name, map[string]any{"id": object}, at) {
			got = append(got, string(r.PrincipalID)+" "+r.Level.String())
		}
		for _, user := range slices.Concat([]string{"root"}, w.known["service"], w.known["group"], w.known["user"]) {
			if v := w.check(user, object, at); v.Allowed {
				want = append(want, user+" "+v.Level.String())
			}
		}
		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(got, want) {
			w.t.Errorf("%s at %q can be read by %q, who gave %q", object, at, want, got)
		}
	}
}

// Each principal that access.check allows to read is listed once, now and in the past.
func TestWhoAgreesWithCheck(t *testing.T) {
	t.Parallel()
	worlds(t, func(w *reviewWorld) {
		for range 60 {
			w.step()
		}
		last := w.Engine.Published()
		w.compareWho("")
		w.compareWho(strconv.FormatUint(last-w.Uint64N(last/2), 10))
	})
}

// Decisions and lists agree with the independent computation of the compliance check.
func TestDecisionsAgreeWithCompliance(t *testing.T) {
	t.Parallel()
	worlds(t, func(w *reviewWorld) {
		for range 60 {
			w.step()
		}

		in := compliance.RunInput{Checks: "decision_agreement,grant_integrity"}
		for _, r := range askAt[op.Page[compliance.Result]](w, compliance.Run.Name, in, "").Items {
			if r.Outcome != compliance.Passed {
				w.t.Errorf("%+v", r)
			}
		}
	})
}

// when is a revision, or a time at which something expired, as a value of the parameter at.
type when struct {
	at   string
	time state.Time
}

// moments returns the revisions from one on, and the times at which something expired, in order.
func (w *reviewWorld) moments(first uint64) (found []when) {
	expiries := slices.Sorted(slices.Values(w.expiries))
	if err := w.Look(func(v state.View) error {
		for r := first; r <= v.Revision(); r++ {
			now := audit.TimeAt(v, r)
			for ; len(expiries) > 0 && expiries[0] < now; expiries = expiries[1:] {
				if r > first {
					found = append(found, when{expiries[0].String(), expiries[0]})
				}
			}
			found = append(found, when{strconv.FormatUint(r, 10), now})
		}
		return nil
	}); err != nil {
		w.t.Fatal(err)
	}
	return found
}

// The history has an item exactly where the answer of access.check changes.
func TestHistoryAgreesWithCheck(t *testing.T) {
	t.Parallel()
	worlds(t, func(w *reviewWorld) {
		first := w.Engine.Published()
		for range 60 {
			w.step()
		}
		q := access.Question{PrincipalID: urn.ID(w.pick(w.known["user"])), Action: w.pick([]string{"read", "read", "restore"}), ObjectID: urn.ID(w.pick(w.known["object"]))}
		in := map[string]any{"object_id": q.ObjectID, "action": q.Action}
		if w.IntN(4) == 0 {
			q.Action, q.ObjectID, q.ScopeID = "read", "", urn.ID(w.pick(w.known["scope"]))
			in = map[string]any{"scope_id": q.ScopeID}
		}
		check := func(at string) access.Verdict { return askAt[access.Verdict](w, access.Check.Name, q, at) }
		moments := w.moments(first)
		want, at := []access.Verdict{check(moments[0].at)}, moments[:1:1]
		for _, m := range moments[1:] {
			if v := check(m.at); !reflect.DeepEqual(v, want[len(want)-1]) {
				want, at = append(want, v), append(at, m)
			}
		}
		in["principal_id"], in["since"] = q.PrincipalID, moments[0].time
		got := all[review.AccessChange](w, review.History.Name, in, moments[len(moments)-1].at)
		if len(got) != len(want) {
			w.t.Errorf("%+v changes at %v, the history is %+v", q, at, got)
			return
		}
		for i, c := range got {
			expired := strings.Contains(at[i].at, "-")
			if !reflect.DeepEqual(c.Verdict, want[i]) || c.Timestamp != at[i].time || i > 0 && !expired && strconv.FormatUint(c.Revision, 10) != at[i].at || (c.Reason == "expired") != expired {
				w.t.Errorf("at %v the answer is %+v, the history has %+v", at[i], want[i], c)
			}
		}
	})
}

// The readers of a period are all principals that access.check allowed to read at some time in it.
func TestReadersOfPeriodAgreeWithCheck(t *testing.T) {
	t.Parallel()
	worlds(t, func(w *reviewWorld) {
		first := w.Engine.Published()
		for range 60 {
			w.step()
		}
		object := w.pick(w.known["object"])
		moments := w.moments(first)
		moments = moments[w.IntN(len(moments)/2) : len(moments)-w.IntN(len(moments)/2)]
		if strings.Contains(moments[0].at, "-") {
			moments = moments[1:]
		}
		var want, got []string
		for _, user := range slices.Concat([]string{"root"}, w.known["service"], w.known["group"], w.known["user"]) {
			since, level := state.Time(0), op.None
			for _, m := range moments {
				switch v := w.check(user, object, m.at); {
				case v.Allowed && since == 0:
					since, level = m.time, v.Level
				case v.Allowed:
					level = max(level, v.Level)
				case since != 0:
					want = append(want, fmt.Sprintf("%s %s from %d until %d", user, level, since, m.time))
					since = 0
				}
			}
			if since != 0 {
				want = append(want, fmt.Sprintf("%s %s from %d until 0", user, level, since))
			}
		}
		for _, c := range all[review.Reader](w, review.Readers.Name, map[string]any{"id": object, "since": moments[0].time, "until": moments[len(moments)-1].time}, "") {
			got = append(got, fmt.Sprintf("%s %s from %d until %d", c.PrincipalID, c.Level, c.From, c.Until))
		}
		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(got, want) {
			w.t.Errorf("%s from %v to %v:\n%s\nwho gave\n%s", object, moments[0], moments[len(moments)-1], strings.Join(want, "\n"), strings.Join(got, "\n"))
		}
	})
}
