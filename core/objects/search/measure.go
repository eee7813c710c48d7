package search

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// Function computes one value from the values of many objects at a path.
type Function string

// The functions. They are named like their parameters.
const (
	Sum Function = "sum"
	Min Function = "min"
	Max Function = "max"
	Avg Function = "avg"
)

// maxMeasured is the number of paths that one function takes.
const maxMeasured = 4

// Measure is a function of a path, which is written as the caller wrote it.
type Measure struct {
	Function Function
	Path     string
	// input is an index of Tally.inputs.
	input int
}

// input is an expression that measures read.
type input struct {
	path string
	// position is its place among the selected values.
	position int
	// sums and compares report whether its measures need the sum, and the least and the greatest value.
	sums, compares bool
	// value and amount belong to the current object. The amount is valid if isNumber is set.
	value    Value
	amount   amount
	isNumber bool
	// skipped reports that a sum has skipped a value other than null.
	skipped bool
}

// summary has the sum and the extremes of the values of one input in one group.
type summary struct {
	sum             amount
	numbers         uint64
	least, greatest Value
}

// The work of a number that machine integers do not hold, and the most memory that it adds to a sum.
const (
	workPerDecimal = 96
	decimalBytes   = 512
)

// bytesPerWork is the number of bytes that one unit of work compares or copies.
const bytesPerWork = 32

// Measure adds a function of some expressions, with commas between them.
func (t *Tally) Measure(function Function, paths string) *fault.Fault {
	s := newScanner(paths, string(function))
	s.entries(maxMeasured, "paths", "data.net,data.tax", func() {
		m := t.measure(s, function, string(function))
		if s.fault == nil {
			t.measures = append(t.measures, m)
		}
	})

	return s.fault
}

// measure scans the argument of a function in a parameter.
func (t *Tally) measure(s *scanner, function Function, parameter string) Measure {
	start := s.skipSpace()
	e := s.expression()
	if s.fault != nil {
		return Measure{}
	}

	role := Read
	if function == Sum || function == Avg {
		role = Summed
	}

	t.query.mention(parameter, e, role)

	return Measure{function, strings.TrimSpace(s.text[start:s.at]), t.inputFor(function, e)}
}

// inputFor returns the index of the input of an expression, and prepares it for a function.
func (t *Tally) inputFor(function Function, e expression) int {
	path := e.String()
	i := slices.IndexFunc(t.inputs, func(in input) bool { return in.path == path })
	if i < 0 {
		i = len(t.inputs)
		t.inputs = append(t.inputs, input{path: path, position: t.query.selectExpression(e)})
		t.total.summaries = append(t.total.summaries, summary{})
	}

	if function == Sum || function == Avg {
		t.inputs[i].sums = true
	} else {
		t.inputs[i].compares = true
	}
	return i
}

// Measures returns the measures in the order of Group.Results.
func (t *Tally) Measures() []Measure { return t.measures }

// Warning returns a warning if a sum has skipped a value other than null, or else "".
func (t *Tally) Warning() string {
	for _, in := range t.inputs {
		if in.skipped {
			return fmt.Sprintf("sum and avg have skipped values at %s that are not numbers, such as texts and lists; store one number at a path without a list", in.path)
		}
	}
	return ""
}

// read takes the value of the current object.
func (in *input) read(v Value) {
	in.value = v
	if in.sums {
		in.isNumber = in.amount.set(v)
		in.skipped = in.skipped || !in.isNumber && len(v) > 0
	}
}

// add adds the current value of an input. It returns its work, and the number of bytes by which the summary has grown.
func (s *summary) add(in *input) (work, grown int) {
	if in.isNumber {
		if in.amount.rest != nil {
			work = workPerDecimal
			if s.sum.rest == nil {
				grown = decimalBytes
			}
		}
		s.sum.add(&in.amount)
		s.numbers++
	}
	if !in.compares || !in.value.Scalar() {
		return work, grown
	}
	before := cap(s.least) + cap(s.greatest)
	if s.least == nil || bytes.Compare(in.value, s.least) < 0 {
		s.least = append(s.least[:0], in.value...)
	}
	if bytes.Compare(in.value, s.greatest) > 0 {
		s.greatest = append(s.greatest[:0], in.value...)
	}

	return work + len(in.value)/bytesPerWork, grown + cap(s.least) + cap(s.greatest) - before
}

// size returns about the number of bytes of a summary.
func (s *summary) size() int {
	const empty = 80
	size := empty + cap(s.least) + cap(s.greatest)
	if s.sum.rest != nil {
		size += decimalBytes
	}
	return size
}

func (s *summary) result(function Function) Value {
	switch {
	case function == Min:
		return s.least
	case function == Max:
		return s.greatest
	case function == Sum:
		return s.sum.decimal().value()
	case s.numbers == 0:
		return nil
	}
	return s.sum.decimal().dividedBy(s.numbers).value()
}
