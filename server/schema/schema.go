// Package schema compiles and evaluates JSON Schemas for core/registry/contract. All work is counted in steps, in an order that
// depends only on the schema and the data, so every node gives the same answer.
package schema

import (
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// cacheBytes limits the compiled schemas of a node. A compiled schema keeps at most bytesPerStep for each step of its compilation.
const (
	cacheBytes   = 128 << 20
	bytesPerStep = 8
)

// Validator implements contract.Validator. It is safe for concurrent use.
type Validator struct {
	mu    sync.Mutex // guards what follows
	cache *simplelru.LRU[contract.SchemaKey, compiled]
	bytes int
}

// compiled is a schema, and the steps that its compilation took. It is never changed.
type compiled struct {
	root     *node
	steps    int
	defaults defaults
}

// New returns a Validator with an empty cache.
func New() *Validator {
	v := &Validator{}
	// NewLRU fails only for sizes below 1.
	v.cache, _ = simplelru.NewLRU(1<<30, func(_ contract.SchemaKey, c compiled) { v.bytes -= c.steps * bytesPerStep })
	return v
}

// Compile implements contract.Validator.
func (v *Validator) Compile(s contract.Schema, turn op.Turn) *fault.Fault {
	_, f := v.load(s, turn)
	return f
}

// Validate implements contract.Validator.
func (v *Validator) Validate(s contract.Schema, data canon.Value, budget *contract.Budget) ([]fault.Item, *fault.Fault) {
	if budget.Available() <= 0 {
		return nil, exhausted(0)
	}
	c, f := v.load(s, budget.Turn)
	if f != nil {
		return nil, f
	}
	budget.SpendOnce(s, c.steps)
	available := budget.Available()
	errors, steps := evaluate(c.root, &data, "/data", s.AssertFormats, available, budget.Turn)
	budget.Spend(steps)
	if steps > available && len(errors) == 0 {
		return nil, exhausted(available)
	}
	return errors, nil
}

func exhausted(available int) *fault.Fault {
	if available < contract.Steps {
		return fault.New(fault.EvaluationLimit, "validating all objects of this call takes too many steps; send fewer objects in one call")
	}
	return fault.New(fault.EvaluationLimit, "validating the data against the schema takes too many steps; simplify the schema, or send less data")
}

// load returns a compiled schema. A compilation yields at the turn, unless that is nil.
func (v *Validator) load(s contract.Schema, turn op.Turn) (compiled, *fault.Fault) {
	v.mu.Lock()
	c, ok := v.cache.Get(s.Key())
	v.mu.Unlock()
	if ok {
		return c, nil
	}
	if turn != nil {
		turn.Use(2 * canon.ParsedSize(s.Text)) // the document and its compiled form
	}
	c, f := compile(s, turn)
	if f != nil {
		return c, f
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.cache.Contains(s.Key()) {
		v.cache.Add(s.Key(), c)
		for v.bytes += c.steps * bytesPerStep; v.bytes > cacheBytes; {
			v.cache.RemoveOldest()
		}
	}
	return c, nil
}
