package objects

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// RevertPlan is the result of PlanReverts.
type RevertPlan struct {
	// Blocked has the result for each command.
	Blocked []Blocked

	tx       *op.Tx
	commands [][]RevertedChange
	// objects are the distinct objects of the commands.
	objects  []*Revert
	question op.Question
	sealed   bool
	// done is the simulation once it has run, and results are its own results, with the paths.
	done    *simulation
	results []Blocked
}

// PlanReverts reverts some commands, newest first, without writing. Each has at most one change of an object. The
// Revert of each object then has the result of the commands that are not blocked.
func PlanReverts(tx *op.Tx, commands [][]RevertedChange) (*RevertPlan, error) {
	p := &RevertPlan{tx: tx, commands: commands, sealed: SealingOf(tx).On}
	seen := map[*Revert]bool{}
	for _, changes := range commands {
		for _, c := range changes {
			if r := c.object; !seen[r] {
				seen[r] = true
				p.objects = append(p.objects, r)
				r.target = standingOf(r.header)
			}
		}
	}

	decided, err := p.decide()
	if err != nil {
		return nil, err
	}

	p.Blocked = decided.Blocked
	for i, changes := range commands {
		for j := 0; j < len(changes) && p.Blocked[i].Obstacle == NoObstacle; j++ {
			changes[j].addToObject()
		}
	}

	for i, r := range p.objects {
		r.settled = decided.Settled[i]
		p.setTexts(r)
	}

	return p, nil
}

func (c *RevertedChange) addToObject() {
	r := c.object
	r.target, _ = c.revertStanding(r.target)
	r.isUncreated = c.creates
	for _, x := range c.versions {
		r.versions = append(r.versions, x.Number)
		r.revertsUndo = r.revertsUndo || x.isUndo()
	}
}

// revertDecision is the result of a simulation without any content: one Blocked for each command, and one Settled for
// each object.
type revertDecision struct {
	Blocked []Blocked `cbor:"1,keyasint"`
	Settled []Settled `cbor:"2,keyasint"`
}

// decide runs the simulation. For sealed content, the log has its decision.
func (p *RevertPlan) decide() (decided revertDecision, _ error) {
	if !p.sealed || len(p.commands) == 0 {
		if err := p.simulate(sourceIn(p.tx.View())); err != nil {
			return decided, err
		}

		return p.decision(), nil
	}

	p.question = op.Subject{}.Question(p.describe()...)
	answer, err := p.tx.Ask(p.question, func(r *op.Rehearsal) ([]byte, error) {
		if err := p.simulate(rehearsedSource(p.tx, r)); err != nil {
			return nil, err
		}

		return state.Marshal(p.decision())
	})
	if err != nil {
		return decided, err
	}

	if err := state.Unmarshal(answer, &decided); err != nil {
		return decided, fmt.Errorf("objects: decode an answer: %w", err)
	}

	return decided, nil
}

// decision returns the result of the simulation, which has run.
func (p *RevertPlan) decision() revertDecision {
	settled := func(r *Revert) Settled { return p.done.copyOf(r).settled }

	return revertDecision{Blocked: p.results, Settled: slicesx.Map(p.objects, settled)}
}

// simulate runs the plan, unless it has run.
func (p *RevertPlan) simulate(source contentSource) (err error) {
	if p.done != nil {
		return nil
	}

	s := &simulation{source: source}
	if p.results, err = s.run(p.commands); err == nil {
		p.done = s
	}

	return err
}

// describe returns everything that the results depend on.
func (p *RevertPlan) describe() []string {
	about := []string{"revert plan"}
	for _, changes := range p.commands {
		about = append(about, strconv.Itoa(len(changes)))
		for _, c := range changes {
			about = append(about, fmt.Sprint(c.object.header.ID, c.before, c.after, c.creates, c.version, len(c.versions)))
		}
	}

	for _, r := range p.objects {
		about = append(about, r.describe(p.tx)...)
		about = append(about, fmt.Sprint(r.WasSettled))
	}

	return about
}

// describe returns the state of the object, as far as a plan depends on it.
func (r *Revert) describe(v state.View) []string {
	commitment := current(v, r.header).Commitment
	about := []string{fmt.Sprint(r.header.ID, r.header.Version, standingOf(r.header), r.KeepsOwner), string(commitment[:])}
	for _, mask := range r.masks {
		about = append(about, mask.Encode())
	}

	for _, field := range r.renamed {
		about = append(about, field.Key())
	}

	return about
}

// setTexts sets the new content of an object. Its name does not depend on the other objects, so a second plan of the
// command needs no second ciphertext.
func (p *RevertPlan) setTexts(r *Revert) {
	if !r.Updates() && !r.revertsFirstWrite() {
		return
	}

	r.live = current(p.tx, r.header).UnmaskedText(p.tx)
	if len(r.versions) == 0 { // only the mark of a draft changes
		r.data = r.live
		return
	}

	if !p.sealed {
		r.data = op.PlainText(p.done.copies[r].data)
		r.record = op.PlainText(p.done.record(r))

		return
	}

	about := append(r.describe(p.tx), fmt.Sprint(r.versions))
	hidden := func(name string, text func() []byte) op.Text {
		question := op.Subject{}.Question(append([]string{name}, about...)...)

		return op.HiddenText(question, func(rehearsal *op.Rehearsal) ([]byte, error) {
			if err := p.simulate(rehearsedSource(p.tx, rehearsal)); err != nil {
				return nil, err
			}

			return text(), nil
		})
	}
	r.data = hidden("revert", func() []byte { return p.done.copies[r].data })
	r.record = hidden("revert record", func() []byte { return p.done.record(r) })
}

// WithPaths returns the fault for a blocked command, with the paths that have changed since. For sealed content, the
// rehearsal refuses the call, so that they stay out of the log.
func (p *RevertPlan) WithPaths(command int, f *fault.Fault) error {
	located := func() *fault.Fault {
		for _, path := range p.results[command].Paths() {
			f = f.At(fault.Item{Pointer: path, Code: string(f.Code), Detail: "has changed since"})
		}

		return f
	}
	if !p.sealed {
		return located()
	}

	question := op.Subject(p.question).Question("paths", strconv.Itoa(command))
	_, err := p.tx.Ask(question, func(r *op.Rehearsal) ([]byte, error) {
		if err := p.simulate(rehearsedSource(p.tx, r)); err != nil {
			return nil, err
		}

		return nil, op.Refusal{Fault: located()}
	})

	return err
}

// maxConflictPaths is the number of paths that a conflict names.
const maxConflictPaths = 8

// Paths returns the first paths that have changed since, such as /data/status. A result of PlanReverts may lack them.
func (b Blocked) Paths() (texts []string) {
	for _, path := range b.paths[:min(len(b.paths), maxConflictPaths)] {
		texts = append(texts, "/data/"+strings.Join(slicesx.Map(path, canon.Pointer), "/"))
	}

	return texts
}

// PreviewReverts is PlanReverts for a query, and returns only the result for each command.
func PreviewReverts(v *op.View, commands [][]RevertedChange) ([]Blocked, error) {
	return (&simulation{source: sourceIn(v)}).run(commands)
}
