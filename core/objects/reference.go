package objects

import (
	"bytes"
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/urn"
)

// Reference stands for sealed data in the output of a command, until the node that replies has put them there. It is a JSON string,
// which data never are, with the object, the version, the commitment and the masks of the caller.
type Reference struct {
	ID         urn.ID
	Version    uint64
	Commitment [32]byte
	masks      []*redaction.Mask
}

// MinReference is a size that each encoded Reference has.
const MinReference = 100

func (x *Version) reference() op.JSON {
	b := append(append(make([]byte, 0, 128), '"'), x.ObjectID...)
	b = strconv.AppendUint(append(b, ' '), x.Number, 10)
	return append(hex.AppendEncode(append(b, ' '), x.Commitment[:]), '"')
}

// hide applies masks to data, or adds them to a reference.
func hide(data op.JSON, masks ...*redaction.Mask) op.JSON {
	for _, mask := range masks {
		if mask != nil && bytes.HasPrefix(data, []byte(`"`)) {
			data = append(data[:len(data)-1], " "+mask.Encode()+`"`...)
		} else {
			data = mask.Apply(data)
		}
	}
	return data
}

// ParseReference returns false if the value of a member with the option content is not a reference.
func ParseReference(value []byte) (r Reference, ok bool) {
	if !bytes.HasPrefix(value, []byte(`"`)) {
		return r, false
	}
	parts := strings.Split(string(bytes.Trim(value, `"`)), " ")
	if len(parts) < 3 {
		return r, false
	}
	r.ID, r.masks = urn.ID(parts[0]), []*redaction.Mask{}
	for _, mask := range parts[3:] {
		r.masks = append(r.masks, redaction.Decode(mask))
	}
	var err error
	r.Version, err = strconv.ParseUint(parts[1], 10, 64)
	return r, err == nil && (*op.Digest)(&r.Commitment).UnmarshalText([]byte(parts[2])) == nil
}

// Open returns the data of the version, as the caller of the command may see them.
func (r *Reference) Open(v *op.View) (op.JSON, error) {
	x, ok := FindVersion(v, r.ID, r.Version)
	if !ok {
		return nil, op.NotFound()
	}
	if err := CheckErased(v, r.ID); err != nil {
		return nil, err
	}
	out := x.Output(v, Recipient{Authorized: true, Masks: r.masks, Verbatim: true, lastAttempt: true})
	return out.Data, out.Err
}

// Hide is Open for data that the rehearsal of the command has just sealed.
func (r *Reference) Hide(data op.JSON) op.JSON { return hide(data, r.masks...) }
