package op

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// Option sets a property that only a few operations have; see Spec.Options. LongPoll and WithDisclosure are options too.
type Option func(o *Operation)

// Rationed marks a Relief command that takes nothing away, so its calls could add rows without end. Beyond the caller's budget of
// writes, only a few a minute pass.
func Rationed(o *Operation) { o.Rationed = true }

// ShortKeys accepts short idempotency keys despite a one-time secret, which few replies contain. The stored secret is then protected
// by a key of the cluster.
func ShortKeys(o *Operation) { o.ShortKeys = true }

// ReturnsCredential marks a query that returns a credential, like Set.Credentials.
func ReturnsCredential(o *Operation) { o.credentials = true }

// AcceptsForm also accepts the input as an HTML form.
func AcceptsForm(o *Operation) { o.Form = true }

// OneClick marks a command that unsubscribes by the member token. It also accepts the form of RFC 8058, and has a page for browsers.
func OneClick(o *Operation) { o.OneClick = true }

// Signed marks a command whose sender signs the HTTP request. Its input embeds SignedRequest.
func Signed(o *Operation) { o.Signed = true }

// Tus marks an operation of the protocol tus 1.0.0 for resumable uploads.
func Tus(o *Operation) { o.Tus = true }

// ReplacesContent marks a command that changes the content of the object in its member id, so that the leak scan accepts the findings
// that were dismissed for this object.
func ReplacesContent(o *Operation) { o.ReplacesContent = true }

// TakesTurns marks a command whose callers expect to change the same object at the same time. Its calls take turns on the leader from
// their first attempt. Other commands do so after their basis was outdated.
func TakesTurns(o *Operation) { o.TakesTurns = true }

// ManyNames marks an operation whose input can have more JSON names than others, as many as canon.ParseLarge accepts. A command
// can have them from feature.ManyNames.
func ManyNames(o *Operation) { o.ManyNames = true }

// EchoesContent marks a command whose output has only the content that its input has. A repeated call sends that again, so it gets it
// also if the caller may not read the object.
func EchoesContent(o *Operation) { o.EchoesContent = true }

// SeparateItems marks a command whose only required list has parts that fail separately. The receiving node removes invalid items
// and those with a secret, and lists them in the prepared member refused, a []RefusedItem.
func SeparateItems(o *Operation) {
	o.SeparateItems = true
	o.Items = o.Input.Fields[slices.IndexFunc(o.Input.Fields, func(f *Field) bool { return f.Required && f.Form == FormArray })]
}

// WithDraft adds a function that asks the questions of the handler at a lower cost. It replaces the first rehearsal of a call with
// one operation.
func WithDraft[In any](draft func(tx *Tx, in In) error) Option {
	return func(o *Operation) {
		requireType[In](o, o.Input)
		o.Draft = func(tx *Tx, in any) error { return draft(tx, in.(In)) }
	}
}

// WithRebuild adds a function that returns the output of an earlier call again; see RebuildFunc. The stored result of an idempotency
// key then has only the id. Released operations must keep it, since a result may outlast an upgrade. Adding it to one requires a new
// feature level, since it changes the stored bytes.
func WithRebuild[Out any](rebuild func(v *View, id urn.ID) Out) Option {
	return func(o *Operation) {
		requireType[Out](o, o.Output)
		o.Rebuild = func(v *View, id urn.ID) any { return rebuild(v, id) }
	}
}

// WithInbound adds a function that returns the message that a prepared input carries for a principal. The leak scan checks it like a
// text of that principal.
func WithInbound[In any](inbound func(v *View, in In) (owner urn.ID, message JSON)) Option {
	return func(o *Operation) {
		requireType[In](o, o.Input)
		o.Inbound = func(v *View, in any) (urn.ID, JSON) { return inbound(v, in.(In)) }
	}
}

// WithRefusal adds a function that returns the fault of a command that is rejected but still changed state, or nil.
func WithRefusal[Out any](refuse func(out Out) *fault.Fault) Option {
	return func(o *Operation) {
		requireType[Out](o, o.Output)
		o.refuse = func(out any) *fault.Fault { return refuse(out.(Out)) }
	}
}

// requireType panics unless the function of an option takes the type of the input or output.
func requireType[T any](o *Operation, s *Shape) {
	if reflect.TypeFor[T]() != s.typ {
		panic("op: " + o.Name + ": the function of an option must take " + s.typ.String())
	}
}

// Uncacheable is implemented by the input of a Cacheable query if some of its answers must not be cached.
type Uncacheable interface{ Uncacheable() bool }
