package catalog_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
	worker "github.com/weir-store/weir/worker/unique"
)

// plantedText is in the hidden values of the first of two stores.
const plantedText = "planted"

var (
	alternatives = regexp.MustCompile(`<<(.*?)\|(.*?)>>`)
	// digests matches salted hashes and signatures, in hex and in base64, and the random IDs of HTTP requests.
	digests = regexp.MustCompile(`[0-9a-f]{64}|[0-9a-f-]{36}|[A-Za-z0-9+/]{43,}=`)
	// storedBytes matches the size of all content of an organization, and its parts in org.objects. It includes hidden values, because the host bills them.
	storedBytes = regexp.MustCompile(`"metric":"stored_bytes","limit":null,"used":\d+|"size":\d+,"created_at":"[^"]+","updated_at"`)
)

// answer is the reply or the fault of a call.
type answer struct {
	op, input, text string
	refused         bool
}

// twin is one of two stores whose histories differ only in hidden values.
type twin struct {
	*scenarioStore
	// second selects the second one of each alternative.
	second  bool
	answers []answer
	// readerFor, unless nil, returns the caller that replaces the reader for an operation.
	readerFor func(operation string) string
	// answered, unless nil, is called after each answer.
	answered func(operation string)
}

// twins plays the sections of testdata/hidden.txt in two stores.
func twins(t *testing.T, sections ...string) (both [2]*twin) {
	t.Helper()
	seed, _ := scenarios(t)
	for i := range both {
		both[i] = &twin{scenarioStore: play(t, testkit.Bare(t, memdb.New()), seed, scenario{}), second: i == 1}
		for _, name := range append([]string{"world", "branch"}, sections...) {
			for _, x := range both[i].section(name) {
				both[i].must(x)
			}
			if name == "branch" {
				both[i].names["unbound"] = strconv.FormatUint(both[i].Published(), 10)
			}
		}
		if _, err := worker.Step(t.Context(), both[i].Gateway, &unique.Turns{}); err != nil {
			t.Fatal(err)
		}
	}
	return both
}

func (w *twin) choose(text string) string {
	if w.second {
		return alternatives.ReplaceAllString(text, "$2")
	}
	return alternatives.ReplaceAllString(text, "$1")
}

func (w *twin) section(name string) (steps []step) {
	text, err := os.ReadFile("testdata/hidden.txt")
	_, body, found := strings.Cut(string(text), "\n== "+name+"\n")
	if !found {
		w.t.Fatalf("there is no section %s: %v", name, err)
	}
	body, _, _ = strings.Cut(body, "\n== ")
	for line := range strings.Lines(w.choose(body)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			steps = append(steps, parse(line))
		}
	}
	return steps
}

func (w *twin) record(name, input, text string, refused bool) {
	w.answers = append(w.answers, answer{name, input, text, refused})
	if w.answered != nil {
		w.answered(name)
	}
}

// ask makes a call and records its answer. It follows the cursor of a list.
func (w *twin) ask(x step, c op.Call) {
	w.Clock.Advance(time.Second) // frequent denials would not reach the state machine
	c.Op, c.Input = x.op, op.JSON(w.expand(x.input))
	if caller, branch, ok := strings.Cut(x.as, "+"); ok {
		x.as, c.Trace.EnvironmentID = caller, urn.ID(w.names[branch])
	}
	if x.as == "reader" {
		c.Impersonation = urn.ID(w.names["impersonation"])
	}
	if x.as == "reader" && w.readerFor != nil {
		x.as = w.readerFor(x.op)
	}
	reply, err := w.runner(x.as).Run(w.t.Context(), withBody(&c))
	if err != nil {
		f, ok := fault.Of(err)
		if !ok || f.Code == fault.Internal {
			w.t.Fatalf("%s %s: %v", x.op, c.Input, err)
		}
		w.record(x.op, string(c.Input), encoded(w.t, f), true)
		return
	}
	if x.name != "" {
		w.names[x.name] = member(w.t, reply.Output, x.member)
	}
	text := string(bodyOf(w.t, reply))
	if reply.Feed != nil {
		text = w.drain(reply.Feed, "")
	}
	if x.op == "audit.tile" { // hashes
		text = strconv.Itoa(len(text))
	}
	w.record(x.op, string(c.Input), text, false)
	var page op.Page[op.Nothing]
	if json.Unmarshal(reply.Output, &page) == nil && page.HasMore && strings.Contains(x.input, `"limit":1}`) {
		x.input = fmt.Sprintf(`%s,"cursor":%q}`, strings.TrimSuffix(x.input, "}"), page.NextCursor)
		w.ask(x, op.Call{})
	}
}

// drain returns the messages of a feed up to its end, or up to the one that has a text.
func (w *twin) drain(feed op.FeedReader, last string) (text string) {
	defer feed.Close() //nolint:errcheck // it only ends the feed
	for {
		messages, err := feed.Next(w.t.Context())
		for _, m := range messages {
			text += string(m.Data)
			if last != "" && strings.Contains(text, last) {
				return text
			}
		}
		if err != nil {
			return text
		}
	}
}

func encoded(t *testing.T, v any) string {
	t.Helper()
	raw, err := op.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func (w *twin) try(section string) {
	for _, x := range w.section(section) {
		w.ask(x, op.Call{})
	}
}

// examples returns the example of an operation with the IDs of the world and an object, with and without its optional members.
func (w *twin) examples(o *op.Operation, object string) (inputs []string) {
	ids := maps.Clone(w.names)
	ids["obj"], ids["usr"] = object, w.names["ed"]
	for _, in := range (&isolation{scenarioStore: w.scenarioStore, own: ids}).bases(o) {
		inputs = append(inputs, strings.ReplaceAll(encoded(w.t, in), `"note"`, `"customer"`))
	}
	return slices.Compact(inputs)
}

// query runs the queries of the script and of the catalog, the latter also about the time before the rule was bound.
func (w *twin) query() {
	w.try("queries")
	for _, o := range catalog.Operations() {
		if o.Kind != op.KindQuery || o.Internal {
			continue
		}
		var inputs []string
		for _, object := range []string{"obj", "file", "draft", "deleted"} {
			inputs = append(inputs, w.examples(o, w.names[object])...)
		}
		slices.Sort(inputs)
		for _, in := range slices.Compact(inputs) {
			w.ask(step{as: "reader", op: o.Name, input: in}, op.Call{})
			if strings.Contains(in+w.answers[len(w.answers)-1].text, `"obj_`) {
				w.ask(step{as: "reader", op: o.Name, input: in}, op.Call{At: w.names["unbound"]})
			}
		}
	}
}

// command runs each command of the catalog whose example names an object, on a new object.
func (w *twin) command() {
	for _, o := range catalog.Operations() {
		if o.Kind != op.KindCommand || o.Internal || o.By == op.ByPermission || !strings.Contains(encoded(w.t, o.Example), `"obj_`) {
			continue
		}
		w.must(parse(w.choose(`una object.create {"type":"customer","data":{"ssn":"<<planted|x>>"}} new=id`)))
		w.ask(parse(`una scope.project {"id":"$scp","object_id":"$new","level":"admin"}`), op.Call{})
		for _, in := range w.examples(o, w.names["new"]) {
			w.ask(step{as: "reader", op: o.Name, input: in}, op.Call{})
		}
		w.ask(parse(`reader object.versions {"id":"$new"}`), op.Call{})
	}
}

// mcp repeats the queries of the script by the Model Context Protocol, calls the tools with code of their own, and reads all resources.
func (w *twin) mcp() {
	server, err := transport.NewServer(transport.Config{Sets: core.Sets(), Runner: w.Gateway, Inspector: gateway.NewInspector(w.Gateway), Logger: w.Config.Logger, Timeout: time.Hour})
	if err != nil {
		w.t.Fatal(err)
	}
	send := func(method, params string) []byte {
		r := httptest.NewRequestWithContext(w.t.Context(), http.MethodPost, "/mcp", strings.NewReader(fmt.Sprintf(`{"jsonrpc":"2.0","id":1,"method":%q,"params":%s}`, method, w.expand(params))))
		r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + w.names["reader"]}}
		reply := httptest.NewRecorder()
		server.Handler.ServeHTTP(reply, r)
		w.record("mcp", params, reply.Body.String(), reply.Code != http.StatusOK || strings.Contains(reply.Body.String(), `"isError":true`))
		return reply.Body.Bytes()
	}
	for _, x := range w.section("queries") {
		send("tools/call", fmt.Sprintf(`{"name":"read_operation","arguments":{"operation":%q,"input":%s}}`, x.op, x.input))
	}
	for _, call := range []string{
		`"get_object","arguments":{"id":"$obj"}`, `"get_object","arguments":{"id":"$obj","pointer":"/ssn","offset":1}`,
		`"get_object","arguments":{"id":"$obj","pointer":"/salary"}`, `"list_objects","arguments":{"search":"lee"}`,
		`"list_audit","arguments":{"target_id":"$obj"}`, `"update_object","arguments":{"id":"$obj","patch":{"n":8}}`,
		`"list_types","arguments":{}`, `"read_file","arguments":{"id":"$obj"}`, `"list_objects","arguments":{"search":"lee","fields":"data.ssn","count":"exact"}`,
		`"undo","arguments":{"since":"2026-01-01T00:00:00Z","dry_run":true}`,
	} {
		send("tools/call", `{"name":`+call+`}`)
	}
	var listed struct {
		Result struct{ Resources []struct{ URI string } }
	}
	if err := json.Unmarshal(send("resources/list", `{}`), &listed); err != nil || len(listed.Result.Resources) == 0 {
		w.t.Fatalf("there are no resources: %v", err)
	}
	for _, r := range listed.Result.Resources {
		send("resources/read", fmt.Sprintf(`{"uri":%q}`, r.URI))
	}
}

// differing returns the operations that answer differently in two stores, each with its first difference.
func differing(t *testing.T, both [2]*twin) map[string]string {
	t.Helper()
	found := map[string]string{}
	for i, a := range both[0].answers {
		b := both[1].answers[min(i, len(both[1].answers)-1)]
		if a.text != b.text {
			a.text, b.text = digests.ReplaceAllString(a.text, "#"), digests.ReplaceAllString(b.text, "#")
			a.text, b.text = storedBytes.ReplaceAllString(a.text, "#"), storedBytes.ReplaceAllString(b.text, "#")
		}
		same := 0
		for same < min(len(a.text), len(b.text)) && a.text[same] == b.text[same] {
			same++
		}
		if a.text == b.text && (strings.Contains(a.input, plantedText) || !strings.Contains(a.text, plantedText)) {
			continue
		}
		from := max(0, same-150)
		found[a.op] = cmp.Or(found[a.op], fmt.Sprintf("%s, from byte %d:\n\t%.400s\n\t%.400s", a.input, from, a.text[from:], b.text[from:]))
	}
	return found
}

func wantEqual(t *testing.T, both [2]*twin) {
	t.Helper()
	found := differing(t, both)
	for _, name := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("%s depends on a hidden value: %s", name, found[name])
	}
}

// TestHiddenValues requires that a reader gets the same answers from two stores that differ only in hidden values.
func TestHiddenValues(t *testing.T) {
	t.Parallel()
	readers := []struct{ reader, bound string }{
		{"editor", "scope"},
		{"scope admin", "scope"},
		{"organization owner", "organization"},
		{"agent", "type"},
		{"impersonator", "scope"},
		{"auditor", "type"},
		{"cluster admin", "organization"},
		{"owner", "principal"},
	}
	for _, c := range size.Sample(3, readers) {
		t.Run(c.reader, func(t *testing.T) {
			t.Parallel()
			both := twins(t, c.bound, c.reader)
			for _, w := range both {
				w.query()
				if c.reader == "agent" {
					w.mcp()
				}
				w.try("commands")
				w.command()
				if c.reader != "cluster admin" { // it manages the rule
					w.try("escapes")
				}
				w.try("queries")
			}
			wantEqual(t, both)
			if !slices.ContainsFunc(both[0].answers, func(a answer) bool { return strings.Contains(a.text, `"card":"********1111"`) }) {
				t.Error("the reader has never read the object")
			}
		})
	}
}

// TestHiddenValuesInScenarios runs the scenario of each operation with a hidden value in each object. It also finds the queries that return
// content, and requires that TestHiddenValues gets content from them.
func TestHiddenValuesInScenarios(t *testing.T) {
	size.Long(t)
	t.Parallel()
	control := twins(t, "type", "owner")
	for _, w := range control {
		w.must(parse(`root rule.archive {"id":"$rul"}`))
		w.query()
	}
	exercised := differing(t, control)
	hide := []step{
		parse(`root rule.create {"name":"hide","rule_type":"redaction","effect":"deny","conditions":{"redactions":{"hidden":{},"metadata.hidden":{}}}} hide=id`),
		parse(`root rule.bind {"id":"$hide","target_type":"object_type","target_id":"note"}`),
		parse(`root rule.bind {"id":"$hide","target_type":"principal","target_id":"alice"}`),
		parse(`root rule.bind {"id":"$hide","target_type":"principal","target_id":"$una"}`),
	}
	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		if o.Internal || o.Kind == op.KindCommand && !aboutObjects.MatchString(fmt.Sprint(sc.before, sc.call)) {
			return
		}
		t.Parallel()
		var open, hidden [2]*twin
		for i := range hidden {
			w := &twin{second: i == 1}
			w.scenarioStore = play(t, testkit.Bare(t, memdb.New()), w.plant(seed), scenario{before: w.plant(sc.before)})
			sc.call.name = ""
			open[i] = new(*w)
			if o.Kind == op.KindQuery {
				open[i].ask(sc.call, op.Call{})
			}
			for _, x := range hide {
				w.must(x)
			}
			w.ask(sc.call, op.Call{})
			hidden[i] = w
		}
		wantEqual(t, hidden)
		if len(differing(t, open)) > 0 && exercised[o.Name] == "" {
			t.Error("the query returns content, but not in TestHiddenValues; add a call to the queries of testdata/hidden.txt")
		}
	})
}

var (
	aboutObjects = regexp.MustCompile(`\$note| object\.`)
	newContent   = regexp.MustCompile(`"(data|metadata)":\{`)
)

// plant adds a member to the content of objects and to the metadata of files.
func (w *twin) plant(steps []step) []step {
	steps = slices.Clone(steps)
	for i := range steps {
		if x := &steps[i]; strings.HasPrefix(x.op, "object.") || strings.HasPrefix(x.op, "file.") {
			x.input = strings.ReplaceAll(newContent.ReplaceAllString(x.input, w.choose(`$0"hidden":"<<planted|x>>",`)), ",}", "}")
		}
	}
	return steps
}
