package model_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/testkit"
)

// interrupt applies a model, and loses the reply of its nth command. It reports whether the apply had that many.
func (w *world) interrupt(text string, options model.Options, n int) bool {
	w.t.Helper()
	runner := watched{w.admin, func(*op.Call) error {
		n--
		if n == 0 {
			return errInterrupted
		}

		return nil
	}}

	err := w.diff(text, options).Apply(w.t.Context(), model.Run{Runner: runner})
	if err != nil && !errors.Is(err, errInterrupted) {
		w.t.Fatalf("apply: %v\n%s", err, text)
	}

	return err != nil
}

func TestRulesOfTheModelDoNotStopItsScopes(t *testing.T) {
	t.Parallel()

	const text = "app: a\nscopes: {shop: {public: anyone}}\n" +
		"rules: {read-only: {scopes: [shop], action: write}, fixed: {scopes: [shop], action: scope_modify}}"

	w := newWorld(t)
	w.apply(text, plain)
	w.expectChanges(text, prune)

	next := edited(t, text, "{public: anyone}", "{name: Shop, public: {read: users, share: users}}")
	w.as("ann").apply(next, plain)
	w.expectChanges(next, prune)

	w.do("rule.create", `{"name":"own","rule_type":"access","effect":"deny","conditions":{"action":"write"},`+
		`"targets":[{"target_type":"scope","target_id":%q}]}`, w.Scope("a/shop"))
	testkit.Contains(t, fmt.Sprint(w.tryApply(text, plain)), "a rule denies")
	w.expectChanges(next, prune, "drift rule own")
}

func TestRulesOfTheModelDoNotHideItsScopes(t *testing.T) {
	t.Parallel()

	const text = "app: a\nscopes: {staff: {public: users}, vault: {}}\n" +
		"rules: {closed: {scopes: [staff, vault], action: read, unless_member_of: staff}}"

	w := newWorld(t)
	w.apply(edited(t, text, ", unless_member_of: staff", ""), plain)
	w.apply(text, plain)

	ann := w.as("ann")
	ann.expectChanges(text, prune)

	next := edited(t, text, "vault: {}", "vault: {name: Vault}", "closed: {", "closed: {description: New, ",
		"rules: {", "rules: {more: {scopes: [staff], action: delete, unless_member_of: vault}, ")
	ann.apply(next, plain)
	ann.expectChanges(next, prune)
}

func TestNarrowerReadersComeFirst(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(crm, plain)

	next := edited(t, crm, "anyone", "{read: users, share: users}", "hide-phone: {redactions: {data.phone: {}}}", "")
	w.interrupt(next, prune, 1)
	if got := fmt.Sprint(w.do("scope.get", `{"id":%q}`, w.Scope("crm/catalog"))["public"]); got != "map[read:users]" {
		t.Errorf("the scope has the public access %s after the first command, want only read for users", got)
	}
}

func TestContractIsInForceBeforeItsRuleEnds(t *testing.T) {
	t.Parallel()

	const text = "app: a\ntypes:\n  note:\n    schema: {properties: {plan: {}, a: {}, b: {}}}\n" +
		"    rules: {fixed: {paths: [data.plan, data.a]}}"

	for _, edits := range [][]string{
		{"data.plan, ", "", "plan: {}", "plan: {const: free}, c: {}"},
		{"data.plan, ", "data.b, ", "plan: {}", "plan: {const: free}"},
	} {
		w := newWorld(t)
		w.apply(text, plain)

		w.admin = watched{w.Root, func(cause *op.Call) error {
			_, err := testkit.Try(t, w.Root, callOf(t, "object.create"), `{"type":"note","data":{"plan":"gold"}}`)
			if err == nil {
				t.Errorf("with the edits %q, a note can get any plan after the command %q", edits, cause.Op)
			}

			return nil
		}}
		w.apply(edited(t, text, edits...), plain)
	}
}

func TestRuleIsInForceBeforeItsFieldIsAdmitted(t *testing.T) {
	t.Parallel()

	const text = "app: a\ntypes:\n  note:\n    schema: {properties: {a: {}}, additionalProperties: false}\n" +
		"    rules: {fixed: {paths: [data.a]}}"

	w := newWorld(t)
	w.apply(text, plain)

	w.admin = watched{w.Root, func(cause *op.Call) error {
		if _, err := testkit.Try(t, w.Root, callOf(t, "object.create"), `{"type":"note","data":{"b":1}}`); err == nil {
			t.Errorf("a note can get the protected field after the command %q", cause.Op)
		}

		return nil
	}}
	w.apply(edited(t, text, "data.a", "data.b", "a: {}", "a: {}, b: {}"), plain)
}

func TestRestoredRoleNeverHasItsEarlierPermissions(t *testing.T) {
	t.Parallel()

	const text = "app: a\nroles: {desk: {permissions: [user.read]}}"

	w := newWorld(t)
	w.apply(text, plain)
	w.do("role.archive", `{"name":"desk"}`)

	next := edited(t, text, "user.read", "org.read")
	if !w.interrupt(next, plain, 1) {
		t.Fatal("the apply has made no command")
	}

	w.expectChanges(next, prune)
}

func TestStoredRenamesStayWithoutPrune(t *testing.T) {
	t.Parallel()

	withEntries := func(entries string) string { return "app: a\ntypes: {note: {renamed: {" + entries + "}}}" }
	for _, entries := range []string{"data.a: data.d", "data.c: data.a", "data.b: data.d, data.c: data.a"} {
		w := newWorld(t)
		w.apply(withEntries("data.a: data.b, data.b: data.c"), plain)

		text := withEntries(entries)
		w.expectChanges(text, plain, "update contract note", "remove contract note widens")
		w.apply(text, plain)
		w.expectChanges(text, plain, "remove contract note widens")
		w.apply(text, prune)
		w.expectChanges(text, prune)
	}
}

func TestReferenceMovesWithItsField(t *testing.T) {
	t.Parallel()

	const text = "app: a\ntypes: {firm: {}, user: {references: [{path: data.old, type: firm, on_delete: cascade}]}}"

	w := newWorld(t)
	w.apply(text, plain)

	next := edited(t, text, "data.old", "data.new", "{references", "{renamed: {data.old: data.new}, references")
	w.expectChanges(next, plain, "update contract user")

	next = edited(t, next, "cascade", "keep")
	w.apply(next, plain)
	w.expectChanges(next, plain)
}

func TestRetentionDoesNotChangeForFurtherTargets(t *testing.T) {
	t.Parallel()

	const text = "app: a\nrules: {expire: {types: [invoice], retention: {action: delete, after_days: 3650}}}"

	w := newWorld(t)
	w.apply(text, plain)

	next := edited(t, text, "invoice", "log", "3650", "1")
	testkit.Contains(t, fmt.Sprint(w.tryApply(next, plain)), "line 2", "--prune")
	w.expectChanges(text, prune)
	w.apply(next, prune)
}

func TestMisfitsOfRenamesAndDeniedObjects(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply("app: a\ntypes: {note: {}}", plain)
	w.Principal("eve").Object("note", `{"a":1,"b":2}`)

	err := w.tryApply("app: a\ntypes: {note: {renamed: {data.a: data.b}}}", plain)
	testkit.Contains(t, fmt.Sprint(err), "1 of 1 stored objects")

	const denied = "app: a\nscopes: {s: }\ntypes: {note: {schema: {}, rules: {r: {action: read, unless_member_of: s}}}}"
	w.as("ann").apply(denied, plain)
	ben := w.as("ben")
	w.do("principal.permit", `{"id":"ben","permission":"data.read"}`)
	err = ben.tryApply(edited(t, denied, "schema: {}", "schema: {required: [c]}"), plain)
	testkit.Contains(t, fmt.Sprint(err), "could not check", "--allow-misfits")
}

func TestPulledFileIsValidOrHasFindings(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.do("contract.set", `{"type":"vote","schema":{},"references":[{"path":"data.idea","type":"idea"}]}`)
	text, _ := w.pull("a")
	w.expectChanges(text, prune, "claim contract vote")

	w.do("contract.set", `{"type":"note","schema":{"properties":{"a":{"maxLenght":1}}}}`)
	w.do("unique.create", `{"type":"vote","name":"up.next","paths":["data.idea"],"per":"creator"}`)
	_, findings := w.pull("a")
	testkit.Contains(t, findings.Error(), "check refuses", "maxLength", "lacks the unique vote/up.next")
}

func TestValuesOfAnotherKindHaveALine(t *testing.T) {
	t.Parallel()

	const text = `app: <a>
scopes: {s: <{name: <S>, public: <{read: <users>}>, metadata: <{k: 1}>}>}
types:
  <t>:
    schema: <{}>
    label: <[<data.a>]>
    renamed: <{data.x: <data.y>}>
    references: <[<{path: <data.r>, type: <t>, existing: <true>}>]>
    unique: <{<u>: <{paths: <[data.a]>, per: <cluster>}>}>
    rules:
      <a>: <{redactions: <{data.a: <{strategy: <omit>}>}>}>
      b: {quota: <{max_count: <1>}>, scopes: <[<s>]>}
      c: {retention: <{action: <delete>, after_days: 1}>}
      d: {conditions: <{action: <create>, rate_limit: <{max_count: 1, window_seconds: <60>}>}>}
      e: {unless_member_of: <s>, paths: <[data.a]>, types: <[t]>}
roles: {<r>: <{permissions: <[]>}>}
mail_templates: {<verify>: <{subject: <S>, text: "{{token}}"}>}
cluster: <{max_schedules: <5>}>
`

	unmarked := strings.NewReplacer("<", "", ">", "")
	values := []string{"null", "0", `" E\u0301\u0007"`, "{x: {y: 1}}", "[{x: 1}]"}

	var starts []int
	for end, c := range text {
		if c == '<' {
			starts = append(starts, end)
		}

		if c != '>' {
			continue
		}

		start := starts[len(starts)-1]
		starts = starts[:len(starts)-1]
		for _, value := range values {
			file := unmarked.Replace(text[:start] + value + text[end:])
			_, err := tryLoad(t, file)
			problems, _ := errors.AsType[model.Problems](err)
			hasNoLine := func(p model.Problem) bool { return p.Line == 0 }
			if err != nil && (problems == nil || slices.ContainsFunc(problems, hasNoLine)) {
				t.Errorf("Load returned %v, want a model or problems with lines, for\n%s", err, file)
			}
		}
	}
}
