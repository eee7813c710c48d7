package op

// Kind defines how an operation runs.
type Kind uint8

const (
	// KindCommand changes state through an entry of the Raft log.
	KindCommand Kind = iota
	// KindQuery reads the state at one revision.
	KindQuery
	// KindLocal returns information about the node that receives the call, or about the cluster.
	KindLocal
	// KindStream returns a stream of unlimited length. Its audit entry is committed before the
	// first byte.
	KindStream
)

func (k Kind) String() string { return [...]string{"command", "query", "local", "stream"}[k] }

// Command is an operation that changes state.
type Command[In, Out any] struct{ *Operation }

// Query is an operation that reads state.
type Query[In, Out any] struct{ *Operation }

// NewCommand declares a command and adds it to set.
func NewCommand[In, Out any](set *Set, s Spec[In, Out], handle func(tx *Tx, in In) (Out, error)) Command[In, Out] {
	o := declare(set, KindCommand, &s)
	o.command = func(tx *Tx, in any) (any, error) { return handle(tx, in.(In)) }
	return Command[In, Out]{o}
}

// NewQuery declares a query and adds it to set.
func NewQuery[In, Out any](set *Set, s Spec[In, Out], handle func(v *View, in In) (Out, error)) Query[In, Out] {
	o := declare(set, KindQuery, &s)
	setAnswer(o, func(v *View, in any) (any, error) { return handle(v, in.(In)) })
	return Query[In, Out]{o}
}

// NewLocal declares an operation on the node that receives the call. The node supplies the handler.
func NewLocal[In, Out any](set *Set, s Spec[In, Out]) Query[In, Out] {
	return Query[In, Out]{declare(set, KindLocal, &s)}
}

// NewComposite declares an operation that the receiving node answers by running other queries with the caller's credential. If bodyLimit
// is not 0, it takes a streamed body of up to that many bytes, and its input embeds Buffered.
func NewComposite[In, Out any](set *Set, s Spec[In, Out], bodyLimit int64) Query[In, Out] {
	o := declare(set, KindLocal, &s)
	o.Composite = true
	if bodyLimit > 0 {
		o.Intake = func(*View, any) (Admission, error) { return Admission{Limit: bodyLimit, Buffer: true}, nil }
	}
	return Query[In, Out]{o}
}

// NewStream declares an operation that returns a stream of bytes (Reply.Stream).
func NewStream[In any](set *Set, s Spec[In, Raw]) Query[In, Raw] {
	return Query[In, Raw]{declare(set, KindStream, &s)}
}
