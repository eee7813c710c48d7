package op

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// JSON is a JSON object supplied by the caller, in canonical form. Numbers keep the digits that the
// caller wrote.
type JSON = json.RawMessage

// Caller is the authenticated caller of an operation, as of the log position or revision at which
// the operation runs.
type Caller struct {
	// ID is the principal on whose behalf the operation runs; all access decisions are about it. It
	// is "system" for commands of the cluster itself. Without a credential, it is empty for an open
	// operation, and Visitor for a public read.
	ID urn.ID
	// Kind is the kind of the principal.
	Kind string
	// Credential is the API key or session used; empty for the cluster itself. Rotation identifies
	// the secret of the credential.
	Credential urn.ID
	Rotation   uint64
	// Scopes are the permission scopes of the credential; empty if it is not restricted.
	Scopes []keyscope.Scope
	// OrgID is the organization to which the credential is restricted; empty if it is not.
	OrgID urn.ID
	// Host is the principal that acts for ID with its own key; empty if ID acts itself. It neither
	// adds to nor restricts the rights of ID.
	Host urn.ID
	// Permissions are the caller's cluster permissions, sorted.
	Permissions []Permission
	// Temporary is the subset of Permissions that expire.
	Temporary []Permission
	// Impersonation is the impersonation under which the call was made, or nil. ID is then the
	// impersonated user, except for operations of a Set that is marked IgnoresImpersonation.
	Impersonation *Impersonation
	// Agent is the agent that makes the call, or nil. ID is then its user.
	Agent *Agent
	// PluginID is set if the program of a plugin makes the call. ID is then the principal of the plugin.
	PluginID urn.ID
	// ByFileLink reports that the bearer of a file link makes the call. The other fields describe the creator of the link.
	ByFileLink bool
	// AllData is set while an operation with the input all_data runs; see UsesAllData.
	AllData bool
}

// System is the ID of the cluster itself as a caller.
const System urn.ID = "system"

// Holds reports whether the caller has a cluster permission. The cluster itself has all of them.
func (c *Caller) Holds(p Permission) bool {
	return c.ID == System || slices.Contains(c.Permissions, p)
}

// HoldsAny reports whether the caller has at least one of the permissions.
func (c *Caller) HoldsAny(some ...Permission) bool { return slices.ContainsFunc(some, c.Holds) }

// HoldsPermanently reports whether the caller has a permission that does not expire.
func (c *Caller) HoldsPermanently(p Permission) bool {
	return c.Holds(p) && !slices.Contains(c.Temporary, p)
}

// View is the context of a query: rows as of the requested revision, the caller, and current access
// rights.
type View struct {
	state.View
	// Caller is who asks.
	Caller Caller
	// Time is the time at which the call is evaluated. It is never earlier than the time of the
	// state.
	Time state.Time
	// Authorizer decides access.
	Authorizer Authorizer
	// Catalog contains all operations and entities.
	Catalog *Catalog
	// Now is the latest confirmed state. It differs from the embedded View only in a query about
	// the past, which reads old data but applies current access rights.
	Now state.View
	// At is the time of the embedded View. It differs from Time only in a query about the past.
	At state.Time
	// AtRevision calls fn with the state as of a revision, which must be between 1 and the revision of Now.
	// The state is valid until fn returns.
	AtRevision func(revision uint64, fn func(past state.View))
	// Revisions lets the commands of a Prober read the past; nil when the log is applied.
	Revisions state.Revisions
	// Trace is the cause of the call, as declared by the caller.
	Trace Trace
	// AuditIndex is the node's index of the audit trail; nil if it has none.
	AuditIndex AuditIndex
	// Sealer decrypts sealed texts; nil without a keyring, as when the log is applied.
	Sealer Sealer
	// Services are the services of the node; nil when the log is applied.
	Services Services
	// Context ends with the call. Only services use it; it is nil without them.
	Context context.Context
	// Count is Call.Count. A list that can count its items faster than by reading all pages sets Page.Total then.
	Count bool
	// AllReasons makes decisions about the caller contain every reason; see Request.Brief.
	AllReasons bool
	// OmitsInherited is Request.OmitsInherited for the decisions about the caller.
	OmitsInherited bool
	// IgnoresBlocks is set if another principal than the caller learns the decisions; see Request.Blocks.
	IgnoresBlocks bool
	// PublicIn is Request.PublicIn for the decisions about the caller; see PublicReadOf and WithPublicIn.
	PublicIn urn.ID
	// Continues is Call.Continues.
	Continues bool
	// ByLink is set if the answer goes to the bearer of the caller's share link, which does not count as an owner for redaction.
	ByLink bool
	// Masks, unless nil, pays for the masks of a query that were not cached.
	Masks *MaskBudget
	// reads are the audit entries to commit before the reply.
	reads *[]Record
	// omitted is nil unless the view omits offers. It becomes true when that affects an item.
	omitted *bool
}

// ErrNewerState is returned by a service that can answer a query only in a newer state. The node runs the query again in one.
var ErrNewerState = errors.New("op: the query needs a newer state")

// NewView returns v with its audit entries collected in reads.
func NewView(v View, reads *[]Record) *View {
	v.reads = reads
	return &v
}

// Past reports whether the query reads an earlier revision.
func (v *View) Past() bool { return v.Now.Revision() != v.Revision() }

// AuditRead delays the reply until an audit entry for this read is committed.
func (v *View) AuditRead(r Record) {
	if v.reads != nil {
		*v.reads = append(*v.reads, r)
	}
}

// AuditContentRead reports a read of object content. The read audit policy decides whether its
// audit entry is committed before the reply, later, or not at all.
func (v *View) AuditContentRead(r Record) {
	r.Ordinary, r.PublicIn = true, v.PublicIn
	v.AuditRead(r)
}

// AuditTestedContent reports that the answer depends on content that it does not contain, like a count with a filter.
// Only a strict read policy records that. A record without a TargetID stands for the objects of its type.
func (v *View) AuditTestedContent(r Record) {
	r.Tested = true
	v.AuditContentRead(r)
}

// Tx is the context of a command: the transaction, the caller and its access rights.
type Tx struct {
	*state.Tx
	// Caller is who acts.
	Caller Caller
	// Authorizer decides access as of this transaction.
	Authorizer Authorizer
	// Catalog contains all operations and entities.
	Catalog *Catalog
	// Trace is the cause of the call, as declared by the caller.
	Trace Trace
	// Offer is the member offer of the input: the grants of the command need the consent of their receivers, even if a
	// host or a cluster administrator makes them.
	Offer bool
	// Basis has the answers for Ask. Rehearsal is nil when the log is applied. Outdated reports that an answer was missing.
	Basis     Basis
	Rehearsal *Rehearsal
	Outdated  bool
	// Concealed reports that the inputs have numbers in place of their content; see Conceal.
	Concealed bool
	// OmitsContent reports that the command does not use the content in the outputs of the handlers that it runs, so they need not redact it.
	OmitsContent bool
	// Promoted are the objects that the running operation takes out of their environment together, so that they can refer to each other.
	Promoted []urn.ID
	// ChosenID is the ID that the receiving node has chosen for the object of the running operation; mostly empty.
	ChosenID urn.ID
	// Views are Call.Views from feature.ViewTags.
	Views []TagView
	// ifMatch is the version in the caller's If-Match header; 0 if absent.
	ifMatch   uint64
	operation string
	reason    string
	// path is the organization in the path of the operation; empty if it has none.
	path    urn.ID
	records []Record
	// identified is the number of records that have their ID.
	identified int
	// afterHandler holds the functions to run after the handler.
	afterHandler []func() error
	// exceeded are the soft quotas that the command exceeds.
	exceeded []Excess
	freeze   freezeState
	// Masks pays for the masks that no budget of work limits.
	Masks MaskBudget
}

// NewTx returns the context of one command.
func NewTx(tx *state.Tx, caller Caller, trace Trace, ifMatch uint64) *Tx {
	return &Tx{Tx: tx, Caller: caller, Authorizer: AuthorizerOf(tx), Trace: trace, ifMatch: ifMatch, Masks: MaskBudget{Limit: CommandMaskLimit}}
}

// View returns the context that a query would have inside this transaction.
func (tx *Tx) View() *View {
	return &View{View: tx, Now: tx, Caller: tx.Caller, Time: tx.Time(), At: tx.Time(), Trace: tx.Trace, Authorizer: tx.Authorizer, Catalog: tx.Catalog, AtRevision: tx.AtRevision}
}

// AtRevision calls fn with the state as of an earlier revision.
func (tx *Tx) AtRevision(revision uint64, fn func(past state.View)) { fn(tx.Past(revision)) }

// Trace is the cause of a call, as declared by the caller.
type Trace struct {
	ScopeID       urn.ID `cbor:"1,keyasint,omitempty"`
	EnvironmentID urn.ID `cbor:"2,keyasint,omitempty"`
	ParentID      urn.ID `cbor:"3,keyasint,omitempty"`
	Client        string `cbor:"4,keyasint,omitempty"`
	// OrgID is the organization that the call is about, or Personal. Commands need feature.OrgObjects for it.
	OrgID urn.ID `cbor:"5,keyasint,omitempty"`
}

// Record describes the audit entry for one entity that a command changed. The pipeline adds the
// actor, the time and the position in the chain.
type Record struct {
	// ID is the id of the entry. It is set only by Tx.RecordWithID; the audit trail assigns the
	// others.
	ID urn.ID
	// Action is the general action, such as create, update or revoke.
	Action string
	// Operation is set by Tx.Record to the operation that runs.
	Operation string
	// Entity is the kind of the changed entity, such as object or scope.
	Entity string
	// TargetType is the object type for objects, otherwise the same as Entity.
	TargetType string
	TargetID   urn.ID
	ScopeID    urn.ID
	// Before and After are the states of the entity, as rows that encode to canonical JSON; nil if
	// it does not exist. The audit trail stores salted digests of them.
	Before, After any
	// Metadata contains additional values of the types string, int64, uint64 and bool.
	Metadata []fault.Member
	// Denied reports that the call was rejected and changed nothing.
	Denied bool
	// Ordinary reads follow the read audit policy. All other reads are recorded before the reply.
	Ordinary bool
	// Tested marks the ordinary reads of View.AuditTestedContent.
	Tested bool
	// Items is the number of items that an ordinary read of a list returned.
	Items uint64
	// IDs are the objects whose content a list returned.
	IDs []urn.ID
	// OrgIDs are the organizations of the changed entities, if Body lists several. They are not stored.
	OrgIDs []urn.ID
	// Related marks the read of objects that the access decision of the call is not about: an included object, or a subquery.
	Related bool
	// PublicIn is View.PublicIn of an ordinary read. It selects read policies, and is not stored.
	PublicIn urn.ID
	// Body replaces After for entries that are shown to third parties.
	Body *Body
	// By is the actor, if the cluster records an action of another principal. Such a record is not
	// linked to the other records of the command.
	By *Actor
	// ByCluster makes the cluster the actor of a change that the caller has caused and must not see. The entry stays a part of the request.
	ByCluster bool
}

// Actor identifies the caller and the call that a Record describes.
type Actor struct {
	Caller    Caller
	RequestID string
	Trace     Trace
}

// Record adds an audit entry for the command. The first entry is the parent of the others. The
// pipeline rejects a command that changes historic rows without an entry.
func (tx *Tx) Record(r Record) {
	if r.TargetType == "" {
		r.TargetType = r.Entity
	}
	if r.By == nil {
		r.Operation = tx.operation
	}
	if tx.reason != "" && !slices.ContainsFunc(r.Metadata, func(m fault.Member) bool { return m.Name == "reason" }) {
		r.Metadata = append(slices.Clip(r.Metadata), fault.Member{Name: "reason", Value: tx.reason})
	}
	if tx.Caller.AllData {
		r.Metadata = append(slices.Clip(r.Metadata), fault.Member{Name: AllData, Value: true})
	}
	tx.records = append(tx.records, r)
}

// SetReason sets the caller's reason for the change. It is added to every following record that has
// no reason.
func (tx *Tx) SetReason(reason string) { tx.reason = reason }

// RecordWithID adds an audit entry like Record and returns its id. Earlier entries receive their
// ids as well, since ids increase along the trail.
func (tx *Tx) RecordWithID(r Record) urn.ID {
	tx.Record(r)
	for ; tx.identified < len(tx.records); tx.identified++ {
		tx.records[tx.identified].ID = tx.NewID(urn.PrefixAudit)
	}
	return tx.records[len(tx.records)-1].ID
}

// SetOperation sets the operation that the following records are attributed to.
func (tx *Tx) SetOperation(operation string) { tx.operation, tx.reason = operation, "" }

// AfterHandler schedules part to run after the handler and before the callbacks of the command, for effects that
// depend on everything the command did. Parts run in the order in which they were added; an error
// undoes the whole command.
func (tx *Tx) AfterHandler(part func() error) { tx.afterHandler = append(tx.afterHandler, part) }

// Records returns the audit entries added so far.
func (tx *Tx) Records() []Record { return tx.records }

// MustNotExist is the value of If-Match for a command that must create the target and not change an
// existing one.
const MustNotExist = math.MaxUint64

// CheckVersion compares the current version with those that the caller expects: in the If-Match
// header, and in the body (0 if absent).
func (tx *Tx) CheckVersion(current, body uint64) *fault.Fault {
	conflict := func(expected uint64, why string) *fault.Fault {
		return fault.New(fault.VersionConflict, "%s", why).With("expected", expected).With("current", current)
	}
	const changed = "the current version is not the expected one; read it and repeat the change"
	switch {
	case tx.ifMatch == MustNotExist && current != 0:
		return conflict(0, "this already exists; read it and name the version that you change").Precondition()
	case tx.ifMatch != 0 && tx.ifMatch != MustNotExist && tx.ifMatch != current:
		return conflict(tx.ifMatch, changed).Precondition()
	case body != 0 && body != current:
		return conflict(body, changed)
	}
	return nil
}

// Conditional reports whether the caller sent the version that it read, by If-Match.
func (tx *Tx) Conditional() bool { return tx.ifMatch != 0 }

// Call is a request to run one operation, or several atomically. All Runners accept it.
type Call struct {
	// Op is the name of the operation, for example object.update.
	Op string
	// Operation is the declaration of Op. Typed calls set it. The HTTP client takes the route from
	// it; other Runners look up the name.
	Operation *Operation
	// Input is the operation's input in JSON.
	Input JSON
	// Parsed replaces Input if the sender has parsed it already. Only the HTTP server sets it; see
	// ParseInput.
	Parsed canon.Value
	// Written is the body from which Parsed was read, if the input has an Ordered member.
	Written JSON
	// Items replaces Op and Input by several operations that succeed or fail together.
	Items []Item
	// Body has the bytes for an Intake, and BodySize is their number; -1 if it is unknown. The gateway calls the method Interrupt() of
	// a Body that has one, to end a read that blocks. A fault of the Body rejects the call; any other error means that the caller is gone.
	Body     io.Reader
	BodySize int64
	// Lease is the room of the call in the memory of a node; nil if it is not counted. Only a node sets it.
	Lease any
	// Token is the caller's bearer token. It is never logged.
	Token string
	// Link replaces Token by the token of a link to a file. It is never logged.
	Link string
	// CausedBy is the principal for which a background task runs an internal command; see CausedBy. Other calls ignore it.
	CausedBy urn.ID
	// Proof, Stored and Queue are set by the gateway only. Queue is the tenant of a public credential or a Visitor, and its queue at the leader.
	Proof  *Proof
	Stored *Stored
	Queue  string
	// BaseURL is the address of the cluster for the caller. It is set only for outputs that are Located.
	BaseURL string
	// ActAs is the user that a host acts for.
	ActAs urn.ID
	// Impersonation is the impersonation under which the call is made.
	Impersonation urn.ID
	// Under is the active impersonation. The Runner sets it.
	Under *Impersonation
	// IdempotencyKey makes a repeated command take effect once; empty for none.
	IdempotencyKey string
	// AnyInput makes the call a repeat of the one with its IdempotencyKey, also if the inputs differ. The Runner then sets OtherInput.
	// Only a node sets it, for the commands of after-hooks.
	AnyInput, OtherInput bool
	// RequestID links the call to its audit entries.
	RequestID string
	// IfMatch is the required current version. 0 requires none; MustNotExist requires that the
	// target does not exist.
	IfMatch uint64
	// Admitted lists the versions in the caller's precondition if it is not a single version; empty
	// but not nil accepts any version. The idempotency key is bound to this list, because IfMatch
	// may differ when the call is repeated.
	Admitted []uint64
	// Tags are the tags of the precondition, unless all of them are bare. Expect sets them.
	Tags []Tag
	// At selects an earlier state by revision or RFC 3339 time.
	At string
	// MinRevision delays a read until the node has reached this revision.
	MinRevision uint64
	// Stale requests a read without confirmation by a quorum, which requires a permission.
	Stale bool
	// Continues reports that the node has set At itself, to the revision of the first page of a list. The objects of
	// expand then keep their public access, in their newest version. Clients cannot send it.
	Continues bool
	// Count requests the total length of a list in addition to one page.
	Count bool
	// Trace is the cause of the call, as declared by the caller.
	Trace Trace
	// Address is the caller's network address. Calls without an address are not rate limited.
	Address string
	// Agent is the user agent that the caller sent.
	Agent string
	// UploadMetadata is the header Upload-Metadata of tus, as the caller sent it. It is never logged.
	UploadMetadata string
	// Free exempts the call from rate limits, unless authentication fails.
	Free bool
	// Unreadable is the reason why the body of an inbound message (WithInbound) could not be read. The runner only records
	// it for the owner, and returns it. For a Visitor, it is the reason why the request is malformed, which the runner returns if it admits the call.
	Unreadable *fault.Fault
	// Budgets are the remaining rate limit budgets. The Runner sets them, also if it rejects the
	// call.
	Budgets []Budget
	// Principal is the authenticated principal; empty if authentication failed. The Runner sets it,
	// also if it rejects the call.
	Principal urn.ID
	// Waited is how long a long poll waited for items. The Runner sets it.
	Waited time.Duration
}

// Precondition returns the version that the idempotency key is bound to.
func (c *Call) Precondition() uint64 {
	switch {
	case c.Admitted == nil:
		return c.IfMatch
	case len(c.Admitted) == 0:
		return 0
	}
	return c.Admitted[0]
}

// Admits reports whether the caller's precondition accepts a version.
func (c *Call) Admits(version uint64) bool {
	return version != 0 && (len(c.Admitted) == 0 || slices.Contains(c.Admitted, version))
}

// Budget is the state of one rate limit for the caller.
type Budget struct {
	// Name identifies the rate limit, which allows Limit units in Window seconds.
	Name          string
	Limit, Window int64
	// Left is the number of units available now. Reset is the number of seconds until all units are
	// available, or until the next one is if none are left.
	Left, Reset int64
}

// Batch is the operation name of a call with several items.
const Batch = "batch"

// Item is one operation of a batch.
type Item struct {
	Op    string `json:"op"`
	Input JSON   `json:"input,omitempty"`
	// IDs names the places in the content of Input that get the IDs of new objects. A key is a JSON Pointer, such as
	// /data/invoice_id, and its value is the index of an earlier object.create in the batch.
	IDs map[string]int `json:"ids,omitempty"`
	// Parsed is the parsed Input, if the sender has parsed it already. Only the HTTP server sets it.
	Parsed canon.Value `json:"-"`
}

// Reply is the result of a Call.
type Reply struct {
	// Output is the operation's output in JSON. For a batch it is an object with the member
	// results.
	Output JSON
	// Raw replaces Output for results that are not JSON.
	Raw *Raw
	// Stream replaces Output for results of unlimited length. It must be closed, and is complete
	// only if reading ends with io.EOF.
	Stream io.ReadCloser
	// Download describes the Stream of a download.
	Download *Download
	// Feed replaces Output for a stream of items. It must be closed.
	Feed FeedReader
	// Revision is the revision of the state that the reply is based on.
	Revision uint64
	// Version is the version of the object in Output, for the ETag header; 0 if it has none.
	Version uint64
	// View and Restore are the other parts of the Tag. Only the HTTP server and its client set Restore.
	View    TagView
	Restore uint32
	// Replayed reports that the command had already run with the same idempotency key.
	Replayed bool
	// Created reports that a PUT created the target.
	Created bool
	// Stale reports that no quorum confirmed the read.
	Stale bool
	// Exceeded lists soft quotas that the command exceeds. A replayed reply omits them.
	Exceeded []Excess
}

// Runner runs operations. It is implemented by cluster nodes, the HTTP client and the single-node
// store for tests. Errors are *fault.Fault or the error of ctx. The reply that comes with an error
// may be nil; only its revision is valid.
type Runner interface {
	Run(ctx context.Context, call *Call) (*Reply, error)
}
