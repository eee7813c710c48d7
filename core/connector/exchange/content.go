package exchange

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// sent is the content of a version as a connector sends it.
type sent struct {
	data       op.JSON
	salt       [32]byte
	commitment string
	redacted   bool
}

// mask returns what the redaction rules hide from the connector.
func (s *Selection) mask(object urn.ID) *redaction.Mask {
	return s.view.Authorizer.Mask(s.view.Now, s.request(object))
}

// masked returns the content of a version without the paths that a mask hides, or false if it is lost. A redacted one gets a salt that
// does not reveal the original one, with which the partner could test guesses against the checksum of the whole content.
func masked(v *op.View, x *objects.Version, mask *redaction.Mask) (sent, bool) {
	out := x.Output(v, objects.Recipient{Authorized: true, Masks: []*redaction.Mask{mask}, Verbatim: true})
	c, sum := sent{data: out.Data, salt: out.Salt, redacted: mask != nil}, x.Commitment
	if c.redacted {
		c.salt = canon.Commit(c.salt, []byte("redacted"))
		sum = canon.Commit(c.salt, c.data)
	}
	c.commitment = hex.EncodeToString(sum[:])
	return c, out.Err == nil
}

// open is masked, but returns false for a cold version. A connector need not wait for one, because a newer one or a withdrawal follows it.
func (s *Selection) open(x *objects.Version, mask *redaction.Mask) (sent, bool) {
	if x.Tier() == objects.TierCold {
		return sent{}, false
	}
	return masked(s.view, x, mask)
}

// Summary describes a version in a batch.
type Summary struct {
	Version    uint64 `json:"version" op:"required,min=1" doc:"the version"`
	Commitment string `json:"commitment" op:"required,min=64,max=64" doc:"the commitment to the content that is sent"`
	Size       int    `json:"size" op:"min=0" doc:"the bytes of that content"`
	Escaped    int    `json:"escaped" op:"min=0" doc:"at least its bytes as a JSON string"`
}

// summarize opens a sealed version only if it has a mask. If that fails, the version is announced whole, and then absent.
func (s *Selection) summarize(x *objects.Version, mask *redaction.Mask) Summary {
	if mask != nil || !x.Sealed() {
		if c, ok := s.open(x, mask); ok {
			return Summary{x.Number, c.commitment, len(c.data), escapedSize(c.data)}
		}
	}
	size := int(x.Size)
	return Summary{x.Number, hex.EncodeToString(x.Commitment[:]), size, 2 * size}
}

// newest returns the newest version of an object, and its mask.
func (s *Selection) newest(h *objects.Header) (*objects.Version, *redaction.Mask) {
	x, _ := objects.FindVersion(s.view, h.ID, h.Version)
	return x, s.mask(h.ID)
}

// Redacted is the summary of a sealed version with a mask, which Commit cannot compute.
type Redacted struct {
	ObjectID urn.ID    `json:"object_id" op:"required,id=obj" doc:"the object"`
	Mask     op.Digest `json:"mask" op:"required" doc:"the digest of the mask"`
	Summary
}

func digestOf(mask *redaction.Mask) op.Digest { return sha256.Sum256([]byte(mask.Encode())) }

// periodsOf returns the texts by which the partner notices that an object was withdrawn since its copy, or that other
// fields are hidden now; empty if it has no use for them. Their key is the ID of the share, which the partner never
// gets, so it cannot test guesses of the paths.
func (s *Selection) periodsOf(h *objects.Header, mask *redaction.Mask) (ofShare, ofMask wire.Text) {
	if s.namesPeriods == nil {
		s.namesPeriods = new(feature.PartnerRecords.Enabled(s.view) &&
			slices.Contains(s.connector.PartnerExtensions(s.view), wire.ExtensionPurge))
	}

	if !*s.namesPeriods {
		return "", ""
	}

	share, _ := tenancy.Projected(s.view, s.connector.OutgoingScopeID(), h.Granting(s.view).ID)
	name := func(text string) wire.Text {
		sum := canon.HMAC([]byte(share.ID), []byte(text))

		return wire.Text(hex.EncodeToString(sum[:4]))
	}

	if mask != nil {
		ofMask = name(mask.Encode())
	}

	return name(share.ProjectedAt.String() + " " + string(objects.LastDeletion(s.view, h.ID))), ofMask
}

// Complete sets CommitInput.Redacted.
func (s *Selection) Complete(in *CommitInput) {
	in.Redacted = nil
	if !objects.SealingOf(s.view).On {
		return
	}
	ids := slicesx.Map(in.Changes, func(c Change) string { return string(c.ObjectID) })
	if in.Comparison != nil {
		ids = append(ids, in.Comparison.Differences...)
	}
	for _, id := range ids {
		if !wire.IsObjectID(id) {
			continue
		}
		if h, reason := s.judge(urn.ID(id)); reason == "" {
			if x, mask := s.newest(h); mask != nil && x.Sealed() {
				in.Redacted = append(in.Redacted, Redacted{h.ID, digestOf(mask), s.summarize(x, mask)})
			}
		}
	}
}

// request returns the request of the connector's principal to read an object.
func (s *Selection) request(object urn.ID) op.Request {
	return op.Request{Principal: s.connector.PrincipalID(), Action: "read", Need: op.Read, Target: op.Object(object), Time: s.view.Time, Brief: true}
}
