package guards

import (
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// problemsOfDefaults returns the problems of the default keywords by their pointers, if the contract applies them. The
// operation must have contract.Needs.
func problemsOfDefaults(v *op.View, c *contract.Contract) map[string]fault.Item {
	if !c.Defaults {
		return nil
	}

	problems := map[string]fault.Item{}
	for _, problem := range c.CheckDefaults(op.UseIn[contract.Validator](v), &contract.Budget{Turn: op.TurnOf(v)}) {
		problems[problem.Pointer] = problem
	}

	return problems
}

// checkDefault reports a default keyword that has a problem.
func (x *schemaSearch) checkDefault(held subschema) {
	x.refuses = x.refuses || x.contract.Defaults // a schema that only fills fields is not a mistake
	if len(x.defaults) == 0 {
		return
	}

	switch problem := x.defaults[held.pointer()]; problem.Code {
	case contract.DefaultInvalid:
		detail := fmt.Sprintf("the default at %s violates its own schema: it %s", held.parent.pointer(), problem.Detail)
		x.report("default-invalid", held, detail, "correct the default, or remove it")
	case contract.DefaultUnused:
		x.ignored("default-unused", held, "because a create fills only the properties that apply to all data",
			"move it to a field below properties, outside of alternatives and conditions, or remove it")
	}
}

// ofLabel returns a finding for each path of the label that the schema does not declare.
func ofLabel(v *op.View, c *contract.Contract) (found []finding) {
	if len(c.Label) == 0 {
		return nil
	}

	f := declaredOrSampled(v, c)
	for i, text := range c.Label {
		at := "/label/" + strconv.Itoa(i)
		if path, invalid := search.ParsePath(text, at); invalid == nil {
			found = append(found, f.check([]datapath.Path{datapath.Of(path[1:]...)}, at)...)
		}
	}

	return found
}
