package catalog_test

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/authenticator"
	"github.com/weir-store/weir/tests/testkit"
)

// witness is a witness that signs any checkpoint.
var witness = testkit.NewWitness("witness.example/w1")

// step is a call of a scenario.
type step struct{ as, op, input, name, member string }

// scenario contains the calls after which an operation succeeds.
type scenario struct {
	before     []step
	call       step
	undo, show *step
}

// recordScenarios returns the script for the operations that each kind of record has. A file can replace its scenarios.
func recordScenarios(t *testing.T, k *record.Info) string {
	t.Helper()
	line := func(verb, name string) string {
		in := map[string]any{"id": "$record", "name": name}
		if verb == "create" {
			in["scope_id"] = "$team"
		}
		return "alice " + k.Set.Noun + "." + verb + " " + testkit.RecordInput(t, k, verb, in)
	}
	create, list := line("create", "first")+" record=id\n", "alice "+k.Set.Noun+".list {}\n"
	section := func(verb string) string { return "\n== " + k.Set.Noun + "." + verb + "\n" + create }
	return section("create") + "undo " + line("archive", "") + "\nshow " + list +
		section("get") + line("get", "") +
		section("list") + list +
		section("update") + line("update", "first") + "\n" + line("update", "second") + "\nundo " + line("update", "first") + "\nshow " + line("get", "") +
		section("archive") + line("archive", "")
}

// scenarios parses the scripts; there is one file per noun.
func scenarios(t *testing.T) (seed []step, all map[string]scenario) {
	t.Helper()
	files, err := filepath.Glob("testdata/scenarios/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	var script strings.Builder
	for _, k := range record.Kinds() {
		if k.Ended == "" { // other kinds have a file
			script.WriteString(recordScenarios(t, k))
		}
	}
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		script.WriteString("\n")
		script.Write(text)
	}
	all = map[string]scenario{}
	for _, section := range strings.Split(script.String(), "\n== ")[1:] {
		name, body, _ := strings.Cut(section, "\n")
		var s scenario
		for line := range strings.Lines(body) {
			if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
				continue
			}
			kind, rest, _ := strings.Cut(line, " ")
			x := parse(rest)
			switch kind {
			case "undo":
				s.undo = &x
			case "show":
				s.show = &x
			default:
				s.before = append(s.before, parse(line))
			}
		}
		if name == "seed" {
			seed = s.before
			continue
		}
		last := len(s.before) - 1
		s.before, s.call = s.before[:last], s.before[last]
		if s.call.op != name {
			t.Fatalf("the scenario of %s ends with %s", name, s.call.op)
		}
		all[name] = s
	}
	return seed, all
}

func parse(line string) (s step) {
	s.as, line, _ = strings.Cut(line, " ")
	s.op, line, _ = strings.Cut(line, " ")
	end := strings.LastIndexByte(line, '}') + 1
	s.input = line[:end]
	s.name, s.member, _ = strings.Cut(strings.TrimSpace(line[end:]), "=")
	return s
}

// scenarioStore runs the steps of scenarios.
type scenarioStore struct {
	*testkit.Solo
	t      *testing.T
	tokens map[string]string
	names  map[string]string
	// covered is the size of the last signed checkpoint.
	covered uint64
	// secrets are the one-time tokens returned so far.
	secrets []string
	// passkey belongs to Ann. shown contains its responses by challenge.
	passkey *authenticator.Authenticator
	shown   map[string]string
	// side is the store with its partner, and request the input that a step of the partner has prepared.
	side    *testkit.Side
	request op.JSON
}

// play creates a store and runs the steps before a scenario's call.
func play(t *testing.T, s *testkit.Solo, seed []step, sc scenario) *scenarioStore {
	t.Helper()
	p := &scenarioStore{Solo: s, t: t, tokens: map[string]string{"root": s.Root}, names: map[string]string{}, passkey: testkit.Authenticator(), shown: map[string]string{}}
	for _, x := range append(append([]step(nil), seed...), sc.before...) {
		p.must(x)
	}
	return p
}

func (p *scenarioStore) must(x step) op.JSON {
	p.t.Helper()
	reply, err := p.run(x, "")
	if err != nil {
		p.t.Fatalf("%s as %s: %v", x.op, x.as, err)
	}
	return reply.Output
}

// run makes one call, with an idempotency key unless it is empty.
func (p *scenarioStore) run(x step, key string) (*op.Reply, error) {
	p.t.Helper()
	if x.as == "notify" {
		return &op.Reply{}, p.prepareNotification(x.op, strings.Contains(x.input, "waiting"))
	}
	if x.as == "seal" {
		p.Seal()
		return &op.Reply{}, nil
	}
	if x.as == "index" {
		p.buildConstraints()
		return &op.Reply{}, nil
	}
	if x.as == "clock" {
		p.Clock.Advance(25 * time.Hour)
		return &op.Reply{}, nil
	}
	if x.as == "smtp" {
		return &op.Reply{}, p.deliver(x.op)
	}
	if x.as == "partner" {
		return &op.Reply{}, p.federate(x.op)
	}
	reply, err := p.runner(x.as).Run(context.Background(), withBody(&op.Call{Op: x.op, Input: op.JSON(p.expand(x.input)), IdempotencyKey: key}))
	if err == nil && reply.Download != nil {
		reply.Output = streamed(p.t, reply.Stream)
	}
	if err == nil && x.name != "" {
		for pair := range strings.SplitSeq(x.name+"="+x.member, " ") {
			name, path, _ := strings.Cut(pair, "=")
			p.names[name] = member(p.t, reply.Output, path)
		}
	}
	if o, ok := p.Catalog.Lookup(x.op); err == nil && ok && op.IsText(o) {
		p.secrets = append(p.secrets, string(reply.Raw.Body))
	} else if err == nil && ok && o.Secret && !strings.Contains(x.input, inboxSecret) && string(reply.Output) != op.NoItems && canon.Peek(reply.Output, "challenge_id") == nil && canon.Peek(reply.Output, "options") == nil {
		token := secretIn(p.t, reply.Output)
		p.secrets = append(p.secrets, token)
		// The digest that a node sends to redeem the secret.
		sum := sha256.Sum256([]byte(token[strings.LastIndexByte(token, '.')+1:]))
		p.names["digest"] = hex.EncodeToString(sum[:])
	}
	return reply, err
}

// withBody adds a valid body to a call that takes one.
func withBody(c *op.Call) *op.Call {
	if o, ok := catalog.Lookup(c.Op); ok && o.Intake != nil {
		body := testkit.BodyOf(c.Op)
		c.Body, c.BodySize = bytes.NewReader(body), int64(len(body))
	}
	return c
}

// runner returns a runner for a caller in the scenario. CALLER@NAME names an organization in the header.
func (p *scenarioStore) runner(as string) op.Runner {
	p.t.Helper()
	if as == "system" {
		return p.Gateway.System()
	}
	if caller, branch, ok := strings.Cut(as, "+"); ok {
		return inBranch{p.runner(caller), urn.ID(p.names[branch])}
	}
	if caller, org, ok := strings.Cut(as, "@"); ok {
		return inOrg{p.runner(caller), urn.ID(p.names[org])}
	}
	if p.tokens[as] == "" {
		p.tokens[as] = p.key(as)
	}
	return p.As(p.tokens[as])
}

// inBranch makes its calls in a branch.
type inBranch struct {
	op.Runner
	id urn.ID
}

// Run implements op.Runner.
func (b inBranch) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Trace.EnvironmentID = b.id
	return b.Runner.Run(ctx, &c)
}

// secretIn returns the token in a response.
func secretIn(t *testing.T, raw op.JSON) string {
	t.Helper()
	if codes := canon.Peek(raw, "recovery_codes"); codes != nil {
		var all []string
		if err := json.Unmarshal(codes, &all); err != nil {
			t.Fatal(err)
		}
		return all[0]
	}
	if jobs := canon.Peek(raw, "jobs"); jobs != nil {
		if !strings.Contains(string(jobs), `"token"`) {
			return "" // the job has no grant
		}
		return member(t, raw, "jobs.0.token")
	}
	if file := canon.Peek(raw, "invitation"); file != nil {
		raw = file
	}
	for _, name := range []string{"token", "access_token", "verification_token", "reset_token", "confirmation_token", "secret", "key", "code"} {
		if canon.Peek(raw, name) != nil {
			return member(t, raw, name)
		}
	}
	t.Fatalf("there is no token in %s", raw)
	return ""
}

// principal returns the id of a caller, which a step contains directly, by a name, or as the
// token of a session.
func (p *scenarioStore) principal(as string) string {
	if p.loggedIn(as) {
		return member(p.t, p.must(step{as: as, op: "principal.me"}), "id")
	}
	if named := p.names[as]; named != "" {
		return named
	}
	return as
}

// loggedIn reports whether a name stands for a token.
func (p *scenarioStore) loggedIn(as string) bool {
	_, f := urn.ParseToken(p.names[as])
	return f == nil
}

func (p *scenarioStore) key(as string) string {
	p.t.Helper()
	if p.loggedIn(as) {
		return p.names[as]
	}
	id := p.principal(as)
	out := p.must(step{as: "root", op: "key.create", input: `{"id":"` + id + `","name":"test"}`})
	return member(p.t, out, "token")
}

func (p *scenarioStore) expand(input string) string {
	if strings.Contains(input, "$verifier") || strings.Contains(input, "$signed") {
		p.sign()
	}
	if seed := p.names["seed"]; seed != "" {
		now := uint64(p.Clock.Now().Unix()) / 30
		p.names["code"], p.names["later"] = shownBy(p.t, seed, now), shownBy(p.t, seed, now+1)
	}
	input = strings.ReplaceAll(input, "{$request}", string(p.request))
	input = strings.ReplaceAll(input, `"$size"`, strconv.FormatUint(p.covered, 10))
	input = strings.ReplaceAll(input, "$witness", witness.VerifierKey())
	input = p.show(input, `"$made"`, func() []byte { return p.passkey.Make(p.names["challenge"], p.names["user"]) })
	input = p.show(input, `"$assertion"`, func() []byte { return p.passkey.Sign(p.names["challenge"]) })
	for name, value := range p.names {
		quoted, err := json.Marshal(value)
		if err != nil {
			p.t.Fatal(err)
		}
		input = strings.ReplaceAll(input, `"$`+name+`"`, string(quoted))
	}
	return input
}

// show replaces a word in the input with the response of the passkey. Repeated calls get the
// same response for the same challenge.
func (p *scenarioStore) show(input, word string, ask func() []byte) string {
	if !strings.Contains(input, word) {
		return input
	}
	asked := word + p.names["challenge"]
	if p.shown[asked] == "" {
		p.shown[asked] = string(ask())
	}
	return strings.ReplaceAll(input, word, p.shown[asked])
}

// shownBy returns the code of an authenticator app at a time step (RFC 6238).
func shownBy(t *testing.T, seed string, step uint64) string {
	t.Helper()
	secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(seed)
	if err != nil {
		t.Fatal(err)
	}
	h := hmac.New(sha1.New, secret)
	h.Write(binary.BigEndian.AppendUint64(nil, step))
	sum := h.Sum(nil)
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[sum[19]&15:])&0x7FFFFFFF%1_000_000)
}

// sign sets names for a signed checkpoint of the current audit trail and for its key.
func (p *scenarioStore) sign() {
	p.t.Helper()
	err := p.Look(func(v state.View) error {
		due, _ := audit.DueCheckpoint(v)
		k, err := chain.NewKey(due.Origin, [32]byte{1})
		if err != nil {
			return err
		}
		note, err := k.Sign(due)
		p.names["verifier"], p.names["signed"] = k.VerifierKey(), string(note)
		p.covered, p.names["cosigned"] = due.Size, witness.Cosign([]byte(due.Text()), 1767225600)
		return err
	})
	if err != nil {
		p.t.Fatal(err)
	}
}

// member returns a string in JSON by its path.
func member(t *testing.T, raw op.JSON, path string) string {
	t.Helper()
	for name := range strings.SplitSeq(path, ".") {
		var items []op.JSON
		if i, err := strconv.Atoi(name); err == nil && json.Unmarshal(raw, &items) == nil && len(items) > i {
			raw = items[i]
			continue
		}
		var m map[string]op.JSON
		if err := json.Unmarshal(raw, &m); err != nil {
			t.Fatalf("%s of %s: %v", path, raw, err)
		}
		raw = m[name]
	}
	var text string
	if err := json.Unmarshal(raw, &text); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return text
}

// secretOf returns the part of a token that must never be stored: the secret of a key, or else
// the whole token.
func secretOf(token string) string {
	if parsed, f := urn.ParseToken(token); f == nil {
		return parsed.Secret
	}
	return token
}

// codeOf returns the code of a fault.
func codeOf(t *testing.T, err error) fault.Code {
	t.Helper()
	f, ok := fault.Of(err)
	if !ok {
		t.Fatalf("%v is no fault", err)
	}
	return f.Code
}
