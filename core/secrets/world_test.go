package secrets_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// secretsWorld is a store in which alice owns the secret $db with the value "one", and the scope $team, of which bob is a member.
type secretsWorld struct {
	*testkit.Solo
	t *testing.T
	// names contains the tokens of the callers, and the values that scripts have named.
	names map[string]string
}

func newSecretsWorld(t *testing.T) *secretsWorld {
	t.Helper()
	w, _ := newScriptedWorld(t)
	return w
}

// newScriptedWorld also returns direct access to the rows.
func newScriptedWorld(t *testing.T) (*secretsWorld, *testkit.Script) {
	t.Helper()
	solo, script := testkit.NewScripted(t)
	w := &secretsWorld{Solo: solo, t: t}
	w.names = map[string]string{"root": w.Root, "hour": testkit.Start.Add(time.Hour).Format(time.RFC3339), "year": testkit.Start.AddDate(1, 0, 0).Format(time.RFC3339)}
	for _, id := range []urn.ID{"alice", "bob", "eve"} {
		w.names[string(id)] = w.Token(id)
	}
	w.play(`
		alice scope.create {"name":"team"} team=id
		alice scope.add_member {"id":"$team","principal_id":"bob","role":"viewer"}
		alice secret.create {"name":"db","value":"one"} db=id`)
	return w, script
}

// play runs one call for each line: caller, operation, input, and then words. The word !code expects a
// fault, path:text a member of the reply, and name=path names one. "wait 1h" advances the clock, and
// "mark name" names the current revision. "accept bob" accepts the secrets and references offered to bob.
// The caller bob/ORG sends the header Weir-Org.
func (w *secretsWorld) play(script string) {
	w.t.Helper()
	for line := range strings.Lines(script) {
		caller, rest, _ := strings.Cut(strings.TrimSpace(os.Expand(line, func(name string) string { return w.names[name] })), " ")
		switch caller {
		case "":
		case "wait":
			d, err := time.ParseDuration(rest)
			if err != nil {
				w.t.Fatal(err)
			}
			w.Clock.Advance(d)
		case "accept":
			w.acceptAll(rest)
		case "mark":
			reply, err := w.Admin().Run(w.t.Context(), &op.Call{Op: "secret.held"})
			if err != nil {
				w.t.Fatal(err)
			}
			w.names[rest] = strconv.FormatUint(reply.Revision, 10)
		default:
			w.step(caller, rest)
		}
	}
}

func (w *secretsWorld) acceptAll(caller string) {
	w.t.Helper()
	w.step(caller, `offer.list {} offers=items.*.id`)
	for id := range strings.FieldsFuncSeq(w.names["offers"], func(r rune) bool { return r == ',' }) {
		if strings.HasPrefix(id, "s") { // secrets and references
			w.step(caller, `offer.accept {"id":"`+id+`"}`)
		}
	}
}

func (w *secretsWorld) step(caller, line string) {
	w.t.Helper()
	name, rest, _ := strings.Cut(line, " ")
	end := strings.LastIndexByte(rest, '}') + 1
	name, at, _ := strings.Cut(name, "@")
	caller, org, _ := strings.Cut(caller, "/")
	reply, err := w.As(w.names[caller]).Run(w.t.Context(), &op.Call{Op: name, Input: op.JSON(rest[:end]), At: at, Trace: op.Trace{OrgID: urn.ID(org)}})
	var code string
	var raw []byte
	if f, refused := fault.Of(err); refused {
		code = string(f.Code)
		raw, err = json.Marshal(map[string]any{"detail": f.Detail, "denied_by": testkit.Member(err, "denied_by")})
	} else if err == nil {
		raw = reply.Output
	}
	var out any
	if err != nil || json.Unmarshal(raw, &out) != nil {
		w.t.Fatalf("%s %.200s: %s, %v", caller, line, raw, err)
	}
	want := ""
	for word := range strings.FieldsSeq(rest[end:]) {
		if path, text, ok := strings.Cut(word, ":"); ok && secretsMember(out, path) != text {
			w.t.Fatalf("%s %.200s: %s is %q in %s", caller, line, path, secretsMember(out, path), raw)
		} else if name, path, ok := strings.Cut(word, "="); ok {
			w.names[name] = secretsMember(out, path)
		} else if word[0] == '!' {
			want = word[1:]
		}
	}
	if code != want {
		w.t.Fatalf("%s %.200s: %q %s", caller, line, code, raw)
	}
}

// secretsMember returns the text at a path such as items.0.id. In a list, * joins the members of all items.
func secretsMember(v any, path string) string {
	if path == "" {
		if v == nil {
			return ""
		}
		return fmt.Sprint(v)
	}
	first, rest, _ := strings.Cut(path, ".")
	if object, ok := v.(map[string]any); ok {
		return secretsMember(object[first], rest)
	}
	list, _ := v.([]any)
	var texts []string
	for i, item := range list {
		if first == "*" || first == strconv.Itoa(i) {
			texts = append(texts, secretsMember(item, rest))
		}
	}
	return strings.Join(texts, ",")
}

// playEach plays each script in a new world, and then checks its stored data.
func playEach(t *testing.T, scripts map[string]string) {
	t.Helper()
	for name, script := range scripts {
		t.Run(name, func(t *testing.T) {
			w := newSecretsWorld(t)
			w.play(script)
			w.check()
		})
	}
}

func (w *secretsWorld) check() {
	w.t.Helper()
	w.Verify()
	w.play(`root compliance.run {"checks":"secret_ref_validity,registry_completeness,row_integrity,trace_coverage"} items.*.outcome:passed,passed,passed,passed`)
}
