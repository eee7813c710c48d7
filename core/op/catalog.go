package op

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/state"
)

// Catalog contains the operations of a program, indexed by name, and the wiring between their layers.
type Catalog struct {
	list      []*Operation
	byName    map[string]*Operation
	entities  []*Entity
	deadlines []Deadline
	freezing  []Freezing
	wiring    *state.Wiring
}

// NewCatalog returns a catalog that describes the operations in sets, for example to a client. It has no wiring, so it cannot run
// them. It panics if a name is declared twice.
func NewCatalog(sets ...*Set) *Catalog {
	c := &Catalog{byName: map[string]*Operation{}}
	for _, s := range sets {
		c.addEntities(s)
		c.addDeadlines(s)
		c.addFreezing(s)
		for _, o := range s.operations {
			if c.byName[o.Name] != nil {
				panic(fmt.Sprintf("op: %s is declared at %s and again", o.Name, o.Source()))
			}
			c.byName[o.Name] = o
			c.list = append(c.list, o)
		}
	}
	slices.SortStableFunc(c.list, func(a, b *Operation) int { return strings.Compare(a.Name, b.Name) })
	return c
}

// NewWiredCatalog returns a catalog that can run the operations in sets. wiring is the argument of state.NewWiring, whose error it
// returns if a callback is missing.
func NewWiredCatalog(wiring any, sets ...*Set) (*Catalog, error) {
	w, err := state.NewWiring(wiring)
	if err != nil {
		return nil, err
	}
	own := state.LayerOf[Wiring](w)
	for _, s := range sets {
		own.declared = append(own.declared, s.declared...)
	}
	c := NewCatalog(sets...)
	c.wiring, own.operations = w, c.list
	return c, nil
}

// Wiring returns the wiring for views and batches; nil for a catalog of NewCatalog.
func (c *Catalog) Wiring() *state.Wiring { return c.wiring }

// Lookup returns the operation with the given name.
func (c *Catalog) Lookup(name string) (*Operation, bool) {
	o, ok := c.byName[name]
	return o, ok
}

// Operations returns all operations, sorted by name.
func (c *Catalog) Operations() []*Operation { return slices.Clone(c.list) }

// Call runs the command on r.
func (c Command[In, Out]) Call(ctx context.Context, r Runner, in In) (Out, error) {
	var out Out
	err := send(ctx, r, c.Operation, in, &out)
	return out, err
}

// Call runs the query on r.
func (q Query[In, Out]) Call(ctx context.Context, r Runner, in In) (Out, error) {
	var out Out
	err := send(ctx, r, q.Operation, in, &out)
	return out, err
}

func send(ctx context.Context, r Runner, o *Operation, in, out any) error {
	raw, err := Marshal(in)
	if err != nil {
		return err
	}
	reply, err := r.Run(ctx, &Call{Op: o.Name, Operation: o, Input: raw})
	if err != nil {
		return err
	}
	if raw, ok := out.(*Raw); ok && reply.Raw != nil {
		*raw = *reply.Raw
		return nil
	}
	if raw, ok := out.(*Raw); ok && reply.Download != nil {
		defer reply.Stream.Close() //nolint:errcheck // it only ends the stream
		raw.ContentType = reply.Download.ContentType
		raw.Body, err = io.ReadAll(reply.Stream)
		return err
	}
	if len(reply.Output) == 0 {
		return nil
	}
	return Unmarshal(reply.Output, out)
}

// JSONAppender is implemented by outputs that encode their own JSON for speed. The bytes must equal
// the default encoding, since results are stored.
type JSONAppender interface{ AppendJSON(b []byte) []byte }

// Marshal returns the JSON encoding of an input or output, without HTML escaping.
func Marshal(v any) (JSON, error) {
	if a, ok := v.(JSONAppender); ok {
		return a.AppendJSON(make([]byte, 0, 1<<10)), nil
	}
	if page, ok := v.(interface {
		appenders(whole any) ([]JSONAppender, Page[Nothing])
	}); ok {
		if items, rest := page.appenders(v); len(items) > 0 {
			return marshalPage(items, rest)
		}
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, fmt.Errorf("op: encode %T: %w", v, err)
	}
	return bytes.TrimRight(b.Bytes(), "\n"), nil
}

// Wide is a state that can have more JSON names than canon.Parse accepts; see ManyNames.
type Wide interface{ IsWide() bool }

// MarshalCanonical returns the canonical JSON of a value, from which digests are computed.
func MarshalCanonical(v any) ([]byte, error) {
	if raw, encoded := v.(JSON); encoded {
		if b, f := canon.Canonical(raw); f == nil {
			return b, nil
		}
	}
	raw, err := Marshal(v)
	if err != nil {
		return nil, err
	}
	if wide, ok := v.(Wide); ok && wide.IsWide() {
		parsed, f := canon.ParseLarge(raw)
		return parsed.Append(nil), f.ErrorOrNil()
	}
	b, f := canon.Canonical(raw)
	if f != nil {
		return nil, f
	}
	return b, nil
}

// Unmarshal decodes an output. It ignores unknown members, so that clients work with newer nodes.
func Unmarshal(raw JSON, v any) error {
	if err := json.Unmarshal(raw, v); err != nil {
		return fmt.Errorf("op: decode %T: %w", v, err)
	}
	return nil
}

// Nothing is the output of operations that return no data.
type Nothing struct{}
