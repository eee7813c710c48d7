// Package op declares operations. One Spec defines the input and output of an operation, its access
// rules, its audit entries and how it is undone. Log entries, validation, authorization, routes,
// the OpenAPI document, the client, the command line and the reference documentation are derived
// from it.
package op

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Set contains the operations on one noun. Each package declares its sets as variables.
type Set struct {
	// Noun is singular and in lower case, for example object, scope or audit.
	Noun string
	// Doc describes the noun in the reference documentation, in one sentence.
	Doc string
	// Group and Short place and describe the noun in weir help all: a group has at most eight nouns, and Short at most eight words.
	Group, Short string
	// Credentials marks operations on credentials, which are not available during an impersonation.
	Credentials bool
	// InOrgs marks commands that keys of an organization can call. They must respect View.InOrg.
	InOrgs bool
	// IgnoresImpersonation marks operations that always concern the caller itself, even during an
	// impersonation.
	IgnoresImpersonation bool
	// Templates marks operations with templates in their inputs. Their request bodies may be twice as large.
	Templates bool
	// OAuth marks operations that exist only if the cluster has a public URL. The open ones follow the rules of OAuth for
	// requests and errors.
	OAuth      bool
	operations []*Operation
	entities   []*Entity
	deadlines  []Deadline
	declared   []any
}

// Operations returns the operations in order of declaration.
func (s *Set) Operations() []*Operation { return slices.Clone(s.operations) }

// Spec declares an operation with input In and output Out.
type Spec[In, Out any] struct {
	// Name is the verb. The full name of the operation is noun.verb.
	Name string
	// Summary is one sentence; Doc is the longer description.
	Summary, Doc string
	// Schema is the version of the input format, raised with every change to an existing operation.
	// 0 means 1.
	Schema uint64
	// Since is the feature level that a command requires; 0 means 1. Below it, a node may run a
	// binary that does not know the command.
	Since feature.Gate
	// Route is "METHOD /path/{field}". Fields in the path are tagged path.
	Route string
	// Aliases are additional routes. An alias that ends in " 204" returns no output.
	Aliases []string
	// Status is the HTTP status of success; 0 means 200, or 204 without output; 204 means either.
	Status int
	Access Access
	// Faults are the codes that the handler can return, in addition to the codes of the pipeline and
	// the gateway.
	Faults  []fault.Code
	Example In
	// Result is an example of the output, for the documentation.
	Result Out
	// Undo declares how to undo the command, or why that is impossible.
	Undo Undo
	// Versioned commands support If-Match. Relief commands are accepted even if the disk is full,
	// during maintenance and beyond rate limits.
	Versioned, Relief bool
	// Frozen declares that the command can change a frozen organization. Without it, the pipeline refuses that.
	// Internal commands need none.
	Frozen Exemption
	// Growth marks an internal command that is rejected if the disk is full, because it stores data of others.
	Growth bool
	// Cost is the number of rate limit units per call; 0 means 1, and Free means none.
	Cost int64
	// Cacheable queries are answered from a cache as long as the rows that they read do not change.
	// The answer may depend only on these rows, the input, and the ID, environment and public access of the caller.
	Cacheable bool
	// Normalize converts an input to its stored form and rejects input that has none. It runs
	// before Validate, and only on the node that receives the call: the log contains inputs in
	// older forms, which all replicas must treat alike.
	Normalize func(in *In) *fault.Fault
	// Validate performs checks that struct tags cannot express. It runs on the receiving node and
	// again when the log is applied, so a released check must not become stricter. Add new
	// restrictions to Normalize.
	Validate func(in *In) *fault.Fault
	// Cursor lists the prefixes of the IDs by which a list is ordered. Any other cursor is rejected
	// with invalid-cursor, after Validate.
	Cursor []string
	// Prepare runs once, on the node that receives the call. It sets the fields tagged prepared,
	// clears those tagged secret, and may return a one-time secret for the reply, which is never
	// logged in plain text. For a query it computes the digests to look up in the state.
	Prepare func(env Env, in *In) (secret string, err error)
	// Needs lists the services of the node that Prepare, a disclosure or the handler of a query uses.
	Needs []Service
	// NeedsBasis predicts whether the handler will call Tx.Ask for an input of type In, so that the receiving node rehearses
	// the command at once. Without it, or if it is wrong, the log rejects the first attempt.
	NeedsBasis func(v *View, in any) bool
	// Screen checks a command on the receiving node against a confirmed state, with the input in
	// the form in which it would be logged. Calls without a credential that it rejects never enter
	// the log, so that unauthenticated callers cannot fill it. The same holds for authenticated
	// calls with a wrong secret (WrongSecret, 401). The handler repeats the checks. Required for
	// open commands and for commands that verify a secret.
	Screen func(v *View, in In) error
	// Assemble adds the one-time secret to the reply.
	Assemble func(out *Out, secret string)
	// Explain replaces the stored reasons in the output of a command by fault.Explain, for the reply.
	Explain func(out *Out)
	// Alone excludes a command from batches, for example if one call could otherwise test many secrets.
	Alone bool
	// Entry marks login commands, which are accepted during maintenance: administrators must be
	// able to log in to end it.
	Entry bool
	// Options set the properties that only a few operations have.
	Options []Option
}

// Free is the Cost of operations without rate limits.
const Free = -1

// Deprecation contains the times at which an operation became deprecated and will be removed; 0 if
// unknown.
type Deprecation struct{ Since, Sunset state.Time }

// Deprecated is implemented by the input of an operation that still works, but announces its removal.
type Deprecated interface{ Deprecation() Deprecation }

// RebuildFunc returns the output of an earlier call with the given id in it. v is the state after
// that call, with the caller of the repeated one. As in every read of the past, content is redacted
// by the rules that apply now.
type RebuildFunc func(v *View, id urn.ID) any

// Operation is a declared operation without its type parameters. It must have no methods: Command and Query embed it,
// so the compiler would generate two wrappers of each method for every operation.
type Operation struct {
	Name, Noun, Verb string
	Kind             Kind
	Summary, Doc     string
	Schema, Since    uint64
	Method, Path     string
	Aliases          []string
	Status           int
	Faults           []fault.Code
	Undo             Undo
	Frozen           Exemption
	Versioned        bool
	// Input and Output describe the types.
	Input, Output *Shape
	// Feed is set for a stream of items.
	Feed *FeedHandler
	// Waiting is set for a long poll.
	Waiting *Waiting
	// Intake is set for a command with a streamed body, and Download for a query that answers with stored bytes.
	Intake   func(v *View, in any) (Admission, error)
	Download bool
	// Composite is set by NewComposite.
	Composite bool
	// Example and Result are example values of the input and output types.
	Example, Result any
	// These are as in Spec and Set.
	Relief, Growth, Alone, Entry, Cacheable, Templates, OAuth bool
	NeedsBasis                                                func(v *View, in any) bool
	// These are set by the options with their names. Items is the list of a command with SeparateItems.
	Rationed, ShortKeys, Form, OneClick, Signed, Tus, ReplacesContent, EchoesContent, SeparateItems, ManyNames, TakesTurns, TestsContent bool
	Items                                                                                                                                *Field
	Inbound                                                                                                                              func(v *View, in any) (owner urn.ID, message JSON)
	Draft                                                                                                                                func(tx *Tx, in any) error
	// Prepares reports whether the operation has a Prepare function.
	Prepares bool
	// TakesContent and ShowsContent report whether the input and the output have a member with the option content.
	TakesContent, ShowsContent bool
	// scopeOfNew is the function of WithScopeOfNew, or nil.
	scopeOfNew func(in any) urn.ID
	// allData is the member all_data of the input, or nil.
	allData *Field
	// HasFindings reports whether the output embeds Examined, or the command has the option AddsFindings.
	HasFindings bool
	// Needs lists the services of the node that Prepare or the handler of a query uses.
	Needs []Service
	// IgnoresImpersonation operations always concern the caller itself, even during an
	// impersonation.
	IgnoresImpersonation bool
	// Cost is the number of rate limit units per call.
	Cost       int64
	Deprecated Deprecation
	// Rebuild is nil if the outputs of earlier calls cannot be rebuilt.
	Rebuild RebuildFunc
	// By is the kind of access rule: ByOpenAccess, ByAnyPrincipal, ByLevel (permissions may also be
	// accepted) or ByPermission. It is empty for internal operations.
	By string
	// Action is the audit action.
	Action string
	// Open operations need no credential. Internal operations are only for the cluster itself.
	Open, Internal bool
	// Public is set by Publicly. Some calls of such a query need no credential.
	Public bool
	// Imposed is set by Access.Imposed.
	Imposed bool
	// Need is the access level that the operation requires on its target.
	Need Level
	// Permissions are the cluster permissions that allow the operation; any one is sufficient.
	Permissions []Permission
	// Rights describes who may run the operation, for the documentation.
	Rights string
	// Class is the rate limit class.
	Class string
	// Paged operations return a list with a cursor.
	Paged bool
	// ETagged outputs have a version for the ETag header. IsRaw outputs are not JSON. Secret outputs may contain a
	// one-time secret.
	ETagged, IsRaw, Secret bool
	// Screen checks a prepared command before it is proposed; nil if the declaration has none.
	Screen func(v *View, in any) error
	// Answer is the handler of a query.
	Answer func(v *View, in any) (any, error)
	// Source returns the position of the declaration as FILE:LINE.
	Source func() string

	// variantOf is the operation that this one aliases; see AdminQuery.
	variantOf   *Operation
	credentials bool
	inOrgs      bool
	// sealedOutput is Output.hasSealed, which every reply needs.
	sealedOutput bool

	rule Access
	// spec has the functions that are called by reflection, and typed the ones that every request calls.
	spec    *Spec[any, any]
	typed   typedSpec
	command func(tx *Tx, in any) (any, error)
	refuse  func(out any) *fault.Fault
	tested  func(in, out any) []Target
	// disclosure is set by WithDisclosure.
	disclosure *disclosure
	probing    probing
	// changes is set by Changes.
	changes func(v *View, in any) Target
}

// Classes of operations with separate rate limits.
const (
	ClassRead  = "read"
	ClassWrite = "write"
	ClassAuth  = "auth"
	ClassAdmin = "admin"
	// ClassVisitor has the calls of a Visitor, which also have the class of their operation.
	ClassVisitor = "visitor"
)

func classOf(o *Operation) string {
	switch {
	case o.Open && !o.Signed:
		return ClassAuth
	case o.rule.kind == ruleHolds:
		return ClassAdmin
	case o.Kind == KindCommand:
		return ClassWrite
	}
	return ClassRead
}

// setAccess sets the access rule of an operation and the fields that follow from it.
func setAccess(o *Operation, a Access) {
	o.rule, o.By, o.Action, o.Need, o.Permissions = a, accessKinds[a.kind], a.action, a.need, slices.Clip(a.permissions)
	o.Open, o.Internal, o.Imposed = a.kind == ruleOpen, a.kind == ruleSystem, a.imposed
	o.Class, o.Rights = classOf(o), usualRights(o)
	if a.special != nil {
		o.Rights += "; also " + a.specialFor
	}
	o.Public = a.public != nil && !a.needsCredential
	if a.needsCredential && a.kind == ruleMay {
		o.Rights += "; also the readers of a public scope, with a credential"
	}
	if o.Public {
		o.Rights += "; also the readers of a public scope, who need no credential if it is open to anyone"
	}
}

func usualRights(o *Operation) string {
	r := o.rule
	switch r.kind {
	case ruleOpen:
		if o.Kind == KindCommand {
			return "everyone; a credential is optional"
		}
		return "everyone; no credential required"
	case ruleSystem:
		return "the cluster itself"
	case ruleAnyone:
		switch {
		case r.callers != "":
			return r.callers
		case o.Kind == KindCommand && slices.ContainsFunc(o.Input.Fields, func(f *Field) bool { return f.Format == "id" }):
			return "every active principal with access to the entities in the input"
		case o.Kind == KindCommand:
			return "every active principal"
		}
		return "every active principal; the result contains only what it can see"
	case ruleHolds:
		return "principals with the permission " + r.permitted()
	}
	words := "principals with the " + r.need.String() + " level on the target"
	if len(r.permissions) > 0 {
		words += ", or with the permission " + r.permitted()
	}
	return words
}

// permitted returns the names of the sufficient permissions, joined by "or".
func (a *Access) permitted() string { return strings.Join(slicesx.Strings(a.permissions), " or ") }

// Authorize decides whether the caller may run the operation with this input, based on the current
// state and rules.
func Authorize(o *Operation, v View, in any) *Decision {
	if AsksAllData(o, in) {
		return authorizeAllData(o, v, in)
	}

	d := authorizeInOrg(o, v, in)
	if !d.Allowed && d.AuditAction == "" {
		d.AuditAction = o.rule.auditAction
	}
	d.Visible = d.Visible || len(d.MissingPermissions) > 0 && v.Caller.HoldsAny(o.rule.seenBy...)
	if !d.Visible && o.Kind == KindCommand {
		d.Refusal = cmp.Or(publicRefusal(v, TargetOf(o, in), d.Fault(o.Need), o.Need), d.Refusal)
	}
	return d
}

// Permitted reports whether the caller may run the operation with a name, since a declaration cannot refer to itself. Prepare runs
// before the pipeline checks that, and must not use the network or compute a password hash for other callers.
func Permitted(v *View, operation string, in any) bool {
	o, ok := v.Catalog.Lookup(operation)
	return ok && Authorize(o, *v, in).Allowed
}

func authorize(o *Operation, v View, in any) *Decision {
	r := o.rule
	switch {
	case r.kind == ruleOpen && (v.Caller.ID == "" || o.Kind != KindCommand):
		return granted()
	case v.Caller.ID == Visitor && !o.Public:
		return &Decision{}
	case v.Caller.deniedByImpersonation(o):
		return &Decision{Visible: true, DeniedByImpersonation: true, AuditAction: ImpersonationDenied}
	}

	if d := cmp.Or(v.Caller.deniedToAgent(o), Ungranted(&v.Caller, o)); d != nil && !r.isImplied(d, v, in) {
		return d
	}

	if r.kind == ruleSystem {
		return &Decision{Allowed: v.Caller.ID == System}
	}

	if v.Branch() != "" && !r.issuesTokens() {
		if d := authorizeInBranch(o, v, in); d != nil {
			return d
		}
	}

	switch d := r.decideSpecial(v, in); {
	case d != nil:
		return d
	case r.always != nil && r.exempts(v, in):
		return granted()
	case r.kind == ruleHolds && !v.Caller.HoldsAny(r.permissions...):
		return &Decision{Visible: r.gated || r.target == nil || v.Decide("read", Read, r.target(in)).Visible, MissingPermissions: r.permissions[:1]}
	case r.kind == ruleMay:
		d := v.Decide(r.action, r.need, r.target(in))
		if d.Allowed || d.Frozen || !v.Caller.HoldsAny(r.permissions...) {
			if !d.Allowed && d.DeniedBy == "" && len(r.permissions) > 0 {
				d.MissingPermissions = r.permissions[:1]
			}
			return &d
		}
	}

	d := granted()
	d.ByPermission = r.kind == ruleHolds || r.kind == ruleMay
	if r.rulesInHandler || r.exempt != "" && v.Caller.Holds(r.exempt) {
		return d
	}

	target := TargetOf(o, in)
	if tx, inCommand := v.Now.(*Tx); r.imposed && (!inCommand || feature.ImposedAccess.Enabled(tx)) {
		target = Target{}
	}

	if rule, denied := v.Authorizer.DeniedByRule(v.Now, v.request(r.action, r.need, target)); denied {
		return &Decision{Visible: true, DeniedBy: rule}
	}

	return d
}

func granted() *Decision { return &Decision{Allowed: true, Visible: true, Level: Own} }

// Kinds of access rules, as shown in the documentation.
const (
	ByOpenAccess   = "open"
	ByAnyPrincipal = "anyone"
	ByLevel        = "level"
	ByPermission   = "permission"
)

var accessKinds = map[ruleKind]string{ruleOpen: ByOpenAccess, ruleAnyone: ByAnyPrincipal, ruleMay: ByLevel, ruleHolds: ByPermission}

// TargetOf returns the target of an input, or the zero Target if the declaration has none.
func TargetOf(o *Operation, in any) Target {
	if o.rule.target == nil {
		return Target{}
	}
	return o.rule.target(in)
}

func declare(set *Set, kind Kind, typed typedSpec) *Operation {
	s, in, out := untyped(typed)
	o := &Operation{
		Name: set.Noun + "." + s.Name, Noun: set.Noun, Verb: s.Name, Kind: kind,
		Summary: s.Summary, Doc: s.Doc, Schema: max(s.Schema, 1), Since: max(s.Since.Level(), 1),
		Aliases: s.Aliases, Status: s.Status,
		Faults: slices.Concat(s.Access.faults, s.Faults), Undo: s.Undo, Versioned: s.Versioned, Input: inputOf(in, s.Name), Output: shapeOf(out),
		Example: s.Example, Result: s.Result, Relief: s.Relief, Growth: s.Growth, Alone: s.Alone, Entry: s.Entry,
		Cacheable: s.Cacheable, Cost: cmp.Or(s.Cost, 1), Needs: s.Needs, NeedsBasis: s.NeedsBasis,
		IgnoresImpersonation: set.IgnoresImpersonation, credentials: set.Credentials, inOrgs: set.InOrgs, Templates: set.Templates, OAuth: set.OAuth,
		Prepares: s.Prepare != nil, Secret: s.Assemble != nil, Screen: s.Screen, spec: s, typed: typed,
	}

	o.Frozen = s.Frozen
	for _, option := range s.Options {
		option(o)
	}

	if input, ok := s.Example.(Deprecated); ok {
		o.Deprecated = input.Deprecation()
	}

	setAccess(o, s.Access)
	o.TakesContent, o.ShowsContent = !o.Internal && o.Input.hasContent(), o.Output.hasContent()
	if s.Relief || s.Cost == Free {
		o.Cost = 0 // revocations must always be possible
	}

	o.Method, o.Path, _ = strings.Cut(s.Route, " ")
	if kind != KindCommand {
		o.Input = o.Input.withFilters(strings.HasPrefix(s.Route, "GET "))
	}

	cursor, ok := o.Input.Field("cursor")
	o.Paged, o.IsRaw = ok && cursor.Query, out == reflect.TypeFor[Raw]()
	_, o.ETagged = o.Result.(interface{ ETagVersion() uint64 })
	o.allData, _ = o.Input.Field(AllData)
	o.HasFindings = o.HasFindings || reflect.PointerTo(out).Implements(reflect.TypeFor[findingsSetter]())
	declareCursor(o)
	o.probing.field = RecordField(o)
	o.sealedOutput = o.Output.hasSealed()
	checkDeclaration(o)
	o.Source = declarationSource()
	set.operations = append(set.operations, o)
	return o
}

func checkDeclaration(o *Operation) {
	switch {
	case o.rule.kind == ruleNone:
		panic("op: " + o.Name + " has no access rule")
	case slices.ContainsFunc(o.rule.inputs, func(t reflect.Type) bool { return t != o.Input.typ }):
		panic("op: " + o.Name + ": the functions of its access rule must take " + o.Input.typ.String())
	case o.Frozen.input != nil && o.Frozen.input != o.Input.typ:
		panic("op: " + o.Name + ": the condition of its exemption must take " + o.Input.typ.String())
	case o.Kind == KindCommand && o.Open && o.Screen == nil, o.Kind != KindCommand && o.Screen != nil:
		panic("op: " + o.Name + ": open commands must have a Screen function, and queries must not have one")
	case o.Public && (o.Kind != KindQuery || o.Open):
		panic("op: " + o.Name + ": only queries that are not open can use public access")
	case o.disclosure != nil && (o.Kind != KindCommand || o.Waiting != nil):
		panic("op: " + o.Name + ": a disclosure must be a command that is not a long poll")
	case o.Cacheable && (o.Kind != KindQuery || o.Open || o.Paged || o.Prepares || !o.Input.typ.Comparable()):
		panic("op: " + o.Name + ": a cacheable operation must be a query for callers with a credential, without pages, Prepare and lists in its input")
	}
}
