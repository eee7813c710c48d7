package catalog_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

const invoiceContract = `root contract.set {"type":"invoice","schema":{"required":["total"],"properties":{"total":{"type":"integer","minimum":0}},"not":{"required":["paid","due"]}}} ctr=id
alice object.create {"type":"invoice","data":{"total":1}} inv=id
`

func underContract(t *testing.T, script string) *scenarioStore {
	t.Helper()
	t.Parallel()
	return seeded(t, invoiceContract+script)
}

// failsWith runs a line of a script that must fail with a code.
func (p *scenarioStore) failsWith(code fault.Code, line string) {
	p.t.Helper()
	_ = p.faultOfLine(code, line)
}

// faultOfLine is failsWith, and returns the fault.
func (p *scenarioStore) faultOfLine(code fault.Code, line string) *fault.Fault {
	p.t.Helper()
	_, err := p.run(parse(line), "")
	f, ok := fault.Of(err)
	if !ok || f.Code != code {
		p.t.Fatalf("%s: got %v, want %s", line, err, code)
	}
	return f
}

// batchOf runs lines without their callers as one batch.
func (p *scenarioStore) batchOf(as string, lines ...string) (*op.Reply, error) {
	call := &op.Call{}
	for _, line := range lines {
		name, input, _ := strings.Cut(line, " ")
		call.Items = append(call.Items, op.Item{Op: name, Input: op.JSON(input)})
	}
	return p.runner(as).Run(p.t.Context(), call)
}

// inOrg runs a line with the header Weir-Org.
func (p *scenarioStore) inOrg(name, line string) (*op.Reply, error) {
	x := parse(line)
	return p.runner(x.as).Run(p.t.Context(), &op.Call{Op: x.op, Input: op.JSON(p.expand(x.input)), Trace: op.Trace{OrgID: urn.ID(p.names[name])}})
}

// interceptedLog calls functions before the proposals and read rounds of a gateway.
type interceptedLog struct {
	*testkit.Solo
	propose, confirm func()
}

func (l *interceptedLog) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	if f := l.propose; f != nil {
		l.propose = nil
		f()
	}
	return l.Solo.Propose(ctx, command)
}

func (l *interceptedLog) Confirm(context.Context) error {
	if f := l.confirm; f != nil {
		l.confirm = nil
		f()
	}
	return nil
}

// WaitRevision is a read round for the hooks, since one of both precedes each further attempt.
func (l *interceptedLog) WaitRevision(ctx context.Context, _ uint64) error { return l.Confirm(ctx) }

func (p *scenarioStore) intercept() *interceptedLog {
	l := &interceptedLog{Solo: p.Solo}
	p.Configure(func(c *gateway.Config) { c.Log = l })
	return l
}

// countedValidator counts validations, and rejects everything if reject is set.
type countedValidator struct {
	contract.Validator
	calls  atomic.Int64
	reject bool
}

func (v *countedValidator) Validate(s contract.Schema, data canon.Value, b *contract.Budget) ([]fault.Item, *fault.Fault) {
	v.calls.Add(1)
	if v.reject {
		return []fault.Item{{Pointer: "/data", Code: "false", Detail: "is not allowed"}}, nil
	}
	return v.Validator.Validate(s, data, b)
}

func countValidations(s *testkit.Solo) *countedValidator {
	v := &countedValidator{Validator: s.Config.Services[op.ServiceOf[contract.Validator]()].(contract.Validator)}
	s.Configure(func(c *gateway.Config) { op.Provide[contract.Validator](c.Services, v) })
	return v
}

func TestContractRefusesInvalidWritesBeforeTheLog(t *testing.T) {
	p := underContract(t, `root contract.set {"type":"typed","schema":{"properties":{"n":{"type":"integer"},"day":{"format":"date"},"big":{"maximum":9007199254740992}}}}
alice object.patch {"id":"$inv","patch":{"paid":"stored-value"}}`)
	entries := p.Length()
	for line, pointer := range map[string]string{
		`alice object.create {"type":"invoice","data":{"total":"sent-value"}}`:                                            "/data/total",
		`alice object.create_many {"items":[{"type":"note","data":{}},{"type":"invoice","data":{"total":"sent-value"}}]}`: "/items/1/data/total",
		`alice object.update {"id":"$inv","data":{"total":-1}}`:                                                           "/data/total",
		`alice object.patch {"id":"$inv","patch":{"due":"sent-value"}}`:                                                   "/data",
		`alice object.create {"type":"typed","data":{"n":true}}`:                                                          "/data/n",
		`alice object.create {"type":"typed","data":{"day":"2026-13-01"}}`:                                                "/data/day",
		`alice object.create {"type":"typed","data":{"big":9007199254740993}}`:                                            "/data/big",
	} {
		f := p.faultOfLine(fault.ValidationFailed, line)
		shown, _ := f.MarshalJSON()
		if len(f.Items) != 1 || f.Items[0].Pointer != pointer || testkit.Member(f, "contract_version") != uint64(1) || testkit.Member(f, "contract_id") == nil ||
			strings.Contains(string(shown), "-value") {
			t.Errorf("%s: %s", line, shown)
		}
	}
	if p.Length() != entries {
		t.Errorf("the refusals took %d log entries", p.Length()-entries)
	}
}

func TestOnlyTypesWithAContractHaveABasis(t *testing.T) {
	p := underContract(t, "")
	for line, want := range map[string]int{
		`alice object.create {"type":"note","data":{}}`:             0,
		`alice object.patch {"id":"$note","patch":{}}`:              0,
		`alice object.create {"type":"invoice","data":{"total":2}}`: 1,
		`alice object.patch {"id":"$inv","patch":{"total":3}}`:      1,
	} {
		before := p.Length()
		p.script(line)
		e, err := entry.Decode(p.Entries[before])
		if err != nil || p.Length() != before+1 || len(e.Commands[0].Basis) != want {
			t.Errorf("%s: %d entries, the first is %+v (%v)", line, p.Length()-before, e, err)
		}
	}
}

func TestContractChecksBatchesInOrder(t *testing.T) {
	p := underContract(t, "")
	create, patch := `object.create {"type":"invoice","data":{"total":1,"paid":1}}`, `object.patch {"id":{"$result":[0,"id"]},"patch":%s}`
	if _, err := p.batchOf("alice", create, fmt.Sprintf(patch, `{"paid":null}`), fmt.Sprintf(patch, `{"due":1}`)); err != nil {
		t.Error(err)
	}
	_, err := p.batchOf("alice", create, fmt.Sprintf(patch, `{"total":2}`), fmt.Sprintf(patch, `{"due":1}`))
	if !fault.Is(err, fault.ValidationFailed) || testkit.Member(err, "index") != int64(2) {
		t.Errorf("got %v, want a refusal of the third item", err)
	}
}

// The node stops predicting after many reads. The log then asks for the basis.
func TestContractHoldsAtTheEndOfALongBatch(t *testing.T) {
	p := underContract(t, `alice environment.create {"name":"large"} large=id`)
	w := &workStore{scenarioStore: p}
	ids := listOf(w.repeat(200, `alice object.create {"type":"note","data":{},"environment_id":"$large"}`), "%q")
	previews := slices.Repeat([]string{p.expand(`environment.promote {"id":"$large","dry_run":true,"object_ids":` + ids + `}`)}, 10)
	before := p.Length()
	if _, err := p.batchOf("alice", append(previews, `object.create {"type":"invoice","data":{"total":1}}`)...); err != nil || p.Length() != before+2 {
		t.Errorf("the batch took %d log entries, want one without a basis and one with it: %v", p.Length()-before, err)
	}
	_, err := p.batchOf("alice", append(previews, `object.create {"type":"invoice","data":{}}`)...)
	if !fault.Is(err, fault.ValidationFailed) || testkit.Member(err, "index") != int64(len(previews)) {
		t.Errorf("got %v, want a refusal of the last item", err)
	}
}

func TestOutdatedBasisIsComputedAgain(t *testing.T) {
	p := underContract(t, "")
	log := p.intercept()
	between := func(line string) { log.propose = func() { p.script(line) } }

	between(`alice object.patch {"id":"$inv","patch":{"paid":1}}`)
	p.failsWith(fault.ValidationFailed, `alice object.patch {"id":"$inv","patch":{"due":1}}`)
	between(`root contract.set {"type":"invoice","schema":{"required":["currency"]}}`)
	p.failsWith(fault.ValidationFailed, `alice object.create {"type":"invoice","data":{"total":1}}`)
	between(`root contract.set {"type":"memo","schema":false}`)
	p.failsWith(fault.ValidationFailed, `alice object.create {"type":"memo","data":{}}`)

	// A patch that loses more often than other commands may still succeeds, and only once for its key.
	var lose func()
	losses := 0
	lose = func() {
		p.script(fmt.Sprintf(`alice object.patch {"id":"$inv","patch":{"currency":%d}}`, losses))
		losses++
		if losses < 20 {
			log.confirm = func() { log.propose = lose }
		}
	}
	log.propose = func() { p.script(`alice object.patch {"id":"$inv","patch":{"currency":"first"}}`) }
	p.script(`alice object.patch {"id":"$inv","patch":{"currency":"EUR"}}`)
	other := gateway.New(p.Config) // the calls of one node wait for their turn
	defer other.Close()
	log.propose = lose
	call := op.Call{Op: "object.patch", Input: op.JSON(p.expand(`{"id":"$inv","patch":{"last":1}}`)), Token: p.tokens["alice"], IdempotencyKey: "k"}
	reply, err := other.Run(t.Context(), &call)
	if err != nil || reply.Replayed || !strings.Contains(string(reply.Output), `"currency":19,"last":1`) {
		t.Errorf("got %+v, %v", reply, err)
	}
}

func TestContractRefusesOnlyOnAConfirmedState(t *testing.T) {
	p := underContract(t, "")
	v, log := countValidations(p.Solo), p.intercept()
	p.failsWith(fault.ValidationFailed, `alice object.create {"type":"invoice","data":{}}`)
	if n := v.calls.Load(); n != 1 {
		t.Errorf("%d validations for one refusal", n)
	}
	log.confirm = func() { p.script(`root contract.set {"type":"invoice","schema":true}`) }
	p.script(`alice object.create {"type":"invoice","data":{}}`)
}

func TestRepeatedCallIsNotRefusedByANewerContract(t *testing.T) {
	p := underContract(t, `root contract.set {"type":"memo","schema":{"required":["a"]},"mode":"warn"}`)
	for _, typ := range []string{"invoice", "memo", "note"} {
		x := parse(`alice object.create {"type":"` + typ + `","data":{"total":1}}`)
		first, err := p.run(x, typ)
		if err != nil || (canon.Peek(first.Output, "warning") != nil) != (typ == "memo") {
			t.Fatalf("%s: %+v, %v", typ, first, err)
		}
		p.script(`root contract.set {"type":"` + typ + `","schema":false,"mode":"enforce"}`)
		if again, err := p.run(x, typ); err != nil || !again.Replayed || string(again.Output) != string(first.Output) {
			t.Errorf("%s: the repeat got %+v, %v", typ, again, err)
		}
	}
}

func TestContractOfAnOrganizationAppliesInAddition(t *testing.T) {
	p := underContract(t, `una org.create {} org=org.id
otto org.create {} other=org.id`)
	for _, c := range []struct {
		org, line string
		refused   bool
	}{
		{"org", `una contract.set {"type":"invoice","schema":true}`, false},
		{"org", `una object.create {"type":"invoice","data":{}}`, true},
		{"org", `una object.create {"type":"invoice","data":{"total":1}}`, false},
		{"org", `una contract.set {"type":"invoice","schema":false}`, false},
		{"org", `una object.create {"type":"invoice","data":{"total":1}}`, true},
		{"other", `otto object.create {"type":"invoice","data":{"total":1}}`, false},
		{"", `alice object.create {"type":"invoice","data":{"total":1}}`, false},
	} {
		if _, err := p.inOrg(c.org, c.line); (err != nil) != c.refused || c.refused && testkit.Member(err, "contract_id") == nil {
			t.Errorf("%s in %q: %v", c.line, c.org, err)
		}
	}
}

func TestContractIsNotEvaluatedWithoutTheRightToWrite(t *testing.T) {
	p := underContract(t, `alice scope.project {"id":"$team","object_id":"$inv"}`)
	v := countValidations(p.Solo)
	for _, call := range []string{`object.update {"id":"%s","data":{}}`, `object.patch {"id":"%s","patch":{"total":null}}`} {
		hidden, _ := p.faultOfLine(fault.NotFound, "zoe "+fmt.Sprintf(call, "$inv")).MarshalJSON()
		unknown, _ := p.faultOfLine(fault.NotFound, "zoe "+fmt.Sprintf(call, "obj_01890a5d0c1e7000a00000000000ffff")).MarshalJSON()
		if !slices.Equal(hidden, unknown) {
			t.Errorf("a hidden object answers %s, an unknown one %s", hidden, unknown)
		}
		p.failsWith(fault.PermissionDenied, "bob "+fmt.Sprintf(call, "$inv"))
	}
	if n := v.calls.Load(); n != 0 {
		t.Errorf("%d validations", n)
	}
}

func TestNewContractLeavesOldContentAlone(t *testing.T) {
	p := underContract(t, "")
	old := p.Published()
	p.script(`alice object.update {"id":"$inv","data":{"total":2}}
root contract.set {"type":"invoice","schema":{"required":["currency"]}}
alice object.get {"id":"$inv"}`)
	p.failsWith(fault.ValidationFailed, `alice object.update {"id":"$inv","data":{"total":3}}`)
	p.script(fmt.Sprintf(`alice rollback.create {"target":"$inv","at":"%[1]d"}
alice object.delete {"id":"$inv"}
alice object.restore {"id":"$inv"}
root rollback.create {"target":"$ctr","at":"%[1]d"}
alice object.update {"id":"$inv","data":{"total":3}}
root contract.archive {"type":"invoice"}
alice object.update {"id":"$inv","data":{}}`, old))
}

func TestObjectsOfOneCommandShareABudget(t *testing.T) {
	p := underContract(t, "")
	v := &spendingValidator{}
	p.Configure(func(c *gateway.Config) { op.Provide[contract.Validator](c.Services, v) })
	many := func(n int) string {
		items := make([]string, n)
		for i := range items {
			items[i] = fmt.Sprintf(`{"type":"invoice","data":{"total":%d}}`, i)
		}
		return `alice object.create_many {"items":[` + strings.Join(items, ",") + `]}`
	}
	p.script(many(5))
	p.failsWith(fault.EvaluationLimit, many(6))
}

// spendingValidator accepts everything, and takes the whole budget of a validation for it.
type spendingValidator struct{ contract.Validator }

func (*spendingValidator) Validate(_ contract.Schema, _ canon.Value, b *contract.Budget) ([]fault.Item, *fault.Fault) {
	if b.Available() < contract.Steps {
		return nil, fault.New(fault.EvaluationLimit, "no steps are left")
	}
	b.Spend(contract.Steps)
	return nil, nil
}

func TestReplayEvaluatesNoSchema(t *testing.T) {
	p := underContract(t, `root contract.set {"type":"memo","schema":false,"mode":"warn"}
alice object.patch {"id":"$inv","patch":{"paid":1}}
alice object.import {"items":[{"type":"memo","data":{}},{"type":"invoice","data":{}},{"type":"invoice","data":{"total":2}}]}`)
	replica := testkit.Unfounded(t)
	v := countValidations(replica)
	v.reject = true
	for _, data := range p.Entries {
		replica.Append(data)
	}
	want, _ := fsm.HeadAt(p.Engine, p.Published())
	if got, err := fsm.HeadAt(replica.Engine, replica.Published()); err != nil || got.Digest != want.Digest || v.calls.Load() != 0 {
		t.Errorf("the replay has another state (%v), or made %d validations", err, v.calls.Load())
	}
}
