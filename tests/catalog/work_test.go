package catalog_test

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	// rowsPerRecord bounds the rows that a command reads and writes for each state.RecordWork that it charges. fixedRows is the
	// allowance for the authentication and the other steps of every command.
	rowsPerRecord = 4
	fixedRows     = 64
	// maxStepWork bounds a command of the cluster itself, which no budget ends.
	maxStepWork = state.Budget / 4
)

// many is the number of records of a kind that has no lower limit.
var many = size.Of(200, 1000)

// workTable has a row for each command. Each command runs its scenario in the crowded store, and then once for each of its cases.
// A row without cases states that only the records of the crowd can multiply the command's work.
type workTable map[string][]workCase

// workCase is the largest state or input of one kind that a tenant can create for a command.
type workCase struct {
	name string
	// grow runs after the steps that precede the call in the command's scenario. It adds records, and can replace w.call.
	grow func(w *workStore)
	// sparse starts from the seed instead of the crowded store.
	sparse bool
}

// workStore is the store of one case.
type workStore struct {
	*scenarioStore
	// call is the call that is measured.
	call step
}

// do runs a line in the syntax of scenarios.
func (w *workStore) do(format string, args ...any) op.JSON {
	w.t.Helper()
	return w.must(parse(fmt.Sprintf(format, args...)))
}

// repeat runs a line n times, with the number of the run in place of each #. It returns the IDs in the outputs that have one.
func (w *workStore) repeat(n int, format string, args ...any) (ids []string) {
	w.t.Helper()
	line := fmt.Sprintf(format, args...)
	for i := range n {
		var out struct{ ID string }
		if op.Unmarshal(w.must(parse(strings.ReplaceAll(line, "#", strconv.Itoa(i)))), &out) == nil && out.ID != "" {
			ids = append(ids, out.ID)
		}
	}
	return ids
}

// measure sets the call that is measured, from a line in the syntax of scenarios.
func (w *workStore) measure(format string, args ...any) { w.call = parse(fmt.Sprintf(format, args...)) }

// listOf returns a JSON array with an element for each value.
func listOf[T any](values []T, format string) string {
	elements := make([]string, len(values))
	for i, v := range values {
		elements[i] = fmt.Sprintf(format, v)
	}
	return "[" + strings.Join(elements, ",") + "]"
}

// workBase is a state from which cases start.
type workBase struct {
	engine *memdb.DB
	store  *scenarioStore
}

func newWorkBase(t *testing.T, seed []step, crowds ...func(w *workStore)) workBase {
	t.Helper()
	engine := memdb.New()
	w := &workStore{scenarioStore: play(t, testkit.Bare(t, engine), seed, scenario{})}
	for _, crowd := range crowds {
		crowd(w)
	}
	return workBase{engine, w.scenarioStore}
}

// open returns a copy of the state, after the steps that precede the call of a scenario.
func (b workBase) open(t *testing.T, sc scenario) *workStore {
	t.Helper()
	s := testkit.Open(t, b.engine.Clone())
	s.Root = b.store.Root
	s.Configure(func(c *gateway.Config) { c.Random = testkit.NewRandom(3) }) // with the same seed, new keys would equal earlier ones
	w := &workStore{scenarioStore: play(t, s, nil, scenario{}), call: sc.call}
	w.tokens, w.names = maps.Clone(b.store.tokens), maps.Clone(b.store.names)
	for _, x := range sc.before {
		w.must(x)
	}
	return w
}

// workLog measures the last command of an operation.
type workLog struct {
	*testkit.Solo
	operation string
	rows      uint64
	work      int64
	took      time.Duration
}

// Propose implements gateway.Log.
func (l *workLog) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	c, err := entry.DecodeCommand(command)
	if err != nil {
		return nil, err
	}
	rows, begin := l.Replica.Progress().Rows, time.Now()
	reply, err := l.Solo.Propose(ctx, command)
	if err != nil || c.Operation() != l.operation {
		return reply, err
	}
	out, err := entry.OutcomeOf(reply)
	if err == nil {
		l.rows, l.work, l.took = l.Replica.Progress().Rows-rows, out.Work, time.Since(begin)
	}
	return reply, err
}

// check runs the call, which must fit into the budget and must have been charged for its rows. It returns the work.
func (w *workStore) check(o *op.Operation) int64 {
	w.t.Helper()
	log := &workLog{Solo: w.Solo, operation: o.Name}
	w.Configure(func(c *gateway.Config) { c.Log = log })
	w.must(w.call)
	if log.work == 0 {
		w.t.Fatalf("%s did not enter the log", o.Name)
	}
	records := uint64(log.work / state.RecordWork)
	w.t.Logf("%d rows, %d records charged, %d%% of the budget, %s", log.rows, records, 100*log.work/state.Budget, log.took)
	if log.rows > rowsPerRecord*records+fixedRows {
		w.t.Errorf("%d rows were read or written, but only %d records were charged; call state.Charge before the work", log.rows, records)
	}
	if o.Internal && log.work > maxStepWork {
		w.t.Errorf("the step did %d units of work, more than %d; leave items to the next step when state.HasRoom is false", log.work, maxStepWork)
	}
	return log.work
}

// checkOrdinaryBatches runs batches of 100 operations, which fit only if the crowd is charged once for the command. It returns
// their work.
func checkOrdinaryBatches(w *workStore) (work int64) {
	w.t.Helper()
	w.repeat(100, `root principal.create {"id":"member#","kind":"user"}`)
	for i, id := range w.repeat(100, `alice object.create {"type":"plain","data":{}}`) {
		w.names[fmt.Sprintf("plain%dth", i)] = id
	}
	log := &workLog{Solo: w.Solo, operation: op.Batch}
	w.Configure(func(c *gateway.Config) { c.Log = log })
	for _, line := range []string{
		`alice object.create {"type":"plain","data":{"n":#}}`,
		`alice scope.project {"id":"$team","object_id":"$plain#th"}`,
		`alice object.update {"id":"$plain#th","data":{"n":#}}`,
		`alice scope.add_member {"id":"$team","principal_id":"member#","role":"viewer"}`,
		`alice job.enqueue {"queue":"plain","name":"job#","scope_id":"$team"}`,
	} {
		if err := w.batch(100, line); err != nil {
			w.t.Errorf("%s: %v", line, err)
		}
		w.t.Logf("%s: %d%% of the budget, %s", line, 100*log.work/state.Budget, log.took)
		work += log.work
	}
	return work
}

// A command that reads more than it charges could hold up the cluster in spite of the budget.
func TestEveryCommandChargesItsWork(t *testing.T) {
	t.Parallel()
	table := workTable{}
	for _, part := range []workTable{workOfAccess, workOfAuth, workOfData, workOfServices} {
		maps.Copy(table, part)
	}
	for name := range table {
		if o, ok := catalog.Lookup(name); !ok || o.Kind != op.KindCommand {
			t.Errorf("%s has a row, but is not a command", name)
		}
	}
	golden := loadGoldenWork(t)
	seed, all := scenarios(t)
	sparse, crowded := newWorkBase(t, seed), newWorkBase(t, seed, crowdOfData, crowdOfAccess, crowdOfServices)
	t.Run("batches", func(t *testing.T) {
		t.Parallel()
		golden.compare(t, checkOrdinaryBatches(crowded.open(t, scenario{})))
	})
	for _, o := range catalog.Operations() {
		if o.Kind != op.KindCommand || o.Name == "key.found" { // which needs an empty store
			continue
		}
		t.Run(o.Name, func(t *testing.T) {
			t.Parallel()
			cases, ok := table[o.Name]
			if !ok {
				t.Fatal("the command has no row in a workTable; add one with the largest state and input that a tenant can give it")
			}
			t.Run("crowd", func(t *testing.T) { golden.compare(t, crowded.open(t, all[o.Name]).check(o)) })
			for _, c := range cases {
				t.Run(c.name, func(t *testing.T) {
					base := crowded
					if c.sparse {
						base = sparse
					}
					w := base.open(t, all[o.Name])
					c.grow(w)
					golden.compare(t, w.check(o))
				})
			}
		})
	}
}
