package exchange

import (
	"encoding/base64"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Sealed is the content of an item as it enters the log.
type Sealed struct {
	Size uint64 `json:"size,omitempty" op:"max=524288" doc:"the length of the content"`
	Data string `json:"data,omitempty" doc:"the encrypted content in base64; absent if there is none to store"`
	Code string `json:"code,omitempty" op:"enum=absent|contract-violation" doc:"why there is none"`

	Key     *objects.ImportKey `json:"key,omitempty" doc:"the own key of the import"`
	Pointer string             `json:"pointer,omitempty" doc:"the place at which a schema is violated"`
	File    *SealedFile        `json:"file,omitempty" doc:"the state of the bytes of a file"`
}

// SharedKey returns the key that new imports of a connector share; empty if each has its own.
func SharedKey(v state.View, c *connector.Row) string {
	if feature.PartnerRecords.Enabled(v) {
		return ""
	}

	return c.KeyRef
}

// Seal verifies the contents of a batch, checks and encrypts them, and returns the input of Receive. v must have the
// services of a node.
func (a *Arrival) Seal(v *op.View, c *connector.Row, request *wire.DataRequest) (*ReceiveInput, error) {
	in := &ReceiveInput{
		ID: c.ID, Growth: request.Growth, Statement: request.Statement, KeyRef: SharedKey(v, c),
		Contents: make([]Sealed, len(a.Items)),
	}

	s := &sealer{v: v, connector: c, terms: c.Terms(v), keys: map[string]ownKey{}}
	if in.KeyRef != "" {
		var ok bool
		if s.shared, ok = objects.OpenContentKey(v, in.KeyRef); !ok {
			return nil, fault.New(fault.DependencyUnavailable, "this node cannot open the key of the connector")
		}
	}

	for i := range a.Items {
		switch item := &a.Items[i]; item.Kind {
		case wire.KindWithdraw:
			s.keys[item.ObjectID] = ownKey{}
		case wire.KindObject:
			if err := s.seal(item, request.Contents, &in.Contents[i]); err != nil {
				return nil, err
			}
		}
	}

	return in, nil
}

// sealer prepares the contents of one batch.
type sealer struct {
	v         *op.View
	connector *connector.Row
	terms     connector.Terms
	// shared is nil from feature.PartnerRecords.
	shared *objects.ContentKey
	// keys has the keys of the objects of earlier items. A withdrawal leaves an empty one.
	keys map[string]ownKey
	size int
}

// ownKey is the key of an import, opened and wrapped.
type ownKey struct {
	*objects.ContentKey
	wrapped *objects.ImportKey
}

// plain is a verified content.
type plain struct {
	data []byte
	salt [32]byte
}

// seal fills in the content of an item.
func (s *sealer) seal(item *wire.Item, contents []wire.Content, out *Sealed) error {
	at := slices.IndexFunc(contents, func(c wire.Content) bool { return c.Number == item.Number })
	if at < 0 {
		return wire.Invalid(wire.StepContents, "an item has no content")
	}

	if contents[at].Absent {
		out.Code = wire.CodeAbsent
		return nil
	}

	salt, f := contents[at].Open(item)
	if f != nil {
		return f
	}

	p := plain{data: []byte(contents[at].Data), salt: salt}
	out.Size = uint64(len(p.data))
	s.size += len(p.data)
	if s.size > wire.MaxContent {
		return fault.New(fault.PayloadTooLarge, "a batch has at most %d bytes of content", wire.MaxContent)
	}

	canonical, f := canon.Canonical(p.data)
	switch {
	case f != nil || canonical[0] != '{' || len(p.data) > wire.MaxObject:
		out.Code = wire.CodeContractViolation
		return nil
	case s.shared != nil:
		s.encrypt(ownKey{ContentKey: s.shared}, p, out)
		return nil
	case item.IsFile():
		return s.sealFile(item, p, out)
	}

	return s.sealObject(item, p, out)
}

func (s *sealer) sealObject(item *wire.Item, p plain, out *Sealed) error {
	row, _ := s.find(item.ObjectID)
	if pointer, violates := s.check(item, row, p.data); violates {
		out.Code = wire.CodeContractViolation
		out.Pointer = pointer

		return nil
	}

	k, err := s.keyOf(item, row)
	if err == nil {
		s.encrypt(k, p, out)
	}

	return err
}

// find returns the row of a partner's object; nil if there is none.
func (s *sealer) find(origin string) (*Import, bool) {
	return imports.Get(s.v, importKey(s.connector.ID, urn.ID(origin)))
}

// keyOf returns the key for an item. row may be nil.
func (s *sealer) keyOf(item *wire.Item, row *Import) (k ownKey, err error) {
	k, isRepeated := s.keys[item.ObjectID]
	if k.ContentKey != nil {
		return k, nil
	}

	var keeps urn.ID
	if row != nil && !isRepeated && !row.isNarrowedBy(item) {
		keeps = row.ObjectID
	}

	k.ContentKey, k.wrapped, err = objects.KeyOfImport(s.v, keeps, s.connector.OrgID)
	s.keys[item.ObjectID] = k

	return k, err
}

func (s *sealer) encrypt(k ownKey, p plain, out *Sealed) {
	out.Key = k.wrapped
	out.Data = base64.StdEncoding.EncodeToString(k.SealRandomly(s.v, p.salt, p.data))
}
