package model_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/model"
)

const books = `app: books
scopes:
  news: {public: users}
types:
  expense:
    grants:
      approver: {to: data.approver, level: write}
      colleagues: {to_scope: organization, level: read, when: "data.status != 'draft'"}
    rules:
      paid-is-final: {action: [update, delete], when: "old.data.status = 'paid'"}
  comment:
    references:
      - {path: data.expense, type: expense, on_delete: cascade, inherit: true}
  post:
    grants:
      published: {to_scope: news, when: "data.status = 'published'"}
`

const publishedGrant = `    grants:
      published: {to_scope: news, when: "data.status = 'published'"}
`

func (w *world) expectNote(text, want string) {
	w.t.Helper()
	for _, c := range w.diff(text, prune).Changes {
		if strings.Contains(c.Note, want) {
			return
		}
	}

	w.t.Errorf("no change has a note with %q", want)
}

func TestGrantsAreAppliedAndPulled(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	ann := w.Principal("ann")
	post := call(t, w.Principal("bob"), "object.create", `{"type":"post","data":{"status":"published"}}`)
	w.expectChanges(books, plain, "create scope news widens", "create contract comment widens",
		"create contract expense widens", "create contract post widens", "create rule expense/paid-is-final")
	w.apply(books, plain)
	w.expectChanges(books, prune)
	call(t, ann, "object.get", `{"id":%q}`, post["id"])

	pulled, findings := w.pull("")
	if findings != nil || !strings.Contains(pulled, "to_scope: news") || strings.Contains(pulled, "build") {
		t.Errorf("pull has the findings %v and prints\n%s", findings, pulled)
	}

	w.expectChanges(pulled, prune)

	w.do("contract.set", `{"type":"post","schema":{},"grants":{
		"published":{"to_scope":"books/news","when":"data.status = 'published'"}}}`)
	w.expectChanges(books, prune)

	w.do("scope.create", `{"name":"other","model_key":"other/news"}`)
	w.do("contract.set", `{"type":"post","schema":{},"grants":{"published":{"to_scope":"other/news"}}}`)
	w.expectChanges(books, prune, "update contract post widens")
	if pulled, findings = w.pull("books"); !strings.Contains(findings.Error(), "lacks the grant published") {
		t.Errorf("pull has the findings %v for a grant to another application, and prints\n%s", findings, pulled)
	}
}

func TestChangesOfGrants(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(books, plain)

	changed := edited(t, books, "level: write", "level: read")
	w.expectChanges(changed, plain, "update contract expense widens")
	w.expectNote(changed, "the grant approver changes, which leaves a gap")

	renamed := edited(t, books, "  post:\n", "  post:\n    renamed: {data.status: data.state}\n")
	w.expectChanges(renamed, plain, "update contract post widens")
	w.expectChanges(edited(t, renamed, "data.status: ", "data.phase: "), plain, "update contract post")

	fewer := edited(t, books, ", inherit: true", "", publishedGrant, "    schema: {}\n")
	w.expectNote(fewer, "the removal of the grant published")
	w.as("ann").apply(fewer, plain)
	w.expectChanges(fewer, plain, "remove contract post")
	w.as("bob").apply(fewer, prune)
	w.expectChanges(books, plain, "update contract comment widens", "update contract post widens")
}

func TestGrantsNeedPermissionsBeforeAnyChange(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	ann := w.as("ann")
	ann.admin = watched{ann.admin, func(c *op.Call) error { return fmt.Errorf("the apply has called %s", c.Op) }}

	for _, permission := range []string{"data.read", "data.write"} {
		problems, _ := errors.AsType[model.Problems](ann.tryApply(books, plain))
		if !strings.Contains(problems.Error(), "line 7: contract expense: the grant approver opens private objects, "+
			"which requires the permission "+permission) {
			t.Errorf("an apply without %s has the problems %v", permission, problems)
		}

		w.do("principal.permit", `{"id":"ann","permission":%q}`, permission)
	}

	if problems := ann.diff(books, plain).Errors; problems != nil {
		t.Errorf("a diff with both permissions has the problems %v", problems)
	}
}

func TestInheritMoves(t *testing.T) {
	t.Parallel()

	// Each state conflicts with each other one.
	state := func(a, b string) string {
		return fmt.Sprintf("app: x\ntypes:\n  a: {references: [%s]}\n  b: {references: [%s]}\n  c: {}\n", a, b)
	}
	states := []string{
		state("{path: data.b, type: b, inherit: true}", "{path: data.c, type: c}"),
		state("{path: data.b, type: b}", "{path: data.c, type: c, inherit: true}"),
		state("", "{path: data.a, type: a, inherit: true}"),
	}

	w := newWorld(t)
	for _, next := range []int{0, 1, 0, 2, 1, 2, 0} {
		w.apply(states[next], prune)
		w.expectChanges(states[next], prune)
	}

	for _, text := range []string{states[2], state("{path: data.c, type: c, inherit: true}", "")} {
		if problems := w.diff(text, plain).Errors; !strings.Contains(problems.Error(), "pass --prune") {
			t.Errorf("a diff that keeps the old inherit has the problems %v", problems)
		}
	}
}

func TestScopeWithGrantedObjectsIsPublishedOnlyByANewGrant(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(edited(t, books, "{public: users}", "{}"), plain)
	post := call(t, w.Principal("bob"), "object.create", `{"type":"post","data":{"status":"published"}}`)

	if findings := w.diff(books, plain).Findings; !strings.Contains(findings.Error(), "cannot get more readers") {
		t.Errorf("the diff has the findings %v, want one about the grant", findings)
	}

	if err := w.tryApply(books, plain); err == nil {
		t.Error("an apply has published the objects of an unchanged grant")
	}

	renamed := edited(t, books, "published: {", "public: {")
	w.apply(renamed, prune)
	w.expectChanges(renamed, prune)
	call(t, w.Principal("ann"), "object.get", `{"id":%q}`, post["id"])
}

func TestMistakesInGrants(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		from, to string
		line     int
		want     string
	}{
		{"to: data.approver", "to: approver", 7, "write data.approver"},
		{"to: data.approver, ", "", 7, "either to or to_scope"},
		{"to_scope: organization", "to_scope: organisation", 8, "write organization"},
		{`"data.status != 'draft'"}`, `""}`, 8, "is empty"},
		{`"data.status != 'draft'"}`, `null}`, 8, "is empty"},
		{"to_scope: organization", "to: organization", 8, "write to_scope: organization"},
		{"to_scope: news", "to_scope: books/news", 16, `no scope "books/news"`},
		{"to_scope: news", "scope: news", 16, "to_scope"},
		{"news: {", "organization: {", 8, "a scope has that name too"},
		{"level: write", "level: edit", 7, "one of read, write"},
		{"level: write", "levels: write", 7, "write level"},
		{"data.status != 'draft'", "me = data.approver", 8, "me"},
		{"inherit:", "inherits:", 13, "write inherit"},
		{"type: expense,", "type: comment,", 12, "chain"},
		{"    grants:", "    grant:", 6, "write grants"},
		{"      published: {", "      - {", 15, "NAME: VALUE"},
	} {
		t.Run(c.to, func(t *testing.T) {
			t.Parallel()

			_, err := tryLoad(t, edited(t, books, c.from, c.to))
			problems, _ := errors.AsType[model.Problems](err)
			if len(problems) == 0 || problems[0].Line != c.line || !strings.Contains(problems[0].String(), c.want) {
				t.Errorf("Load returned %v, want line %d with %q", err, c.line, c.want)
			}
		})
	}
}

func TestPrunedGrantEndsBeforeItsRule(t *testing.T) {
	t.Parallel()

	const guarded = `app: x
scopes:
  news: {public: users}
types:
  post:
    schema: {properties: {salary: {type: number}, bonus: {type: number}}}
    grants: {all: {to_scope: news}}
    rules: {hide: {redactions: {data.salary: {}}}}
`
	withoutGuards, _, _ := strings.Cut(guarded, "    grants")
	withoutType, _, _ := strings.Cut(guarded, "types")
	const otherRule = "    rules: {hide: {redactions: {data.bonus: {}}}}\n"
	wider := strings.Replace(withoutGuards, "{salary:", "{title: {type: string}, salary:", 1)

	for _, next := range []string{
		withoutGuards, withoutType, withoutGuards + otherRule, wider + otherRule,
		wider + "    grants: {all: {to_scope: news, when: data.salary < 10}}\n" + otherRule,
	} {
		w := newWorld(t)
		w.apply(guarded, plain)
		post := call(t, w.Principal("bob"), "object.create", `{"type":"post","data":{"salary":4711}}`)
		get := objects.GetInput{ID: urn.ID(fmt.Sprint(post["id"]))}

		ann := w.Principal("ann")
		call(t, ann, "object.get", `{"id":%q}`, get.ID)
		w.admin = watched{w.admin, func(c *op.Call) error {
			if o, err := objects.Get.Call(t.Context(), ann, get); err == nil && strings.Contains(string(o.Data), "4711") {
				return fmt.Errorf("a stranger reads the salary after %s", c.Op)
			}

			return nil
		}}

		w.apply(next, prune)
		w.expectChanges(next, prune)
	}
}

func TestGrantOutlastsTheShiftOfAnotherTypesRule(t *testing.T) {
	t.Parallel()

	const before = `app: x
scopes:
  news: {public: users}
types:
  post:
    schema: {}
    grants: {all: {to_scope: news}}
  memo:
    schema: {properties: {a: {}, b: {}}}
    rules: {hide: {redactions: {data.a: {}}}}
`
	w := newWorld(t)
	w.apply(before, plain)
	post := call(t, w.Principal("bob"), "object.create", `{"type":"post","data":{}}`)
	get := objects.GetInput{ID: urn.ID(fmt.Sprint(post["id"]))}

	ann := w.Principal("ann")
	w.admin = watched{w.admin, func(c *op.Call) error {
		if _, err := objects.Get.Call(t.Context(), ann, get); err != nil {
			return fmt.Errorf("the post is unreadable after %s: %w", c.Op, err)
		}

		return nil
	}}

	w.apply(edited(t, edited(t, before, "{all:", "{public:"), "data.a", "data.b"), prune)
}

func TestGrantsThatOpenMoreThanTheyAppearTo(t *testing.T) {
	t.Parallel()

	const before = `app: x
types:
  task:
    schema: {properties: {by: {type: string}, pin: {}, status: {}}}
`
	w := newWorld(t)
	w.apply(before, plain)

	bob := w.Principal("bob")
	team := call(t, bob, "scope.create", `{"name":"team"}`)["id"]
	call(t, bob, "object.create", `{"type":"task","data":{"pin":1},"scope_id":%q}`, team)
	call(t, bob, "rule.create", `{"name":"pins","rule_type":"redaction","effect":"deny","scope_id":%[1]q,`+
		`"conditions":{"redactions":{"data.pin":{}}},"targets":[{"target_type":"scope","target_id":%[1]q}]}`, team)

	after := before + `    grants: {by: {to: data.by, when: "data.status != 'draft'"}}` + "\n"
	w.expectNote(after, "lack the fields of its condition")

	if findings := w.applied(after, plain).Findings; !strings.Contains(findings.Error(), `"pins"`) {
		t.Errorf("the apply has the findings %v, want one about the rule pins", findings)
	}

	after += "    rules: {viewers: {role: viewer, redactions: {data.status: {}}}}\n"
	if findings := w.applied(after, plain).Findings; !strings.Contains(findings.Error(), "only through some scopes") {
		t.Errorf("the apply of a later rule has the findings %v, want one about the grant", findings)
	}
}

func TestPrunedInheritEndsBeforeTheRuleOfItsTargetShifts(t *testing.T) {
	t.Parallel()

	const (
		rule      = "    rules: {closed: {action: [read], principal_kind: user}}\n"
		reference = "    references: [{path: data.post, type: post, inherit: true}]\n"
		before    = `app: x
scopes:
  news: {public: users}
types:
  post:
    schema: {}
    grants: {all: {to_scope: news}}
` + rule + "  comment:\n    schema: {}\n" + reference
	)

	w := newWorld(t)
	w.apply(edited(t, before, rule, ""), plain)
	bob := w.Principal("bob")
	post := call(t, bob, "object.create", `{"type":"post","data":{}}`)
	comment := call(t, bob, "object.create", `{"type":"comment","data":{"post":%q}}`, post["id"])
	w.apply(before, plain)

	ann := w.Principal("ann")
	w.admin = watched{w.admin, func(c *op.Call) error {
		if _, err := objects.Get.Call(t.Context(), ann, objects.GetInput{ID: urn.ID(fmt.Sprint(comment["id"]))}); err == nil {
			return fmt.Errorf("a stranger reads the comment after %s", c.Op)
		}

		return nil
	}}

	w.apply(edited(t, edited(t, before, "kind: user", "kind: service"), reference, ""), prune)
}

func TestInheritWaitsUntilItsTargetHasLostReaders(t *testing.T) {
	t.Parallel()

	const (
		scopes    = "scopes:\n  news: {public: users}\n"
		grant     = "    grants: {all: {to_scope: news}}\n"
		reference = "    references: [{path: data.post, type: post, inherit: true}]\n"
		before    = "app: x\n" + scopes + "types:\n  post:\n    schema: {}\n" + grant + "  comment:\n    schema: {}\n"
	)

	for _, next := range []string{
		edited(t, before, grant, ""),
		edited(t, before, grant, "", scopes, ""),
		edited(t, before, "to_scope: news", "to_scope: news, when: data.open = true"),
	} {
		w := newWorld(t)
		w.apply(before, plain)
		call(t, w.Principal("bob"), "object.create", `{"type":"post","data":{}}`)

		admin := w.admin
		w.admin = watched{admin, func(c *op.Call) error {
			post := fmt.Sprint(call(t, admin, "contract.get", `{"type":"post"}`)["grants"])
			comment := fmt.Sprint(call(t, admin, "contract.get", `{"type":"comment"}`)["references"])
			if strings.Contains(comment, "inherit:true") && strings.Contains(post, "all:") && !strings.Contains(post, "open") {
				return fmt.Errorf("the old grant and the new inherit are both in force after %s", c.Op)
			}

			return nil
		}}

		w.apply(next+reference, prune)
		w.expectChanges(next+reference, prune)
	}
}
