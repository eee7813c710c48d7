package catalog_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/retention"
)

// TestConsent runs the stories of testdata/consent.txt, whose head explains the syntax.
func TestConsent(t *testing.T) { runStories(t, "testdata/consent.txt") }

func TestAgents(t *testing.T) { runStories(t, "testdata/agents.txt") }

func TestFiles(t *testing.T) { runStories(t, "testdata/files.txt") }

func TestRetention(t *testing.T) { runStories(t, "testdata/retention.txt") }

func TestRetentionOfFiles(t *testing.T) { runStories(t, "testdata/retention_files.txt") }

func TestUploads(t *testing.T) { runStories(t, "testdata/uploads.txt") }

func TestRedaction(t *testing.T) { runStories(t, "testdata/redaction.txt") }

func TestHolds(t *testing.T) { runStories(t, "testdata/holds.txt") }

func TestTemplates(t *testing.T) { runStories(t, "testdata/templates.txt") }

func runStories(t *testing.T, file string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	seed, _ := scenarios(t)
	for _, story := range strings.Split(string(text), "\n== ")[1:] {
		title, body, _ := strings.Cut(story, "\n")
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			level := uint64(11)
			if strings.HasPrefix(title, "from level 10") {
				level = 10
			} else if strings.HasPrefix(title, "at level 12") {
				level = 12
			}

			p := play(t, testkit.At(t, level), seed, scenario{})
			for line := range strings.Lines(body) {
				if line = strings.TrimSpace(line); line == "verify" {
					p.comply()
				} else if line == "seal" {
					plain := p.Published()
					p.Seal()
					p.complyAt(strconv.FormatUint(plain, 10))
				} else if line == "lead" {
					p.retain()
					p.cascade()
					p.buildConstraints()
					p.buildReferences()
				} else if wait, err := time.ParseDuration(strings.TrimPrefix(line, "wait ")); err == nil {
					p.Clock.Advance(wait)
				} else if line != "" {
					p.expect(line)
				}
			}
			p.comply()
			p.complyEarlier(size.Of[uint64](1, 4))
		})
	}
}

// retain runs the retention rules that are due, and removes the remains of purged objects.
func (p *scenarioStore) retain() {
	p.t.Helper()
	var err error
	for rounds, worked := retention.NewRounds(p.Gateway), true; worked && err == nil; {
		worked, _, err = rounds.Next(p.t.Context())
	}
	if err := errors.Join(err, retention.Sweep(p.t.Context(), p.Gateway)); err != nil {
		p.t.Fatal(err)
	}
}

// comply fails for each violation that the compliance checks find.
func (p *scenarioStore) comply() {
	p.t.Helper()
	p.complyAt("")
}

// complyEarlier runs the checks at n revisions of the later half of the history. A run beside writes reads such a revision.
func (p *scenarioStore) complyEarlier(n uint64) {
	p.t.Helper()
	half := p.Published() / 2
	for i := range n {
		p.complyAt(strconv.FormatUint(half+half*(i+1)/(n+1), 10))
	}
}

func (p *scenarioStore) complyAt(revision string) {
	p.t.Helper()
	for _, r := range testkit.Checks(p.t, atRevision{p.Admin(), revision}) {
		if r.Found > 0 {
			p.t.Errorf("%s at %q: %q", r.Check, revision, r.Violations)
		}
	}
}

// atRevision reads at a revision, unless a call names one.
type atRevision struct {
	op.Runner
	revision string
}

func (r atRevision) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.At = cmp.Or(call.At, r.revision)
	return r.Runner.Run(ctx, call)
}

// expect runs one line of a story.
func (p *scenarioStore) expect(line string) {
	p.t.Helper()
	call, wanted, _ := strings.Cut(line, " -> ")
	call, body, hasBody := strings.Cut(call, " << ")
	x := parse(call)
	c := &op.Call{Op: x.op, Input: op.JSON(p.expand(x.input))}
	if hasBody {
		c.Body, c.BodySize = strings.NewReader(body), int64(len(body))
	}
	as, request, _ := strings.Cut(x.as, "#")
	c.RequestID = request
	as, org, _ := strings.Cut(as, "@")
	as, user, _ := strings.Cut(as, "/")
	c.Trace.OrgID = urn.ID(p.names[org])
	if org == string(op.Personal) {
		c.Trace.OrgID = op.Personal
	}
	runner := p.runner(as)
	if user != "" {
		runner = p.For(p.tokens[as], urn.ID(p.names[user]))
	}
	reply, err := runner.Run(context.Background(), c)
	if err != nil {
		code, detail, _ := strings.Cut(wanted, " ~")
		if string(codeOf(p.t, err)) != code || !strings.Contains(err.Error(), detail) {
			p.t.Fatalf("%s: %v", line, err)
		}
		return
	}
	if reply.Stream != nil {
		reply.Output = streamed(p.t, reply.Stream)
	}
	if x.name != "" {
		for pair := range strings.SplitSeq(x.name+"="+x.member, " ") {
			if name, path, _ := strings.Cut(pair, "="); path == "@" {
				p.names[name] = strconv.FormatUint(reply.Revision, 10)
			} else {
				p.names[name] = member(p.t, reply.Output, path)
			}
		}
	}
	for pair := range strings.FieldsSeq(wanted) {
		path, want, ok := strings.Cut(pair, "=")
		if name, named := strings.CutPrefix(want, "$"); named {
			want = p.names[name]
		}
		if got := valueAt(p.t, reply.Output, path); !ok || got != want {
			p.t.Fatalf("%s: %s is %q in %s", line, path, got, reply.Output)
		}
	}
}

// bodyOf returns the output of a reply of any kind.
func bodyOf(t *testing.T, reply *op.Reply) []byte {
	t.Helper()
	switch {
	case reply.Download != nil:
		return streamed(t, reply.Stream)
	case reply.Raw != nil:
		return reply.Raw.Body
	}
	return reply.Output
}

// streamed returns the bytes of a stream as an output.
func streamed(t *testing.T, stream io.ReadCloser) op.JSON {
	t.Helper()
	b, err := io.ReadAll(stream)
	if err := errors.Join(err, stream.Close()); err != nil {
		t.Fatal(err)
	}
	return fmt.Appendf(nil, `{"bytes":%q}`, b)
}

// valueAt returns a value as text, the length of a list, or "" if there is no value.
func valueAt(t *testing.T, raw op.JSON, path string) string {
	t.Helper()
	var at any
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	if d.Decode(&at) != nil {
		t.Fatalf("%q is not JSON", raw)
	}
	for name := range strings.SplitSeq(path, ".") {
		members, _ := at.(map[string]any)
		items, _ := at.([]any)
		if i, err := strconv.Atoi(name); err == nil && i < len(items) {
			at = items[i]
		} else if at = members[name]; at == nil {
			return ""
		}
	}
	if items, ok := at.([]any); ok {
		return strconv.Itoa(len(items))
	}
	return fmt.Sprint(at)
}
