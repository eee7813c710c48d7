package op

import "github.com/weir-store/weir/core/fault"

// ItemError is the reason why one item of a command with SeparateItems failed.
type ItemError struct {
	Code   string        `json:"code" doc:"the error code that a call with only this item would return"`
	Detail string        `json:"detail" doc:"the problem and its fix"`
	Errors []ItemProblem `json:"errors,omitempty" doc:"the fields of the item that caused it"`

	ContractID      string   `json:"contract_id,omitempty" doc:"the contract that refused the item"`
	ContractVersion uint64   `json:"contract_version,omitempty" doc:"the version of that contract"`
	Constraint      string   `json:"constraint,omitempty" doc:"the unique constraint that refused the item"`
	Paths           []string `json:"paths,omitempty" doc:"the paths of that constraint"`
}

// ItemProblem is the problem with one member of an item.
type ItemProblem struct {
	Pointer string `json:"pointer" doc:"JSON Pointer into the item"`
	Code    string `json:"code" doc:"the kind of problem; for a contract, the keyword of the schema"`
	Detail  string `json:"detail" doc:"what is expected"`
}

// ItemErrorOf returns the error of an item for a fault whose pointers are relative to the item.
func ItemErrorOf(f *fault.Fault) ItemError {
	e := ItemError{Code: string(f.Code), Detail: f.Detail}
	for _, item := range f.Items {
		e.Errors = append(e.Errors, ItemProblem{Pointer: item.Pointer, Code: item.Code, Detail: item.Detail})
	}
	for _, m := range f.Members {
		switch m.Name {
		case "contract_id":
			e.ContractID, _ = m.Value.(string)
		case "contract_version":
			e.ContractVersion, _ = m.Value.(uint64)
		case "constraint":
			e.Constraint, _ = m.Value.(string)
		case "paths":
			e.Paths, _ = m.Value.([]string)
		}
	}
	return e
}

// IsVerdict reports whether a contract or a plugin has refused the item. Its texts then come from the basis, so an output can store them.
func (e *ItemError) IsVerdict() bool {
	return e.ContractID != "" || e.Code == string(fault.HookRefused)
}

// HookReason returns the reason of a plugin in an error; nil if it has none.
func HookReason(err error) *Sealed {
	if f, ok := fault.Of(err); ok {
		for _, m := range f.Members {
			if reason, ok := m.Value.(Sealed); ok && m.Name == fault.MemberReason {
				return &reason
			}
		}
	}
	return nil
}

// RefusedItem is an item that the receiving node removed from an input, because it is invalid or contains a secret.
type RefusedItem struct {
	Index uint64    `json:"index,omitempty" doc:"the position of the item in the request"`
	Error ItemError `json:"error" doc:"why it was removed"`
}
