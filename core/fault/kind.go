package fault

// Kind is a fault that nodes tell apart from others with the same code, for example to repeat a command. Its name travels between
// nodes with the fault, and callers never see it.
type Kind struct {
	// Name identifies the kind, and must never change.
	Name string
	Code Code
	// Detail is the text for callers. Earlier releases send no name and recognize the kind by this text, so it must not change while a
	// cluster can have nodes of them.
	Detail string
}

// New returns a fault of the kind.
func (k Kind) New() *Fault { return &Fault{Code: k.Code, Detail: k.Detail, kind: k.Name} }

// Matches reports whether the outermost fault in the chain of err is of the kind.
func (k Kind) Matches(err error) bool {
	f, ok := Of(err)
	if !ok || f.Code != k.Code {
		return false
	}
	if f.kind == "" { // a node of an earlier release has sent or forwarded it
		return f.Detail == k.Detail
	}
	return f.kind == k.Name
}
