package exchange

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// sent is the content of a version as a connector sends it.
type sent struct {
	data       op.JSON
	salt       [32]byte
	commitment string
	redacted   bool
}

// content returns a version without what the redaction rules hide from the connector. A redacted one gets a salt that does not reveal the
// original one, with which the partner could test guesses against the checksum of the whole content.
func (s *Selection) content(x *objects.Version) sent {
	mask := s.view.Authorizer.Mask(s.view.Now, s.request(x.ObjectID))
	c, sum := sent{data: mask.Apply(x.Body.Bytes), salt: x.Body.Salt, redacted: mask != nil}, x.Commitment
	if c.redacted {
		c.salt = canon.Commit(c.salt, []byte("redacted"))
		sum = canon.Commit(c.salt, c.data)
	}
	c.commitment = hex.EncodeToString(sum[:])
	return c
}

// newest returns the content of the newest version of an object.
func (s *Selection) newest(h *objects.Header) sent {
	x, _ := objects.FindVersion(s.view, h.ID, h.Version)
	return s.content(x)
}

// request returns the request of the connector's principal to read an object.
func (s *Selection) request(object urn.ID) op.Request {
	return op.Request{Principal: s.connector.PrincipalID(), Action: "read", Need: op.Read, Target: op.Object(object), Time: s.view.Time, Brief: true}
}
