package objects

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Object is the representation of an object in responses: its properties and the data of
// one version.
type Object struct {
	ID        urn.ID     `json:"id" doc:"the object"`
	Type      string     `json:"type" doc:"the type that the application chose"`
	OwnerID   urn.ID     `json:"owner_id" doc:"the principal that owns the object and has all rights to it"`
	Version   uint64     `json:"version" doc:"number of the returned version; the newest unless another one was requested"`
	Lifecycle string     `json:"lifecycle" doc:"active or tombstoned"`
	CreatedAt state.Time `json:"created_at" doc:"time at which the object was created"`
	UpdatedAt state.Time `json:"updated_at" doc:"time at which the version was written"`
	Checksum  string     `json:"checksum" doc:"commitment to the data: HMAC-SHA256 of its canonical form under a random salt"`
	Data      op.JSON    `json:"data,omitempty" op:"content" doc:"the content"`
	Warning   string     `json:"warning,omitempty" doc:"a warning about the request, for example that the type is deprecated"`
	// CreatedBy is set only for a file, or with OnBehalfOf, if the object was created by an agent or in an impersonation.
	CreatedBy     urn.ID      `json:"created_by,omitempty" doc:"the principal that created the object on behalf of another, or that uploaded a file; absent if the first owner created it"`
	OnBehalfOf    urn.ID      `json:"on_behalf_of,omitempty" doc:"the user for whom an agent or an impersonator created it"`
	OrgID         urn.ID      `json:"org_id,omitempty" doc:"the organization that the object belongs to; absent for a personal object"`
	EnvironmentID urn.ID      `json:"environment_id,omitempty" doc:"the environment that the object is in; absent outside of one"`
	Origin        *OriginInfo `json:"origin,omitempty" doc:"the original of an import, which is a read-only copy that a connector received; absent for other objects"`
	// Accepted is omitted if it is true, which keeps the replies of gets and creates as they are.
	Accepted *bool         `json:"accepted,omitempty" doc:"false while the ownership is an offer; absent otherwise"`
	Match    *search.Match `json:"match,omitempty" doc:"in a list with search: where the words were found"`
	// FirstOwnerID is not set in the results of commands, which are stored.
	FirstOwnerID urn.ID   `json:"first_owner_id,omitempty" doc:"in gets and lists: the principal for which the object was created; absent while that is its owner"`
	ParentID     urn.ID   `json:"parent_id,omitempty" doc:"for a file: the object that it belongs to, whose owner, organization, environment and access rights it has"`
	Redacted     []string `json:"redacted,omitempty" doc:"the paths that redaction rules hide from you, whether or not they exist, and * in a copy from which the partner has hidden fields; absent if there are none"`
	Erased       bool     `json:"erased,omitempty" doc:"true if the content was erased, so that data is absent"`
	FilesVersion uint64   `json:"files_version,omitempty" doc:"increases with each change of the object's files; absent while it is 0"`
	// Referrers and Included are set only by a get or a list that asks for them.
	Referrers *map[string]Referrers `json:"referrers,omitempty" doc:"with referrers: for each of its entries, the objects that refer to this one"`
	Included  *map[urn.ID]Object    `json:"included,omitempty" op:"included,show=id|type|origin.redacted?|origin.outdated?|referrers.*|data.*" doc:"in a get with expand: the objects that this one refers to, by their IDs"`
	Public    *PublicAccess         `json:"public,omitempty" doc:"in the reply of a call that creates the object and shares it into a public scope: the public access of that scope"`
	Draft     *DraftInfo            `json:"draft,omitempty" op:"brief=id" doc:"set if the data are a draft in a branch; absent for live data and for the new objects of a branch"`
	// SentToPartner and SentBy are set only by a get.
	SentToPartner bool      `json:"sent_to_partner,omitempty" doc:"in a get, if you have the level write: true if a connector sends the object and its changes to a partner"`
	SentBy        *[]urn.ID `json:"sent_by,omitempty" doc:"with sent_to_partner: the sending connectors that you can see; absent if there are none"`
	// Examined is filled in only for commands.
	op.Examined
}

// PublicAccess has the audiences of a public scope.
type PublicAccess struct {
	Read  string `json:"read" doc:"users or anyone: the callers that can read the objects of the scope"`
	Share string `json:"share,omitempty" doc:"users if each user can share their own objects into the scope"`
}

// AppendJSON implements op.JSONAppender.
func (p PublicAccess) AppendJSON(b []byte) []byte {
	b = canon.AppendText(append(b, `{"read":`...), p.Read)
	if p.Share != "" {
		b = canon.AppendText(append(b, `,"share":`...), p.Share)
	}
	return append(b, '}')
}

// show sets the content and the hidden paths.
func (o *Object) show(c Output) {
	o.Data = c.Data
	o.Redacted = c.Hidden()
	o.Erased = c.Erased()

	if o.Origin != nil {
		o.Origin.Redacted = c.IsPartial
	}
}

// Warn adds a sentence to the warning.
func (o *Object) Warn(text string) { o.Warning = joinWarnings(o.Warning, text) }

// SetFindings replaces the findings, and repeats them in the warning.
func (o *Object) SetFindings(all []op.GuardFinding) {
	o.Examined.SetFindings(all)
	o.Warning = WithFindings(o.Warning, all)
}

// WithFindings adds some findings to a warning, which may be empty. Released programs know only the warning.
func WithFindings(warning string, all []op.GuardFinding) string {
	for _, f := range all {
		warning = joinWarnings(warning, f.Warning())
	}

	return warning
}

// WarnOf adds the sentence of a fault.Reason to the output of a command. The output is stored, and releases may word a reason
// differently, so the sentence comes from the basis.
func (o *Object) WarnOf(tx *op.Tx, reason string) error {
	text, err := tx.Ask(op.Subject{}.Question("sentence", reason), func(*op.Rehearsal) ([]byte, error) { return []byte(fault.Explain(reason)), nil })
	o.Warn(string(text))
	return err
}

// newObject returns the representation of an object, with the content that the caller may
// see.
func newObject(v *op.View, h *Header, x *Version, to Recipient) Object {
	o := describe(h, x)
	o.show(x.Output(v, to))
	if h.OfferedBy != "" && !h.Accepted(v, v.At) {
		o.Accepted = new(false)
	}
	return o
}

// output returns the object for the response of a command that has written its content.
func (c *Mutation) output(tx *op.Tx) Object {
	if tx.OmitsContent {
		return Object{ID: c.shown().ID, Warning: c.Warning}
	}
	out := newObject(tx.View(), c.shown(), c.version, Recipient{Authorized: c.Sent()})
	out.Warning = c.Warning
	return out
}

// queried is newObject for a get, whose access rule has decided that the caller reads the object, or for a list, which has selected it.
func queried(v *op.View, h *Header, x *Version) Object {
	o := newObject(v, h, x, Recipient{Authorized: true})
	if first := cmp.Or(h.OnBehalfOf, h.CreatedBy); first != h.OwnerID && !h.IsFile() {
		o.FirstOwnerID = first
	}
	return o
}

// listed is queried for the newest version in a list, which does not wait for the content of a deleted object in the cold tier.
func listed(v *op.View, h *Header) Object {
	x := current(v, h)
	if x.Body.Cold != nil {
		v = withoutColdStore(v)
	}
	return queried(v, h, x)
}

// rebuild returns the output of the command that wrote the newest version of an object. Repeat then checks its content.
func rebuild(v *op.View, id urn.ID) Object {
	h, ok := Find(v, id)
	if !ok {
		panic(state.Damaged(fmt.Errorf("objects: %s has no row at revision %d, which wrote it", id, v.Revision())))
	}
	h = h.withDraftIn(v, v.Branch())
	o := newObject(v, h, current(v, h), Recipient{Authorized: true})
	then := *v
	then.Now, then.Time = v.View, v.At
	if mask := then.Mask(id); mask != nil && !v.Decide("read", op.Read, op.Object(id)).Allowed { // the rules of a scope ended with the access
		o.show(Output{Data: hide(o.Data, mask), Mask: mask})
	}
	return o
}

// describe returns the representation of an object without content.
func describe(h *Header, x *Version) Object {
	o := Object{
		ID: h.ID, Type: h.Type, OwnerID: h.OwnerID, Version: h.NumberOf(x), Lifecycle: h.Lifecycle,
		CreatedAt: h.CreatedAt, UpdatedAt: x.CreatedAt, Checksum: hex.EncodeToString(x.Commitment[:]), OrgID: h.OrgID, EnvironmentID: h.EnvironmentID(),
		FilesVersion: h.FilesVersion, Draft: h.draftInfo(x),
	}
	if h.IsImport() {
		o.Origin = &OriginInfo{ObjectID: string(h.Origin.ObjectID), Version: x.OriginVersion, ConnectorID: h.ConnectorID()}
		o.Origin.Outdated = x.Outdated
	}
	if h.OnBehalfOf != "" || h.IsFile() {
		o.CreatedBy, o.OnBehalfOf, o.ParentID = h.CreatedBy, h.OnBehalfOf, h.ParentID
	}
	return o
}

// AppendJSON implements op.JSONAppender.
func (o Object) AppendJSON(b []byte) []byte {
	text := func(name, value string) { b = canon.AppendText(append(b, name...), value) }
	text(`{"id":`, string(o.ID))
	text(`,"type":`, o.Type)
	text(`,"owner_id":`, string(o.OwnerID))
	b = strconv.AppendUint(append(b, `,"version":`...), o.Version, 10)
	text(`,"lifecycle":`, o.Lifecycle)
	text(`,"created_at":`, o.CreatedAt.String())
	text(`,"updated_at":`, o.UpdatedAt.String())
	text(`,"checksum":`, o.Checksum)
	if len(o.Data) > 0 {
		b = append(append(b, `,"data":`...), o.Data...)
	}
	if o.Warning != "" {
		text(`,"warning":`, o.Warning)
	}
	if o.CreatedBy != "" {
		text(`,"created_by":`, string(o.CreatedBy))
	}
	if o.OnBehalfOf != "" {
		text(`,"on_behalf_of":`, string(o.OnBehalfOf))
	}
	if o.OrgID != "" {
		text(`,"org_id":`, string(o.OrgID))
	}
	if o.EnvironmentID != "" {
		text(`,"environment_id":`, string(o.EnvironmentID))
	}
	if o.Origin != nil {
		origin, _ := op.Marshal(o.Origin) // it contains only texts, numbers and booleans
		b = append(append(b, `,"origin":`...), origin...)
	}
	if o.Accepted != nil {
		b = strconv.AppendBool(append(b, `,"accepted":`...), *o.Accepted)
	}
	if o.Match != nil {
		b = o.Match.AppendJSON(append(b, `,"match":`...))
	}
	if o.FirstOwnerID != "" {
		text(`,"first_owner_id":`, string(o.FirstOwnerID))
	}
	if o.ParentID != "" {
		text(`,"parent_id":`, string(o.ParentID))
	}
	if len(o.Redacted) > 0 {
		before := `,"redacted":[`
		for _, path := range o.Redacted {
			text(before, path)
			before = ","
		}
		b = append(b, ']')
	}
	if o.Erased {
		b = append(b, `,"erased":true`...)
	}
	if o.FilesVersion != 0 {
		b = strconv.AppendUint(append(b, `,"files_version":`...), o.FilesVersion, 10)
	}
	if o.Referrers != nil {
		b = appendMap(append(b, `,"referrers":`...), *o.Referrers)
	}
	if o.Included != nil {
		b = appendMap(append(b, `,"included":`...), *o.Included)
	}
	if o.Public != nil {
		b = o.Public.AppendJSON(append(b, `,"public":`...))
	}
	if o.Draft != nil {
		b = o.Draft.AppendJSON(append(b, `,"draft":`...))
	}

	return append(o.appendNotices(b), '}')
}

// appendNotices appends the members that describe the effects of a change.
func (o *Object) appendNotices(b []byte) []byte {
	if o.SentToPartner {
		b = append(b, `,"sent_to_partner":true`...)
	}

	if o.SentBy != nil {
		connectors, _ := op.Marshal(*o.SentBy) // they are texts
		b = append(append(b, `,"sent_by":`...), connectors...)
	}

	if o.Findings != nil {
		findings, _ := op.Marshal(*o.Findings) // they contain only texts
		b = append(append(b, `,"findings":`...), findings...)
	}

	return b
}

// appendMap appends a map in the order of its keys.
func appendMap[K ~string, V op.JSONAppender](b []byte, m map[K]V) []byte {
	b = append(b, '{')
	for i, k := range slices.Sorted(maps.Keys(m)) {
		if i > 0 {
			b = append(b, ',')
		}
		b = m[k].AppendJSON(append(canon.AppendText(b, string(k)), ':'))
	}
	return append(b, '}')
}

// ETagVersion returns the version in the ETag header of the response. It is 0, for no header, if the response also depends on other objects.
func (o Object) ETagVersion() uint64 {
	if o.Referrers != nil || o.Included != nil {
		return 0
	}
	return o.Version
}

const exampleSum string = "5e884898da28047151d0e56f8dc6292773603d0d6aabbdd62a11ef721d1542d8"

var example = Object{
	ID: sample.Object, Type: "note", OwnerID: "alice", Version: 1, Lifecycle: Active,
	CreatedAt: sample.Time, UpdatedAt: sample.Time, Checksum: exampleSum, Data: op.JSON(`{"title":"draft"}`),
}

// current returns the newest version of an object.
func current(v state.View, h *Header) *Version {
	x, ok := h.FindVersion(v, h.Version)
	if !ok {
		panic(state.Damaged(fmt.Errorf("objects: %s has no row for its current version", h.ID)))
	}
	return x
}
