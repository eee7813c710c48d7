package unique

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// digest stands for a build, a range and values. It is zero for an object that takes no part in a constraint.
type digest [16]byte

// rangeOf returns the range of an object. The creator is its first owner, so a transfer changes no range.
func (c *Constraint) rangeOf(h *objects.Header) urn.ID {
	switch {
	case c.Per == PerCluster:
		return ""
	case c.Per == PerOrganization && h.OrgID != "":
		return "/" + h.OrgID // differs from every principal
	}
	return cmp.Or(h.OnBehalfOf, h.CreatedBy)
}

// values returns an encoding of the values in content that is equal for equal values; nil if a path has no single value.
func (c *Constraint) values(v state.View, content op.JSON) []byte {
	data, _ := canon.Parse(content) // stored content is valid
	return c.valuesIn(contract.RenamedFields(v, c.Type), data)
}

// valuesIn is values for parsed content.
func (c *Constraint) valuesIn(renamed rename.Fields, data canon.Value) (b []byte) {
	for _, names := range c.Members {
		v := append(search.Path{search.Data}, names...).Lookup(data)
		if renamed.Aliases(names) != nil {
			v = search.ValueOf(renamed.Lookup(data, names))
		}
		if !v.Scalar() {
			return nil
		}
		b = v.AppendKey(b, c.IgnoreCase)
	}
	return b
}

// KeyOf returns a text that is equal for two listed objects if the constraint refuses to have both. It is empty for an
// object that lacks a value. A client predicts the result of a build with it.
func (c *Constraint) KeyOf(o *objects.Object, renamed rename.Fields) string {
	data, _ := canon.Parse(o.Data) // data that a rule hides have no values
	values := c.valuesIn(renamed, data)
	if values == nil {
		return ""
	}

	within := c.rangeOf(&objects.Header{OrgID: o.OrgID, CreatedBy: cmp.Or(o.FirstOwnerID, o.OwnerID)})

	return string(within) + "\x00" + string(values)
}

// presentValues is valuesIn for data that lack some of the values.
func (c *Constraint) presentValues(renamed rename.Fields, data canon.Value) (b []byte) {
	for i := range c.Members {
		one := Constraint{Members: c.Members[i : i+1], IgnoreCase: c.IgnoreCase}
		b = strconv.AppendQuote(b, string(one.valuesIn(renamed, data)))
	}

	return b
}

// digest returns the digest of content in the range of an object. It must not run when the log is applied.
func (c *Constraint) digest(v *op.View, h *objects.Header, content op.JSON) (digest, error) {
	d, err := c.valuesDigest(v.Sealer, c.values(v.Now, content))
	return d.in(c.rangeOf(h)), err
}

// valuesDigest returns the keyed digest of the build and the result of values, without a range.
func (c *Constraint) valuesDigest(keys op.Sealer, values []byte) (digest, error) {
	if values == nil {
		return digest{}, nil
	}
	return keyed(keys, strconv.FormatUint(c.Build, 10)+"\x00"+string(values))
}

// in adds a range to the result of valuesDigest.
func (d digest) in(within urn.ID) digest {
	if d == (digest{}) {
		return d
	}
	sum := sha256.Sum256(append(d[:], within...))
	return digest(sum[:])
}

// ask returns digest to a command, from its basis. The question omits the range, which may be an organization that the command creates.
func (c *Constraint) ask(tx *op.Tx, change *objects.Mutation) (d digest, err error) {
	about := []string{"unique", strconv.FormatUint(c.Build, 10)}
	renamed := contract.RenamedFields(tx, c.Type)
	for _, field := range renamed {
		about = append(about, field.Key())
	}

	answer, err := tx.Ask(change.Subject().Question(about...), func(r *op.Rehearsal) ([]byte, error) {
		data, err := change.Parse(r)
		if err != nil {
			return nil, err
		}
		d, err := c.valuesDigest(r.View.Sealer, c.valuesIn(renamed, data))
		return d[:], err
	})
	copy(d[:], answer)
	return d.in(c.rangeOf(change.After)), err
}

// keyed returns a digest under the permanent secret of the keyring, which a rotation does not change. The prefix separates
// these texts from identifiers, which use the same key and contain no control characters.
func keyed(keys op.Sealer, text string) (digest, error) {
	sum, err := keys.Login("\x00weir/unique/1\x00" + text)
	if err != nil {
		return digest{}, fmt.Errorf("unique: compute a digest: %w", err)
	}
	return digest(sum[:]), nil
}

// keyCheck returns a text that changes with the key of the digests.
func keyCheck(keys op.Sealer) (string, error) {
	d, err := keyed(keys, "")
	return hex.EncodeToString(d[:8]), err
}

// MarshalText implements encoding.TextMarshaler.
func (d digest) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, d[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *digest) UnmarshalText(text []byte) error {
	b, err := hex.AppendDecode(nil, text)
	if err != nil || len(b) != len(d) {
		return fault.New(fault.ValidationFailed, "must be %d hex digits", 2*len(d))
	}
	*d = digest(b)
	return nil
}
