package catalog_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	leakedValue  = `k7Qw/9x+Zp"2 Lm4ü`
	createLeaked = `alice secret.create {"name":"billing-db","value":"k7Qw/9x+Zp\"2 Lm4ü"} db=id`
)

func quoted(text string) string { return string(canon.AppendString(nil, text)) }

func noteWith(text string) string { return `{"type":"note","data":{"a":` + quoted(text) + `}}` }

func newLeakStore(t *testing.T, script string) *scenarioStore {
	t.Helper()
	return newLeakStoreAt(t, testkit.New(t), script)
}

// newFormerLeakStore returns a store at the last feature level at which a secret applies to the whole tenant of its owner.
func newFormerLeakStore(t *testing.T, script string) *scenarioStore {
	t.Helper()
	return newLeakStoreAt(t, testkit.At(t, 10), script)
}

func newLeakStoreAt(t *testing.T, s *testkit.Solo, script string) *scenarioStore {
	t.Helper()
	t.Parallel()
	seed, _ := scenarios(t)
	p := play(t, s, seed, scenario{})
	p.script(createLeaked + "\n" + script)
	return p
}

// refusesLeak fails the test unless a command is refused for a secret at a pointer. It returns the fault as JSON.
func (p *scenarioStore) refusesLeak(as, operation, input, pointer string) string {
	p.t.Helper()
	_, err := p.run(step{as: as, op: operation, input: input}, "")
	f, ok := fault.Of(err)
	if !ok || f.Code != fault.SecretLeakDetected || len(f.Items) != 1 || f.Items[0].Pointer != pointer {
		p.t.Fatalf("%s %s as %s: got %+v, want a leak at %q", operation, input, as, f, pointer)
	}
	shown, err := f.MarshalJSON()
	if err != nil || bytes.Contains(shown, []byte("k7Qw")) {
		p.t.Fatalf("the fault is %s (%v)", shown, err)
	}
	return string(shown)
}

func (p *scenarioStore) stores(as, text string) {
	p.t.Helper()
	p.must(step{as: as, op: "object.create", input: noteWith(text)})
}

func (p *scenarioStore) neverLogged(texts ...string) {
	p.t.Helper()
	p.Configure(func(*gateway.Config) {}) // commits the waiting denials
	log := bytes.Join(p.Entries, nil)
	for _, text := range texts {
		if bytes.Contains(log, []byte(text)) {
			p.t.Errorf("the log contains %q", text)
		}
	}
}

func TestLeakedValueIsRefused(t *testing.T) {
	p := newLeakStore(t, `alice secret.create {"name":"fruit","value":"banana"}
alice secret.grant {"id":"$db","holder_id":"zoe","max_uses":1}
zoe secret.resolve {"secret_id":"$db"}`)
	forms := []string{
		"dsn=" + leakedValue + ";", base64.StdEncoding.EncodeToString([]byte("u:" + leakedValue)), hex.EncodeToString([]byte(leakedValue)),
		url.QueryEscape(leakedValue), `{"password":` + quoted(leakedValue) + `}`,
	}
	for _, form := range forms {
		if shown := p.refusesLeak("alice", "object.create", noteWith(form), "/data/a"); !strings.Contains(shown, "billing-db") {
			t.Errorf("the owner gets %s", shown)
		}
	}
	if shown := p.refusesLeak("zoe", "object.create", noteWith(leakedValue), "/data/a"); strings.Contains(shown, "billing-db") || strings.Contains(shown, p.names["db"]) {
		t.Errorf("another principal gets %s", shown)
	}
	p.script(`alice object.create {"type":"note","data":{"fruit":"banana"}}`)
	const filter = `{"type":"secret.leak_detected"}`
	if got := p.listEvents(p.runner("alice"), filter); len(got) != len(forms)+1 || got[len(forms)].ActorID != "zoe" {
		t.Errorf("the owner sees %+v", got)
	}
	if got := p.listEvents(p.runner("zoe"), filter); len(got) != 0 {
		t.Errorf("the writer sees %+v", got)
	}
	if trail := p.must(parse(`zoe audit.entries {"action":"secret_leak_detected"}`)); bytes.Contains(trail, []byte(p.names["db"])) {
		t.Errorf("the writer sees %s", trail)
	}
	if history := p.must(parse(`alice temporal.history {"entity":"secret","id":"$db"}`)); bytes.Contains(history, []byte("leak")) {
		t.Errorf("a refused command is a change of the secret: %s", history)
	}
	p.neverLogged(append(forms, "k7Qw")...)
	p.Verify()
}

func TestEachWayInIsScanned(t *testing.T) {
	p := newLeakStore(t, `alice job.enqueue {"queue":"mail","name":"send","grant":["object.read"]}
alice queue.reserve {"queue":"mail"} job=jobs.0.id lease=jobs.0.lease_token`)
	for _, c := range [][3]string{
		{"object.create", `{"type":"note","data":{"a/b":[1,{%s:1}]}}`, "/data/a~1b/1"},
		{"object.create_many", `{"items":[{"type":"note","data":{}},{"type":"note","data":{},"reason":%s}]}`, "/items/1/reason"},
		{"object.create", `{"type":"note","data":{},%s:1}`, ""},
		{"object.patch", `{"id":"$note","patch":{"x":%s}}`, "/patch/x"},
		{"scope.create", `{"name":"a","description":%s}`, "/description"},
		{"job.enqueue", `{"queue":"mail","payload":%s}`, "/payload"},
		{"job.ack", `{"id":"$job","lease_token":"$lease","result":[%s]}`, "/result/0"},
		{"event.emit", `{"type":"custom.a","scope_id":"$team","data":{"x":%s}}`, "/data/x"},
		{"secret.update", `{"id":"$db","description":%s}`, "/description"},
	} {
		p.refusesLeak("alice", c[0], fmt.Sprintf(c[1], quoted(leakedValue)), c[2])
	}
	_, err := p.runner("alice").Run(t.Context(), &op.Call{Op: op.Batch, Items: []op.Item{
		{Op: "object.create", Input: op.JSON(noteWith("harmless"))}, {Op: "object.create", Input: op.JSON(noteWith(leakedValue))},
	}})
	if !fault.Is(err, fault.SecretLeakDetected) {
		t.Errorf("a batch: %v", err)
	}
	id := hex.EncodeToString([]byte(leakedValue))
	_, err = p.runner("alice").Run(t.Context(), &op.Call{Op: "object.create", Input: op.JSON(noteWith("harmless")), RequestID: id})
	if !fault.Is(err, fault.SecretLeakDetected) {
		t.Errorf("a request ID: %v", err)
	}
	p.must(step{as: "alice", op: "secret.create", input: `{"name":"copy","value":` + quoted(leakedValue) + `}`})
	p.neverLogged("k7Qw", "harmless", id)
}

// An event with a secret fails alone. The metadata of the others is sealed, also in a cluster that does not seal content.
func TestUsageEventsAreScannedAndSealed(t *testing.T) {
	p := newLeakStore(t, `una org.create {"name":"One"} org=org.id
host secret.create {"name":"db","value":`+quoted(leakedValue)+`}`)
	out := p.must(parse(`host usage.record {"id":"$org","events":[` +
		`{"metric":"emails","amount":1,"key":"a","metadata":{"dsn":` + quoted(leakedValue) + `}},` +
		`{"metric":"emails","amount":2,"key":"b","metadata":{"to":"ann@example.com"}},` +
		`{"metric":"emails","amount":4,"key":` + quoted(leakedValue) + `}]}`))
	var got billing.RecordOutput
	if err := op.Unmarshal(out, &got); err != nil || len(got.Items) != 3 || got.Items[1].Status != billing.Recorded {
		t.Fatalf("the answer is %s (%v)", out, err)
	}
	for i, pointer := range map[int]string{0: "/metadata/dsn", 2: "/key"} {
		if e := got.Items[i].Error; e == nil || e.Code != string(fault.SecretLeakDetected) || e.Errors[0].Pointer != pointer {
			t.Errorf("event %d is not refused for a secret at %s: %s", i, pointer, out)
		}
	}
	shown := p.must(parse(`una usage.get {"id":"$org","granularity":"event"}`))
	testkit.EqualText(t, member(t, shown, "items.0.metadata.to"), "ann@example.com")
	p.neverLogged("k7Qw", "ann@example.com")
	for name, row := range rows(t, p.Engine, nothing) {
		if strings.Contains(row, hex.EncodeToString([]byte("ann@example.com"))) {
			t.Errorf("the row %s contains the metadata", name)
		}
	}
}

func TestInboundMessageIsScannedAfterItsSignature(t *testing.T) {
	s := newSender(t, githubSource+"\n"+createLeaked)
	body := `{"x":` + quoted(leakedValue) + `}`
	s.post(401, body, "X-Hub-Signature-256", "sha256="+strings.Repeat("0", 64))
	_, err := s.Run(t.Context(), &op.Call{Op: "inbox.receive", Input: fmt.Appendf(nil, `{"id":%q,"body":%s,"headers":{"x-hub-signature-256":"sha256=%x"}}`,
		s.names["source"], quoted(body), canon.HMAC([]byte(inboxSecret), []byte(body)))})
	if f, ok := fault.Of(err); !ok || f.Code != fault.SecretLeakDetected || f.Items[0].Pointer != "/x" || strings.Contains(fmt.Sprint(f.Members), "billing-db") {
		t.Errorf("got %+v", f)
	}
	s.post(202, `{"x":1}`, "Authorization", "Bearer "+s.Root)
	s.post(422, `{"x":"`+s.Root+`"}`)
	s.neverLogged("k7Qw", s.Root)
}

func TestLeakedTokensAreRefused(t *testing.T) {
	p := newLeakStore(t, `alice secret.grant {"id":"$db","holder_id":"bob"} ref=token`)
	key := p.key("zoe")
	for _, token := range []string{p.names["ref"], key} {
		for _, text := range []string{token, "Bearer " + token + ".", "weir_x" + token + "_suffix"} {
			p.refusesLeak("bob", "object.create", noteWith(text), "/data/a")
		}
		p.stores("bob", token[:len(token)-43]+strings.Repeat("x", 43))
	}
	p.script(`bob secret.resolve {"token":"$ref"}`)
	p.neverLogged(p.names["ref"], key)
}

func TestReliefCommandsLoseTheSecretOnly(t *testing.T) {
	p := newLeakStore(t, `root key.create {"id":"zoe","name":"ci"} key=key.id token=token`)
	p.script(`root key.revoke {"id":"$key","reason":"found key=` + p.names["token"] + ` in a log"}
alice object.delete {"id":"$note","reason":"it had ` + hex.EncodeToString([]byte(leakedValue)) + ` in it"}
alice secret.compromise {"id":"$db","version":1,"reason":` + quoted("it is "+leakedValue) + `}`)
	log := string(bytes.Join(p.Entries, nil))
	for _, want := range []string{`"found key=[redacted] in a log"`, `"it had [redacted] in it"`, `"reason":"[redacted]"`} {
		if !strings.Contains(log, want) {
			t.Errorf("the log lacks %s", want)
		}
	}
	p.neverLogged(p.names["token"], "k7Qw")
}

func TestSearchFollowsTheSecret(t *testing.T) {
	const next = "second-Vz81-Kq55"
	p := newLeakStore(t, `alice secret.rotate {"id":"$db","value":"`+next+`"}`)
	p.Configure(func(*gateway.Config) {}) // a restart
	p.refusesLeak("alice", "object.create", noteWith(leakedValue), "/data/a")
	p.script(`alice secret.destroy {"id":"$db","versions":[1]}`)
	p.stores("alice", leakedValue)
	p.refusesLeak("alice", "object.create", noteWith(next), "/data/a")
	for i := range 300 { // enough to make the node drop old fingerprints
		p.script(fmt.Sprintf(`alice secret.rotate {"id":"$db","value":"%s-%03d"}`, next, i))
	}
	p.stores("alice", next+"-295")
	p.refusesLeak("alice", "object.create", noteWith(next+"-296"), "/data/a")
	p.script(`alice secret.archive {"id":"$db"}`)
	p.stores("alice", next+"-299")
}

func TestTenantsCannotBlockEachOther(t *testing.T) {
	p := newFormerLeakStore(t, `una org.create {"name":"One","slug":"one"} one=org.id
otto org.create {"name":"Two","slug":"two"}
una org.add_member {"id":"$one","usr_id":"$ida","role":"member"}
una secret.create {"name":"common","value":"application/json"}
root secret.create {"name":"operator","value":"operator-Vz81-Kq55"}`)
	p.refusesLeak("ida", "object.create", noteWith("application/json"), "/data/a")
	p.stores("otto", "application/json")
	p.stores("alice", "application/json")
	p.stores("otto", leakedValue)
	p.refusesLeak("otto", "object.create", noteWith("operator-Vz81-Kq55"), "/data/a")

	anonymous := func(operation, input string) op.JSON {
		reply, err := p.Run(t.Context(), &op.Call{Op: operation, Input: op.JSON(input)})
		if err != nil {
			t.Fatal(err)
		}
		return reply.Output
	}
	// A caller without a credential cannot test a guess.
	registered := anonymous("auth.register", `{"email":"eve@example.com","password":"Correct-Horse-7","display_name":"operator-Vz81-Kq55"}`)
	anonymous("auth.verify", `{"token":"`+secretIn(t, registered)+`"}`)
	p.tokens["eve"] = member(t, anonymous("auth.login", `{"identifier":"eve@example.com","password":"Correct-Horse-7"}`), "access_token")
	p.script(`eve secret.create {"name":"common","value":"Dear Sir or Madam"}`)
	p.stores("alice", "Dear Sir or Madam")
	p.refusesLeak("eve", "object.create", noteWith("Dear Sir or Madam"), "/data/a")
}

// The scan still applies to a reader of the value after its reference has ended.
func TestSecretAppliesToFormerHolders(t *testing.T) {
	p := newLeakStore(t, `otto org.create {"name":"Two","slug":"two"}`)
	p.stores("otto", leakedValue)
	p.script(`alice secret.grant {"id":"$db","holder_id":"$otto","max_uses":1} ref=id`)
	p.stores("otto", leakedValue)
	p.script(`otto offer.accept {"id":"$ref"}`)
	p.refusesLeak("otto", "object.create", noteWith(leakedValue), "/data/a")
	p.script(`otto secret.resolve {"name":"billing-db"}`)
	if shown := p.refusesLeak("otto", "object.create", noteWith(leakedValue), "/data/a"); strings.Contains(shown, "billing-db") {
		t.Errorf("a former holder gets %s", shown)
	}
}

func TestRestoredValueAppliesToItsReaders(t *testing.T) {
	p := newLeakStore(t, `otto org.create {"name":"Two","slug":"two"}
alice secret.restore {"id":"$db","version":1}
alice secret.destroy {"id":"$db","versions":[1]}
alice secret.grant {"id":"$db","holder_id":"$otto","max_uses":1}
otto secret.resolve {"secret_id":"$db"}`)
	p.refusesLeak("otto", "object.create", noteWith(leakedValue), "/data/a")
}

func TestAnotherOwnerDoesNotWidenASecret(t *testing.T) {
	p := newFormerLeakStore(t, `otto org.create {"name":"Two","slug":"two"}
otto secret.create {"name":"a","value":"Dear Sir or Madam","owner_id":"root"}
otto secret.create {"name":"b","value":"Yours sincerely, Bob","owner_id":"alice"}`)
	p.stores("bob", "Dear Sir or Madam")
	p.stores("bob", "Yours sincerely, Bob")
}

func TestSecretAppliesToItsScope(t *testing.T) {
	p := newFormerLeakStore(t, `otto org.create {"name":"Two","slug":"two"}
alice secret.create {"name":"shared","value":"shared-Vz81-Kq55","scope_id":"$team"}`)
	p.stores("otto", "shared-Vz81-Kq55")
	p.script(`alice scope.add_member {"id":"$team","principal_id":"$otto","role":"member"}`)
	p.refusesLeak("otto", "object.create", noteWith("shared-Vz81-Kq55"), "/data/a")
}

func TestOnlyAcceptedGrantsApplyASecret(t *testing.T) {
	p := newLeakStore(t, `root secret.create {"name":"operator","value":"operator-Vz81-Kq55"}
una org.create {"name":"One","slug":"one"} one=org.id
una org.add_member {"id":"$one","usr_id":"$ida","role":"member"} colleague=id
ida offer.accept {"id":"$colleague"}
una secret.create {"name":"org","value":"company-Vz81-Kq55","scope_id":"$one"}
zoe scope.create {"name":"evil"} evil=id
zoe secret.create {"name":"a","value":"Dear Sir or Madam","scope_id":"$evil"} a=id`)
	p.stores("ida", "company-Vz81-Kq55")
	p.stores("zoe", "operator-Vz81-Kq55")
	p.stores("zoe", leakedValue)
	for _, victim := range []string{"bob", "root"} {
		p.script(`zoe secret.grant {"id":"$a","holder_id":"` + victim + `"}
zoe scope.add_member {"id":"$evil","principal_id":"` + victim + `","role":"admin"} admin=id
zoe secret.create {"name":"b","value":"Yours sincerely, ` + victim + `","owner_id":"` + victim + `"} b=id`)
		p.stores(victim, "Dear Sir or Madam")
		p.stores(victim, "Yours sincerely, "+victim)
		p.script(victim + ` offer.accept {"id":"$b"}` + "\n" + victim + ` offer.accept {"id":"$admin"}`)
		p.refusesLeak(victim, "object.create", noteWith("Dear Sir or Madam"), "/data/a")
		p.refusesLeak(victim, "object.create", noteWith("Yours sincerely, "+victim), "/data/a")
	}
}

func TestKeyOfAnOrganizationCannotGuessOtherSecrets(t *testing.T) {
	p := newLeakStore(t, `una org.create {"name":"One","slug":"one"} one=org.id
una secret.create {"name":"own","value":"private-Vz81-Kq55"}
una key.create {"id":"$una","name":"inside","org_id":"$one"} inside=token`)
	p.tokens["inside"] = p.names["inside"]
	p.stores("inside", "private-Vz81-Kq55")
	call := &op.Call{Op: "object.create", Input: op.JSON(noteWith("private-Vz81-Kq55")), Trace: op.Trace{OrgID: urn.ID(p.names["one"])}}
	if _, err := p.runner("una").Run(t.Context(), call); !fault.Is(err, fault.SecretLeakDetected) {
		t.Errorf("with the header: %v", err)
	}
}

// If a call had 1,024 lookups, the guess would take the last one exactly if it is a secret, and the own secret would pass.
func TestLimitOfLookupsConfirmsNoGuess(t *testing.T) {
	p := newLeakStore(t, `zoe secret.create {"name":"bait","value":"second-Vz81-Kq55"}`)
	token := "weir_" + strings.Repeat("0", 32) + "_" + strings.Repeat("x", 43) + " "
	tokens := quoted(token) + "," + quoted(strings.Repeat(token, 1021)) // the first is looked up twice, because of the read round
	input := `{"type":"note","data":{"a":[` + tokens + `,` + quoted(leakedValue) + `,"second-Vz81-Kq55"]}}`
	for range 4 { // one call in 1,024 has that limit
		if _, err := p.run(step{as: "zoe", op: "object.create", input: input}, ""); fault.Is(err, fault.SecretLeakDetected) {
			return
		}
	}
	t.Error("the own secret passes after a correct guess")
}

func TestLeaksCannotFillTheLog(t *testing.T) {
	p := newLeakStore(t, "")
	length := p.Length()
	for range 200 {
		p.refusesLeak("alice", "object.create", noteWith(leakedValue), "/data/a")
	}
	if n := p.Length() - length; n > 100 { // shared entries are written by a timer
		t.Errorf("%d log entries", n)
	}
}

func TestNothingIsScannedBelowTheLevel(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, feature.Secrets.Level()-1)
	if _, err := s.Admin().Run(context.Background(), &op.Call{Op: "object.create", Input: op.JSON(noteWith(s.Root))}); err != nil {
		t.Error(err)
	}
}

// A member that takes a credential must be declared secret. Otherwise the scan refuses its legitimate use, and the log stores it.
func TestCredentialsInCommandsAreDeclaredSecret(t *testing.T) {
	t.Parallel()
	notCredentials := []string{"lease_token", "unique_key", "concurrency_key", "verifier_key", "model_key"}

	var check func(name string, s *op.Shape, nested bool)
	check = func(name string, s *op.Shape, nested bool) {
		if s.Elem != nil {
			check(name, s.Elem, true)
		}
		for _, f := range s.Fields {
			word := f.Name[strings.LastIndexByte(f.Name, '_')+1:]
			credential := slices.Contains([]string{"token", "secret", "password", "key", "credential"}, word) && f.Form == op.FormString
			switch {
			case f.Prepared, f.Name == "key" && (name == "object.import" || name == "object.upsert" || name == "usage.record.events" || strings.HasPrefix(name, "file.") || name == "upload.create" || strings.HasPrefix(name, "setting.")): // the name of a unique constraint, a usage event, a file or a setting
			case f.Name == "key" && name == "listing.publish": // the public key of a log
			case f.Secret && nested:
				t.Errorf("%s.%s: only members of the input itself are cleared before the log", name, f.Name)
			case credential && !f.Secret && f.Enum == nil && !slices.Contains(notCredentials, f.Name):
				t.Errorf("%s.%s is not declared secret", name, f.Name)
			default:
				check(name+"."+f.Name, f.Shape, true)
			}
		}
	}
	for _, o := range testkit.Unfounded(t).Catalog.Operations() {
		if o.Kind == op.KindCommand && !o.Internal {
			check(o.Name, o.Input, false)
		}
	}
}
