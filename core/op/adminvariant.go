package op

import "strings"

// AdminQuery declares an administrative variant of a query, with its own route and the prefix
// admin_ in its name. It allows only holders of the given permissions, the least powerful first,
// and rejects all other callers before it looks at the target.
func AdminQuery[In, Out any](set *Set, q Query[In, Out], route string, some ...Permission) Query[In, Out] {
	return Query[In, Out]{declareVariant(set, q.Operation, 1, route, some)}
}

// AdminCommand declares an administrative variant of a command, like AdminQuery. It requires the
// feature level since.
func AdminCommand[In, Out any](set *Set, c Command[In, Out], since uint64, route string, some ...Permission) Command[In, Out] {
	return Command[In, Out]{declareVariant(set, c.Operation, since, route, some)}
}

func declareVariant(set *Set, first *Operation, since uint64, route string, some []Permission) *Operation {
	o := *first
	o.variantOf, o.Since, o.Aliases = first, since, nil
	o.Verb = "admin_" + first.Verb
	o.Name = o.Noun + "." + o.Verb
	o.Method, o.Path, _ = strings.Cut(route, " ")
	setAccess(&o, Access{kind: ruleHolds, action: first.Action, permissions: some, target: first.rule.target, gated: true, imposed: first.rule.imposed})
	o.Source = declarationSource()
	set.operations = append(set.operations, &o)
	return &o
}
