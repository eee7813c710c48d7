// Package fault defines the errors that callers see: a closed set of codes, each with an HTTP
// status, a CLI exit status and advice for the caller.
package fault

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Item is one problem with an input and its location: a JSON Pointer into the body, a parameter or
// a header.
type Item struct {
	Pointer   string `json:"pointer,omitempty"`
	Parameter string `json:"parameter,omitempty"`
	Header    string `json:"header,omitempty"`
	Code      string `json:"code"`
	Detail    string `json:"detail"`
}

// Member is a named value attached to a fault. Values are string, bool, int64, uint64, []string or
// Sealed.
type Member struct {
	Name  string
	Value any
}

// Sealed is an encrypted text that only nodes of the cluster can decrypt. The node that replies to
// the caller replaces it with the plain text.
type Sealed string

// Fault is an error that may be shown to the caller. Internal details are available through Unwrap
// only and are never encoded.
//
// A Fault is created where it is returned. The receiver owns it and may modify it.
type Fault struct {
	Code    Code
	Detail  string
	Items   []Item
	Members []Member
	// conditional is set if a conditional header failed; the status of a version conflict is then
	// 412.
	conditional bool
	// kind is the name of a Kind, or empty.
	kind  string
	cause error
}

// New returns a fault. The detail states the problem and the fix; it must not quote the caller's
// input.
func New(code Code, format string, args ...any) *Fault {
	return &Fault{Code: code, Detail: fmt.Sprintf(format, args...)}
}

// Invalid returns the fault for the member of an input at a JSON Pointer. The detail completes a
// sentence that begins with the name of the member: Invalid("/name", "must not be empty").
func Invalid(pointer, detail string) *Fault { return InvalidAs(pointer, "invalid", detail) }

// InvalidAs is Invalid with a more specific code in the item.
func InvalidAs(pointer, code, detail string) *Fault {
	return New(ValidationFailed, "%s %s", pointer[1:], detail).At(Item{Pointer: pointer, Code: code, Detail: detail})
}

// InvalidField is InvalidAs with a colon between the name and the detail, as in "reason: is too short".
func InvalidField(pointer, code, detail string) *Fault {
	return New(ValidationFailed, "%s: %s", pointer[1:], detail).At(Item{Pointer: pointer, Code: code, Detail: detail})
}

// InvalidInput is InvalidAs for a detail that is a whole sentence.
func InvalidInput(pointer, code, sentence string) *Fault {
	return New(ValidationFailed, "%s", sentence).At(Item{Pointer: pointer, Code: code, Detail: sentence})
}

// With sets a member of f, replacing an existing one of the same name, and returns f.
func (f *Fault) With(name string, value any) *Fault {
	for i := range f.Members {
		if f.Members[i].Name == name {
			f.Members[i].Value = value
			return f
		}
	}
	f.Members = append(f.Members, Member{name, value})
	return f
}

// Member returns the value of a member of f; nil if it has none.
func (f *Fault) Member(name string) any {
	for _, m := range f.Members {
		if m.Name == name {
			return m.Value
		}
	}

	return nil
}

// BatchIndex returns the operation at which a batch of some length has failed; 0 and false if err names none of them.
func BatchIndex(err error, length int) (index int, named bool) {
	f, ok := Of(err)
	if !ok {
		return 0, false
	}

	i, ok := f.Member("index").(int64)
	if !ok || i < 0 || i >= int64(length) {
		return 0, false
	}

	return int(i), true
}

// Unseal returns a copy of f with its sealed members decrypted by open. Members that cannot be
// decrypted are omitted. Without sealed members it returns f itself.
func (f *Fault) Unseal(open func(Sealed) (text string, ok bool)) *Fault {
	sealed := func(m Member) bool { _, is := m.Value.(Sealed); return is }
	if !slices.ContainsFunc(f.Members, sealed) {
		return f
	}
	opened := *f
	opened.Members = nil
	for _, m := range f.Members {
		if s, is := m.Value.(Sealed); is {
			text, ok := open(s)
			if !ok {
				continue
			}
			m.Value = text
			if m.Name == MemberReason {
				m.Value = opened.SetReason(text)
			}
		}
		opened.Members = append(opened.Members, m)
	}
	return &opened
}

// MemberReason is a sealed member that Unseal passes to SetReason.
const MemberReason = "reason"

// SetReason replaces the items by one for each line of a text, which has a pointer, a tab and a detail. The pointers are relative to
// the first item, if there is one. It adds the details to Detail, and returns them.
func (f *Fault) SetReason(text string) string {
	var base string
	if len(f.Items) > 0 {
		base = f.Items[0].Pointer
	}
	var details []string
	f.Items = nil
	for line := range strings.SplitSeq(text, "\n") {
		pointer, detail, _ := strings.Cut(line, "\t")
		details, f.Items = append(details, detail), append(f.Items, Item{Pointer: base + pointer, Code: string(f.Code), Detail: detail})
	}
	reason := strings.Join(details, "; ")
	f.Detail += ": " + reason
	return reason
}

// At appends an item to f and returns f.
func (f *Fault) At(item Item) *Fault {
	f.Items = append(f.Items, item)
	return f
}

// Wrap sets the cause, which is logged but never shown to the caller, and returns f.
func (f *Fault) Wrap(err error) *Fault {
	f.cause = err
	return f
}

// Precondition marks f as the failure of a conditional header and returns f.
func (f *Fault) Precondition() *Fault {
	f.conditional = true
	return f
}

// Status returns the HTTP status of f: the status of its code, or the alternative status of the
// code where the location of the problem calls for it.
func (f *Fault) Status() int {
	info, _ := Lookup(f.Code)
	if info.Also != 0 && info.Also == f.locationStatus() {
		return info.Also
	}
	return info.Status
}

// locationStatus returns the status that the location of the problem calls for, or 0.
func (f *Fault) locationStatus() int {
	switch {
	case f.conditional:
		return 412
	case len(f.Items) == 0:
		return 0
	case f.Items[0].Pointer != "":
		return 422
	case f.Items[0].Parameter != "":
		return 400
	}
	return 0
}

// Error returns the code and the detail, but not the cause, so it may be shown to callers.
func (f *Fault) Error() string { return string(f.Code) + ": " + f.Detail }

// ErrorOrNil returns the fault as an error, or nil if f is nil. A plain conversion of a nil pointer gives an error that is not nil.
func (f *Fault) ErrorOrNil() error {
	if f == nil {
		return nil
	}
	return f
}

// Unwrap returns the cause, for logs.
func (f *Fault) Unwrap() error { return f.cause }

// Is reports whether target is a fault with the same code. It compares a single link; errors.Is
// walks the chain.
func (f *Fault) Is(target error) bool {
	t, ok := target.(*Fault)
	return ok && t.Code == f.Code
}

// Of returns the outermost fault in the chain of err.
func Of(err error) (*Fault, bool) {
	return errors.AsType[*Fault](err)
}

// Is reports whether the outermost fault in the chain of err has the code.
func Is(err error, code Code) bool {
	f, ok := Of(err)
	return ok && f.Code == code
}

// InternalOf returns the fault in the chain of err. Any other error becomes an internal fault with
// a constant text; err is kept as its cause, for the log.
func InternalOf(err error) *Fault {
	if f, ok := Of(err); ok {
		return f
	}
	return New(Internal, "an internal error occurred on this node; the node's log has the details under the request id").Wrap(err)
}
