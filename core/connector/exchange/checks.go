package exchange

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// check applies the schemas of this side to the data of an item, if the connector has checks. row may be nil. The
// references and unique fields of a contract never apply to imports.
func (s *sealer) check(item *wire.Item, row *Import, data []byte) (pointer string, violates bool) {
	terms, allowed := s.terms.Receive.Find(item.Type)
	if !s.connector.Checks || !allowed {
		return "", false
	}

	typ := terms.As
	if row != nil {
		h, _ := objects.Find(s.v, row.ObjectID)
		typ = h.Type
	}

	all := contract.Applying(s.v, typ, s.connector.OrgID)
	_, f := contract.Enforce(op.UseIn[contract.Validator](s.v), all, data, new(contract.Budget))
	if f == nil || len(f.Items) == 0 {
		return "", f != nil
	}

	return declaredPart(f.Items[0].Pointer, data, all), true
}

// declaredPart returns a pointer up to its first name that no schema contains. Such a name is content, and a receipt
// stays in both audit trails after a purge.
func declaredPart(pointer string, data []byte, all []*contract.Contract) string {
	at, _ := canon.Parse(data) // it has a verdict
	kept := "/data"

	for _, segment := range strings.Split(strings.TrimPrefix(pointer, kept), "/")[1:] {
		name := strings.NewReplacer("~1", "/", "~0", "~").Replace(segment)
		index, err := strconv.Atoi(name)
		isDeclared := func(c *contract.Contract) bool { return bytes.Contains(c.Schema, canon.AppendText(nil, name)) }

		switch {
		case len(kept)+1+len(segment) > wire.MaxPointer || strings.ContainsFunc(name, unicode.IsControl):
			return kept
		case err == nil && index >= 0 && index < len(at.Elems):
			at = at.Elems[index]
		case slices.ContainsFunc(all, isDeclared):
			at, _ = at.Get(name)
		default:
			return kept
		}

		kept += "/" + segment
	}

	return kept
}
