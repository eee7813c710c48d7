package op

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/weir-store/weir/core/fault"
)

// Basis contains the results that a command needs and that replicas must not compute, such as the verdict of a schema
// or a keyed digest. The receiving node computes them in a Rehearsal, and the log entry carries them, ordered by question.
type Basis []Answer

const (
	// MaxBasis bounds an encoded basis, in bytes. A command has this room in addition to that for its inputs.
	MaxBasis = 1 << 20
	// maxAnswers bounds the work of a rehearsal. One operation has at most 500 objects with 14 questions each.
	maxAnswers = 7000
	// maxValues bounds the bytes of all values. The rest of MaxBasis is for questions and framing.
	maxValues = MaxBasis - 48*maxAnswers
	// maxCarried bounds the bytes of all answers of AskContent. They use the room of the inputs that they replace.
	maxCarried = 2 << 20
)

// Answer is one result in a Basis.
type Answer struct {
	Question Question `cbor:"1,keyasint"`
	// Value is the result, or a fault in JSON if Refused is set.
	Value   []byte `cbor:"2,keyasint,omitempty"`
	Refused bool   `cbor:"3,keyasint,omitempty"`
}

// Question is the digest of everything that an answer depends on.
type Question [32]byte

// Subject is the digest of the stored content that questions are about.
type Subject [32]byte

// SubjectOf hashes content, once for all questions about it.
func SubjectOf(content []byte) Subject { return sha256.Sum256(content) }

// Question returns a question about the content. The first part names the layer that asks. The others name the
// remaining inputs of the answer, which must not include the time or an ID that the command creates.
func (s Subject) Question(parts ...string) Question {
	b := append(make([]byte, 0, 256), s[:]...)
	for _, part := range parts {
		b = append(binary.AppendUvarint(b, uint64(len(part))), part...)
	}
	return sha256.Sum256(b)
}

// search returns the position of a question, and whether the basis answers it.
func (b Basis) search(q Question) (int, bool) {
	return slices.BinarySearchFunc(b, q, func(a Answer, q Question) int { return bytes.Compare(a.Question[:], q[:]) })
}

// With returns a basis that has further answers, or other values for its own.
func (b Basis) With(answers []Answer) Basis {
	b = slices.Clone(b)
	for _, a := range answers {
		if i, known := b.search(a.Question); known {
			b[i] = a
		} else {
			b = slices.Insert(b, i, a)
		}
	}
	return b
}

// Rehearsal is a run of a command on the receiving node, whose writes are discarded. It collects the basis.
type Rehearsal struct {
	// View is the state before the command, with the services of the node.
	View *View
	// Earlier is the basis of the previous rehearsal of the call. Its answers are not computed again.
	Earlier Basis
	// Texts are the content that Conceal has taken from the inputs.
	Texts [][]byte
	// Size is the number of bytes in the values of all answers of Ask; carried counts them for AskContent.
	Size, carried int
	answers       int
	// Err is the first error that prevented an answer.
	Err error
	// Refusal is the last fault that Ask returned for a Refusal.
	Refusal *fault.Fault
	// Deferred are the questions of AskLater that Earlier does not answer.
	Deferred []Deferred
	// Succeeded, unless nil, is called if no operation has failed, with their outputs and before their writes are
	// discarded.
	Succeeded func(tx *Tx, outputs [][]byte)
	// resumes reports that the rehearsal follows one with deferred questions. The answers with content are then reused too, so that the
	// questions about that content stay the same.
	resumes bool
	// local and kept have the values of Local and Kept.
	local, kept []any
}

// Resume returns the rehearsal that follows r once its deferred questions have their answers in a basis.
func (r *Rehearsal) Resume(answered Basis) *Rehearsal {
	return &Rehearsal{Earlier: answered, Texts: r.Texts, resumes: true, kept: r.kept}
}

// Local returns the value of type T that a layer keeps during one rehearsal. It starts as the zero value.
func Local[T any](r *Rehearsal) *T { return valueIn[T](&r.local) }

// Kept is Local for a value that Resume passes on.
func Kept[T any](r *Rehearsal) *T { return valueIn[T](&r.kept) }

func valueIn[T any](values *[]any) *T {
	for _, value := range *values {
		if found, ok := value.(*T); ok {
			return found
		}
	}
	added := new(T)
	*values = append(*values, added)
	return added
}

// Deferred is a question that the node answers after the rehearsal. Item has the input for that.
type Deferred struct {
	Question Question
	Item     any
}

// Refusal is the error by which the function of Ask makes a fault the answer.
type Refusal struct{ Fault *fault.Fault } //nolint:errname // it is an outcome

func (r Refusal) Error() string { return r.Fault.Error() }

// Ask returns the answer to a question from the basis of the command; a Refusal is returned as its fault. Only a
// rehearsal calls compute. If a log entry lacks the answer, the state has changed since the rehearsal: the pipeline then
// rejects the whole command with OutdatedBasis, whatever the handler does with the error.
func (tx *Tx) Ask(q Question, compute func(r *Rehearsal) ([]byte, error)) ([]byte, error) {
	return tx.ask(q, false, compute)
}

// AskContent is Ask for an answer with encrypted content, which may be large.
func (tx *Tx) AskContent(q Question, compute func(r *Rehearsal) ([]byte, error)) ([]byte, error) {
	return tx.ask(q, true, compute)
}

// AskLater is Ask for an answer that is slow, or cheaper for many questions at once. The rehearsal continues with an empty answer.
// The node then computes the real one without an open state, and rehearses again if it differs.
func (tx *Tx) AskLater(q Question, describe func(r *Rehearsal) (item any, err error)) ([]byte, error) {
	return tx.Ask(q, func(r *Rehearsal) ([]byte, error) {
		item, err := describe(r)
		if err == nil {
			r.Deferred = append(r.Deferred, Deferred{q, item})
		}
		return nil, err
	})
}

func (tx *Tx) ask(q Question, content bool, compute func(r *Rehearsal) ([]byte, error)) ([]byte, error) {
	if tx.freeze.named { // so that no plugin is asked about a change that cannot happen
		return nil, FrozenError()
	}

	i, known := tx.Basis.search(q)
	if !known {
		a, ok := tx.Rehearsal.answer(q, content, compute)
		if !ok {
			tx.Outdated = true
			return nil, OutdatedBasis()
		}
		tx.Basis = slices.Insert(tx.Basis, i, a)
	}
	a := &tx.Basis[i]
	if !a.Refused {
		return a.Value, nil
	}
	f := &fault.Fault{}
	if err := f.UnmarshalJSON(a.Value); err != nil {
		return nil, err
	}
	if tx.Rehearsal != nil {
		tx.Rehearsal.Refusal = f
	}
	return nil, f
}

// answer returns false if r is nil or has failed.
func (r *Rehearsal) answer(q Question, content bool, compute func(r *Rehearsal) ([]byte, error)) (a Answer, ok bool) {
	if r == nil || r.Err != nil {
		return a, false
	}
	if i, known := r.Earlier.search(q); known && (!content || r.resumes) { // else its key may be outdated
		a = r.Earlier[i]
	} else {
		a.Question = q
		a.Value, r.Err = compute(r)
		if refusal, refused := errors.AsType[Refusal](r.Err); refused {
			a.Refused = true
			a.Value, r.Err = refusal.Fault.MarshalJSON()
		}
	}
	if content {
		r.carried += len(a.Value)
	} else {
		r.Size += len(a.Value)
	}
	r.answers++
	if r.answers > maxAnswers || r.Size > maxValues {
		r.Err = fault.New(fault.PayloadTooLarge, "the call has too many objects to check, or too many errors; split it")
	} else if r.carried > maxCarried {
		r.Err = fault.New(fault.PayloadTooLarge, "the call writes more than %d bytes of content; split it", maxCarried)
	}
	return a, r.Err == nil
}
