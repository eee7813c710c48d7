package schema

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/registry/contract"
)

// Fill implements contract.Validator.
func (v *Validator) Fill(all []contract.Schema, data canon.Value, budget *contract.Budget) (canon.Value, *fault.Fault) {
	var roots []*template
	for _, s := range all {
		c, f := v.load(s, budget.Turn)
		if f != nil {
			return data, f
		}

		budget.SpendOnce(s, c.steps)
		if c.defaults.root != nil {
			roots = append(roots, c.defaults.root)
		}
	}

	if roots == nil {
		return data, nil
	}

	return filled(budget, func(f *filler) canon.Value { return f.fill(data, roots) })
}

// CheckDefaults implements contract.Validator.
func (v *Validator) CheckDefaults(s contract.Schema, budget *contract.Budget) (problems []fault.Item) {
	c, f := v.load(s, budget.Turn)
	if f != nil {
		return nil
	}

	var fields []*template
	used := map[*template]bool{}
	if _, f := filled(budget, func(f *filler) canon.Value {
		fields = f.fieldsBelow(c.defaults.root)
		for _, t := range f.expand(fields) {
			used[t] = true
		}

		return canon.Value{}
	}); f != nil {
		return nil
	}

	for _, t := range c.defaults.all {
		if !used[t] {
			problems = append(problems, fault.Item{Pointer: t.at, Code: contract.DefaultUnused})
		}
	}

	for _, field := range fields {
		if problem, ok := checkDefault(field, s.AssertFormats, budget); ok && !slices.Contains(problems, problem) {
			problems = append(problems, problem)
		}
	}

	return problems
}

// checkDefault returns the first violation of the value that an absent field gets, if there is one.
func checkDefault(field *template, formats bool, budget *contract.Budget) (fault.Item, bool) {
	var source *template
	value, f := filled(budget, func(f *filler) (value canon.Value) {
		if source = f.sourceOf([]*template{field}); source != nil {
			value = f.instantiate(source, []*template{field})
		}

		return value
	})
	if source == nil || fault.Is(f.ErrorOrNil(), fault.EvaluationLimit) {
		return fault.Item{}, false
	}

	problem := fault.Item{Pointer: source.at, Code: contract.DefaultInvalid}
	if f != nil {
		problem.Detail = "is too large"
		return problem, true
	}

	errors, steps := evaluate(field.node, &value, "", formats, budget.Available(), budget.Turn)
	budget.Spend(steps)
	if len(errors) == 0 {
		return fault.Item{}, false
	}

	problem.Detail = errors[0].Detail
	if errors[0].Pointer != "" {
		problem.Detail = "has " + errors[0].Pointer + ", which " + errors[0].Detail
	}

	return problem, true
}

// filler adds defaults to data. It ends early by a panic with stop.
type filler struct {
	// evaluation counts the steps.
	evaluation
	// added is the number of bytes that it has added.
	added int
	// open are the defaults within which it is adding further ones.
	open []*template
}

// filled returns the canonical form of the value that a filler makes, or a fault if it exceeds a limit.
func filled(budget *contract.Budget, run func(f *filler) canon.Value) (value canon.Value, failure *fault.Fault) {
	available := max(budget.Available(), 0)
	f := &filler{evaluation: evaluation{left: available, turn: budget.Turn, yieldAt: max(available-stepsPerYield, 0)}}

	defer func() {
		p := recover()
		if p != nil && p != (stop{}) {
			panic(p)
		}

		budget.Spend(available - f.left)
		if p != nil && f.left < 0 {
			failure = exhausted(available)
		} else if p != nil {
			failure = contract.TooLargeWithDefaults()
		}
	}()

	value = run(f)
	if f.added == 0 {
		return value, nil
	}

	text := value.Append(nil)
	f.spend(len(text) / 8)
	if value, failure = canon.Parse(text); failure != nil || len(text) > contract.MaxData { // Parse sorts the new members
		return value, contract.TooLargeWithDefaults()
	}

	return value, nil
}

// expand returns some templates with those that apply to the same value. An outer one precedes those that it refers to.
func (f *filler) expand(templates []*template) (all []*template) {
	if len(templates) == 1 && templates[0].same == nil {
		return templates
	}

	seen := map[*template]bool{}
	var add func(t *template)
	add = func(t *template) {
		f.spend(4)
		if seen[t] {
			return
		}

		seen[t] = true
		all = append(all, t)
		for _, same := range t.same {
			add(same)
		}
	}

	for _, t := range templates {
		add(t)
	}

	return all
}

// fill returns a value with the defaults of some templates. New members follow the others.
func (f *filler) fill(v canon.Value, templates []*template) canon.Value {
	switch {
	case len(templates) == 0:
		return v
	case v.Kind == canon.Object:
		return f.fillObject(v, f.expand(templates))
	case v.Kind == canon.Array:
		return f.fillList(v, f.expand(templates))
	}

	return v
}

func (f *filler) fillList(list canon.Value, templates []*template) canon.Value {
	list.Elems = slices.Clone(list.Elems)
	for i, item := range list.Elems {
		f.spend(1 + len(templates))

		var inner []*template
		for _, t := range templates {
			next := t.rest
			if i < len(t.first) {
				next = t.first[i]
			}

			if next != nil {
				inner = append(inner, next)
			}
		}

		list.Elems[i] = f.fill(item, inner)
	}

	return list
}

func (f *filler) fillObject(object canon.Value, templates []*template) canon.Value {
	var absent []string
	byName := map[string][]*template{}

	for _, t := range templates {
		for _, p := range t.properties {
			f.spend(4)
			if byName[p.name] == nil && !f.has(&object, p.name) {
				absent = append(absent, p.name)
			}

			byName[p.name] = append(byName[p.name], p.template)
		}
	}

	object.Members = slices.Clone(object.Members)
	for i, m := range object.Members {
		f.spend(1 + len(templates)*(1+len(m.Name)/64))

		inner := byName[m.Name]
		for _, t := range templates {
			if t.others != nil && !t.declared[m.Name] {
				inner = append(inner, t.others)
			}
		}

		object.Members[i].Value = f.fill(m.Value, inner)
	}

	for _, name := range absent {
		if source := f.sourceOf(byName[name]); source != nil {
			f.added += len(name)
			object.Members = append(object.Members, canon.Member{Name: name, Value: f.instantiate(source, byName[name])})
		}
	}

	return object
}

// sourceOf returns the template whose default an absent field gets; nil if it gets none. A default is not repeated
// within itself, since a recursive schema would never end.
func (f *filler) sourceOf(field []*template) *template {
	f.spend(len(f.open))

	all := f.expand(field)
	i := slices.IndexFunc(all, func(t *template) bool { return t.value != nil })
	if i < 0 || slices.Contains(f.open, all[i]) {
		return nil
	}

	return all[i]
}

// instantiate returns a default, with the defaults of the fields within it.
func (f *filler) instantiate(source *template, field []*template) canon.Value {
	f.added += len(source.value)
	if f.added > contract.MaxData {
		panic(stop{})
	}

	f.spend(8 + len(source.value))
	value, _ := canon.ParseLarge(source.value) // it is a part of the schema

	f.open = append(f.open, source)
	value = f.fill(value, field)
	f.open = f.open[:len(f.open)-1]

	return value
}

// fieldsBelow returns the templates of all properties that a template leads to. It may be nil.
func (f *filler) fieldsBelow(root *template) (fields []*template) {
	seen := map[*template]bool{nil: true}
	for pending := []*template{root}; len(pending) > 0; pending = pending[1:] {
		f.spend(4)

		t := pending[0]
		if seen[t] {
			continue
		}

		seen[t] = true
		pending = append(append(append(pending, t.same...), t.first...), t.rest, t.others)
		for _, p := range t.properties {
			fields = append(fields, p.template)
			pending = append(pending, p.template)
		}
	}

	return fields
}
