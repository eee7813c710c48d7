package live_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events/live"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// board is a scope of ann, which bob reads.
type board struct {
	*store
	ann, bob op.Runner
	scope    string
}

func withBoard(t *testing.T, test func(b *board)) {
	t.Helper()
	t.Parallel()
	withStore(t, func(s *store) {
		b := &board{store: s, ann: s.User("ann"), bob: s.User("bob")}
		b.scope = s.id(b.ann, "scope.create", `{"name":"board"}`)
		b.admit("bob")
		test(b)
	})
}

func (b *board) admit(user urn.ID) {
	b.Call(b.ann, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, b.scope, user)
}

func (b *board) create(typ, data string, args ...any) string {
	b.t.Helper()

	return b.id(b.ann, "object.create", `{"type":%q,"scope_id":%q,"data":%s}`, typ, b.scope, fmt.Sprintf(data, args...))
}

func (b *board) update(id, data string, args ...any) {
	b.t.Helper()
	b.Call(b.ann, "object.update", `{"id":%q,"data":%s}`, id, fmt.Sprintf(data, args...))
}

// opened returns the number of states that a write and the streams open.
func (b *board) opened(write func()) int64 {
	b.settle()
	before := b.engine.opened.Load()
	write()
	b.settle()

	return b.engine.opened.Load() - before
}

func TestUnrelatedWritesWakeNoStream(t *testing.T) {
	const watchers = 20 // each would open at least one state, while the node needs about ten for all

	withBoard(t, func(b *board) {
		other := b.id(b.ann, "scope.create", `{"name":"other"}`)
		author := b.create("author", `{}`)
		b.create("idea", `{"status":"open","author":%q}`, author)
		done := b.create("idea", `{"status":"done","salary":1}`)
		b.hide("salary", "object_type", "idea")

		var streams []*stream
		for i := range watchers {
			id := urn.ID(fmt.Sprint("user", i))
			user := b.User(id)
			b.admit(id)
			streams = append(streams, b.open(user, op.Call{}, members{"type": "object.*", "target_type": "vote"}), b.watch(user,
				`{"type":"idea","filter":"data.status != 'done'"}`,
				`{"type":"idea","search":"open","search_in":"data.status","order":"-referrers(vote:data.idea)"}`,
				`{"type":"idea","filter":"data.rank > 5 AND data.author->data.name = 'Bob'"}`,
				`{"type":"idea","filter":"id IN (SELECT data.idea FROM vote OWNED)"}`,
				fmt.Sprintf(`{"type":"idea","scope_id":%q,"filter":"data.status = 'open'",`+
					`"expand":"data.author","referrers":"mark:data.idea"}`, b.scope),
			))
		}

		const open = `{"type":%q,"data":{"status":"open"}%s}`
		for _, c := range []struct {
			name  string
			write func()
		}{
			{"another type", func() { b.create("memo", `{"status":"open"}`) }},
			{"another owner", func() { b.Call(b.ann, "object.create", open, "idea", "") }},
			{"a hidden vote", func() { b.Call(b.ann, "object.create", open, "vote", "") }},
			{"another scope", func() { b.Call(b.ann, "object.create", open, "idea", `,"scope_id":"`+other+`"`) }},
			{"outside of the filters", func() { b.update(done, `{"status":"done","salary":2}`) }},
			{"a referrer of another page", func() { b.create("mark", `{"idea":%q}`, done) }},
			{"an author that is not included", func() { b.create("author", `{}`) }},
		} {
			if n := b.opened(c.write); n >= watchers {
				b.t.Errorf("%s: the write has opened %d states, want fewer than %d", c.name, n, watchers)
			}
		}

		for _, st := range streams {
			b.expect(st, "unrelated writes")
		}

		if n := b.opened(func() { b.update(author, `{"name":"Ann"}`) }); n < watchers {
			b.t.Errorf("a change of an included object has opened %d states, want one for each watcher", n)
		}

		b.expect(streams[1], "a change of an included object", 4)
	})
}

// If a wake-up depended on a hidden value, a reader could find that value by measuring the work of the node.
func TestHiddenValuesRuleOutNoStream(t *testing.T) {
	const watchers = 20

	for _, target := range []string{"object_type", "principal"} {
		for _, list := range []string{`"filter":"data.salary = 7"`, `"filter":"data.salary > 5"`, `"search":"seven"`} {
			t.Run(target+" "+list, func(t *testing.T) {
				withBoard(t, func(b *board) {
					idea := b.create("idea", `{"salary":1}`)
					b.hide("salary", target, map[string]string{"object_type": "idea", "principal": "bob"}[target])

					for range watchers {
						b.watch(b.bob, `{"type":"idea",`+list+`}`)
					}

					if n := b.opened(func() { b.update(idea, `{"salary":2}`) }); n < watchers {
						b.t.Errorf("a hidden value that does not match has opened %d states, want one for each watcher", n)
					}
				})
			})
		}
	}
}

func TestObjectsBeyondTheContentOfABatch(t *testing.T) {
	withBoard(t, func(b *board) {
		st := b.watch(b.bob, `{"type":"idea","filter":"data.n = 1"}`, `{"type":"idea","filter":"data.n = 2"}`)

		for range 25 { // virtual time stands still, so one round reads most of them
			b.create("idea", `{"n":0,"text":%q}`, strings.Repeat("x", 250<<10))
		}

		b.create("idea", `{"n":2}`)
		b.expect(st, "a match after large objects", 1)
	})
}

func TestManyListsShareTheLimitOfTargets(t *testing.T) {
	withBoard(t, func(b *board) {
		var authors []string
		for range 110 {
			authors = append(authors, b.create("author", `{"n":0}`))
		}

		b.create("idea", `{"authors":["%s"]}`, strings.Join(authors, `","`))
		lists := slices.Repeat([]string{`{"type":"memo"}`}, live.MaxLists)
		lists[3] = `{"type":"idea","filter":"data.authors->data.n = 1"}`
		st := b.watch(b.bob, lists...)

		b.update(authors[len(authors)-1], `{"n":1}`)
		b.expect(st, "a write by which the last target matches", 3)
	})
}

func TestNoticesIgnoreMaskedFieldsAndHiddenObjects(t *testing.T) {
	withBoard(t, func(b *board) {
		private := b.id(b.ann, "object.create", `{"type":"author","data":{}}`)
		shared := b.create("author", `{}`)
		idea := b.create("idea", `{"salary":1,"author":%q,"judge":%q}`, private, shared)
		denied := b.create("idea", `{}`)
		b.hide("salary", "principal", "bob")
		b.hide("judge", "scope", b.scope)

		const deny = `{"name":"deny","rule_type":"access","effect":"deny","conditions":{"action":"read","role":"viewer"}}`
		rule := b.id(b.Admin(), "rule.create", deny)
		b.Call(b.Admin(), "rule.bind", `{"id":%q,"target_type":"object","target_id":%q}`, rule, denied)

		st := b.watch(b.bob,
			`{"type":"idea","filter":"data.salary > 5"}`,
			`{"type":"idea","search":"large"}`,
			`{"type":"idea","filter":"data.salary IS NULL","expand":"data.author,data.judge"}`,
		)

		b.update(idea, `{"salary":[9,"large"],"author":%q,"judge":%q}`, private, shared)
		b.expect(st, "a write of a masked field, which gives a new version", 2)

		b.update(private, `{"n":1}`)
		b.expect(st, "a write of a private target")

		b.update(shared, `{"n":1}`)
		b.expect(st, "a write of the target of a masked reference")

		b.update(denied, `{"title":"large"}`)
		b.expect(st, "a write of an object that a rule denies")

		b.Call(b.ann, "scope.project", `{"id":%q,"object_id":%q}`, b.scope, private)
		b.expect(st, "a share of the private target", 2)
	})
}

// A notice is not in the audit trail, so it must not be a test of content whose reads are recorded.
func TestNoticesIgnoreContentUnderAStrictReadPolicy(t *testing.T) {
	withBoard(t, func(b *board) {
		idea := b.create("idea", `{"n":1}`)
		st := b.watch(b.bob, `{"type":"idea","filter":"data.n = 1"}`, `{"type":"idea","filter":"data.n = 2"}`)

		b.update(idea, `{"n":1,"title":"a"}`)
		b.expect(st, "a write without a policy", 0)

		b.Call(b.Admin(), "read.set_policy", `{"type":"idea","mode":"strict"}`)
		b.settle()
		st.changed()

		b.update(idea, `{"n":1,"title":"b"}`)
		b.expect(st, "a write under a strict policy", 0, 1)

		b.create("memo", `{}`)
		b.expect(st, "a write of another type")
	})
}

func TestStepsBeyondTheLimitOfTargets(t *testing.T) {
	withBoard(t, func(b *board) {
		var authors []string
		for range 21 {
			items := strings.Repeat(`,{"type":"author","data":{"n":0}}`, 100)[1:]
			created, _ := b.Call(b.ann, "object.create_many", `{"items":[%s]}`, items)["items"].([]any)
			for _, item := range created {
				author, _ := item.(members)
				authors = append(authors, fmt.Sprint(author["id"]))
			}
		}

		b.create("idea", `{"authors":["%s"]}`, strings.Join(authors, `","`))
		st := b.watch(b.ann, `{"type":"idea","filter":"data.authors->data.n = 1"}`)

		b.update(authors[len(authors)-1], `{"n":2}`)
		b.expect(st, "a write of the last target that leaves the page as it is")

		b.update(authors[len(authors)-1], `{"n":1}`)
		b.expect(st, "a write by which the last target matches", 0)
	})
}

func TestStepsIntoAStrictType(t *testing.T) {
	withBoard(t, func(b *board) {
		author := b.create("author", `{"salary":1}`)
		b.create("idea", `{"author":%q}`, author)
		b.Call(b.Admin(), "read.set_policy", `{"type":"author","mode":"strict"}`)
		st := b.watch(b.bob,
			`{"type":"idea","filter":"data.author->data.salary = 2"}`,
			`{"type":"idea","filter":"data.author->data.salary = 3"}`,
			`{"type":"idea"}`,
		)

		b.update(author, `{"salary":2}`)
		b.expect(st, "a write of a target whose reads are recorded", 0, 1)
	})
}

func TestExpiryAndPurge(t *testing.T) {
	withBoard(t, func(b *board) {
		b.Seal()
		b.create("idea", `{"n":1}`)
		carl := b.User("carl")
		const member = `{"id":%q,"principal_id":"carl","role":"viewer","expires_at":%q}`
		b.Call(b.ann, "scope.add_member", member, b.scope, b.Now().Add(time.Minute).Format(time.RFC3339))

		st := b.watch(carl, `{"type":"idea"}`)
		<-time.After(time.Minute) // virtual time
		b.RunDeadlines("")
		b.expect(st, "the expiry of the membership", 0)

		idea := b.create("idea", `{"n":2}`)
		st = b.watch(b.bob, `{"type":"idea","filter":"data.n = 2"}`)
		b.create("memo", `{}`) // the next round comes after the purge
		b.Call(b.ann, "object.delete", `{"id":%q}`, idea)
		b.Call(b.ann, "object.purge", `{"id":%q}`, idea)
		b.expect(st, "a deletion whose content is purged", 0)
	})
}

func TestAllDataAndAgents(t *testing.T) {
	withBoard(t, func(b *board) {
		b.Call(b.Admin(), "principal.permit", `{"id":"root","permission":"data.read"}`)
		all := b.watch(b.Admin(), `{"type":"idea","all_data":true}`, `{"type":"idea"}`)
		token, _ := b.Call(b.bob, "agent.create", `{"name":"assistant"}`)["token"].(string)
		agent := b.watch(b.As(token), `{"type":"idea"}`)

		b.create("idea", `{}`)
		b.expect(all, "a write of another owner", 0)
		b.expect(agent, "a write in a scope that is only offered")

		offers, _ := b.Call(b.bob, "offer.list", "{}")["items"].([]any)
		offer, _ := offers[0].(members)
		b.Call(b.bob, "offer.accept", `{"id":%q}`, offer["id"])
		b.expect(agent, "the acceptance of the scope", 0)
	})
}

func TestResumedStreamReportsAllLists(t *testing.T) {
	withBoard(t, func(b *board) {
		first := b.watch(b.bob, `{"type":"idea"}`)
		b.expect(first, "the opening")

		const lists = `[{"type":"idea","limit":"5","owned_only":"true"},{"type":"memo","count":"exact"}]`
		b.expect(b.open(b.bob, op.Call{}, members{"lists": lists, "cursor": first.cursor}), "resuming", 0, 1)
	})
}

func TestInvalidLists(t *testing.T) {
	withBoard(t, func(b *board) {
		for lists, want := range map[string]string{
			`{"type":"idea"}`:                        "must be a JSON array",
			`[]`:                                     "must be a JSON array",
			`[{},1]`:                                 "position 1",
			`[{"colour":"red"}]`:                     "unknown field",
			`[{"filter":"data.n >"}]`:                "position 0",
			`[{"limit":"many"}]`:                     "limit",
			`[{"count":true}]`:                       "must be exact",
			`[{"cursor":"x"}]`:                       "use offset",
			"[" + strings.Repeat("{},", 100) + "{}]": "more than 100",
		} {
			_, err := b.bob.Run(b.t.Context(), &op.Call{Op: "event.stream", Input: fmt.Appendf(nil, `{"lists":%q}`, lists)})
			if !fault.Is(err, fault.ValidationFailed) || !strings.Contains(err.Error(), want) {
				b.t.Errorf("event.stream with the lists %s: got %v, want validation-failed with %q", lists, err, want)
			}
		}

		b.Refused(fault.ValidationFailed, b.bob, "event.stream", `{"lists":"[{}]","type":"object.*"}`)

		key := b.Call(b.bob, "key.create", `{"id":"bob","name":"events","scopes":["event.stream"]}`)
		token, _ := key["token"].(string)
		b.Refused(fault.InsufficientScope, b.As(token), "event.stream", `{"lists":"[{}]"}`)
	})
}
