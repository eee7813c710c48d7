package fsm_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
)

// failure selects how an operation fails, or the size of its output.
type failure struct {
	How  string `json:"how"`
	Size int    `json:"size"`
}

type failed struct {
	Text string `json:"text,omitempty"`
}

var _ = op.NewCommand(probing, op.Spec[failure, failed]{
	Name: "fail", Summary: "Fail in a chosen way.", Access: op.Anyone("create"), Undo: op.Final("it is a probe"),
}, func(tx *op.Tx, in failure) (failed, error) {
	text := strings.Repeat("x", in.Size)
	tx.Record(op.Record{Action: "create", Entity: "probe", TargetID: "probe"})
	switch in.How {
	case "panic":
		probes.Put(tx.Tx, &probe{Name: "half"})
		var none []int
		return failed{}, errors.New(text[none[0]:])
	case "engine":
		panic(&state.EngineError{Err: storage.ErrClosed})
	case "error":
		return failed{}, errors.New("not a fault")
	case "key":
		probes.Put(tx.Tx, &probe{Name: text})
	case "value":
		probes.Put(tx.Tx, &probe{Text: text})
	case "deny":
		return failed{}, &op.AccessDenied{Fault: fault.New(fault.PermissionDenied, "no"), Action: "create", Target: op.Target{Entity: "probe", ID: urn.ID(text)}}
	}
	return failed{Text: text}, nil
})

// A command that fails because of a bug, or that no engine could store, is rejected. It
// changes nothing, and the machine continues.
func TestDefectsAreRefused(t *testing.T) {
	for _, c := range []struct {
		input   string
		code    fault.Code
		defects int
	}{
		{`{"how":"panic","size":0}`, fault.Internal, 1},
		{`{"how":"error","size":0}`, fault.Internal, 1},
		{`{"how":"key","size":65000}`, fault.LimitExceeded, 0},
		{`{"how":"value","size":600000}`, fault.LimitExceeded, 0},
	} {
		t.Run(c.input, func(t *testing.T) {
			l := found(t)
			var defects []*fsm.Defect
			l.Defects = func(d *fsm.Defect) { defects = append(defects, d) }
			before := l.Head()
			_, refused := l.apply(byRoot(create, alice, "probe.fail", c.input))
			if f := refused[0]; f == nil || f.Code != c.code {
				t.Fatalf("ends with %v, want %s", f, c.code)
			}
			if after := l.Head(); after.Revision != before.Revision+1 || after.Sequence != before.Sequence {
				t.Errorf("%d revisions and %d records are left", after.Revision-before.Revision-1, after.Sequence-before.Sequence)
			}
			if len(defects) != c.defects {
				t.Fatalf("%d defects are reported, want %d", len(defects), c.defects)
			}
			if c.defects > 0 && defects[0].Operation != op.Batch {
				t.Errorf("the defect is reported of %s", defects[0].Operation)
			}
			if _, refused := l.apply(byRoot(create, alice)); refused[0] != nil {
				t.Errorf("the next command: %v", refused[0])
			}
		})
	}
}

// Damage of the engine is not a bug of the operation, since other replicas succeed.
func TestDamageStopsTheMachine(t *testing.T) {
	l := found(t)
	if _, err := l.Apply(l.index+1, 1, &entry.Entry{Format: entry.Format, Commands: []entry.Command{byRoot("probe.fail", `{"how":"engine","size":0}`)}}); !errors.Is(err, storage.ErrClosed) {
		t.Errorf("apply: %v", err)
	}
}

// Outputs of any size are stored and returned for repeated calls.
func TestLargeResultsAreRepeated(t *testing.T) {
	for _, sizes := range [][2]string{{"600000", "1"}, {"1", "600000"}, {"200000", "1700000"}, {"524000", "100"}, {"524200", "0"}} {
		for _, level := range []uint64{1, 6} {
			t.Run(fmt.Sprint(sizes[0], " and ", sizes[1], " at level ", level), func(t *testing.T) {
				l := foundAt(t, memdb.New(), level)
				once := byRoot("probe.fail", `{"how":"","size":`+sizes[0]+`}`, "probe.fail", `{"how":"","size":`+sizes[1]+`}`)
				once.Idempotency = &entry.Idempotency{Key: [32]byte{1}, Digest: [32]byte{2}}
				first, refused := l.apply(once)
				if refused[0] != nil {
					t.Fatal(refused[0])
				}
				again, refused := l.apply(once)
				if refused[0] != nil || !again[0].Replayed || len(again[0].Outputs) != 2 {
					t.Fatalf("the repeat: %v, %d outputs", refused[0], len(again[0].Outputs))
				}
				for i, output := range first[0].Outputs {
					if !bytes.Equal(output, again[0].Outputs[i]) {
						t.Errorf("output %d has %d bytes, in the repeat %d", i, len(output), len(again[0].Outputs[i]))
					}
				}
				late := once
				late.Time += 25 * 60 * 60 * 1_000_000
				if out, _ := l.apply(late); out[0].Replayed {
					t.Error("a result is given after its day")
				}
			})
		}
	}
}

// Audit entries of rejected commands and the removal of old results come in addition to the
// writes of an entry's commands. The largest possible entry is still one batch of the engine.
func TestTheLargestEntryFitsTheEngine(t *testing.T) {
	l := found(t)
	const most = 256 // a leader puts no more commands into one entry
	result := func(i int, at state.Time, input string) entry.Command {
		c := byRoot("probe.fail", input)
		c.Time, c.Idempotency = at, &entry.Idempotency{Key: [32]byte{byte(i >> 8), byte(i)}}
		return c
	}
	for i := range 40 {
		l.apply(result(i, 2_000_000, `{"how":"","size":700000}`))
	}
	commands := make([]entry.Command, most)
	for i := range commands {
		commands[i] = byRoot("probe.fail", `{"how":"deny","size":60000}`)
		commands[i].RequestID, commands[i].Trace.Client = strings.Repeat("r", 128), strings.Repeat("c", 128)
		if i < 5 {
			commands[i] = byRoot("probe.write", `{"rows":4,"size":500000}`)
		}
		commands[i].Time = 90_000_000_000
	}
	before := l.Head().Sequence
	_, refused := l.apply(commands...)
	for i, f := range refused {
		if want := i >= 3; want != (f != nil) {
			t.Fatalf("command %d ends with %v", i, f)
		}
	}
	if n := l.Head().Sequence - before; n != most-2 {
		t.Errorf("%d records, want one for each command that had room", n)
	}
}
