package connectors

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/slicesx"
)

// outerCheck compares the members around the verified statements of a file with the signed ones. A reader takes the whole file
// for proven, so it may have only the members that Weir writes.
type outerCheck struct {
	key string
	// unsigned are the names of the members that the file has, and that no signature covers.
	unsigned []string
}

// form describes the members that an object may have. Each may also be absent.
type form struct {
	// verified are the names of statements and their parts.
	verified []string
	// signed has the only value that a member may have.
	signed map[string]canon.Value
	// unsigned members may have any value.
	unsigned []string
}

var statementForm = form{verified: []string{"entry", "proof", "body", "opening"}}

// checkOuter returns the names of the unsigned members in the text of a verified document, or an error if it was changed.
func (d *document) checkOuter(text, key string) (unsigned []string, err error) {
	file, f := canon.ParseLarge([]byte(text))
	if f != nil {
		return nil, fmt.Errorf("the file is invalid, because programs can read it in different ways: %s; get it from its source again", f.Detail)
	}
	c := &outerCheck{key: key}
	if err := c.document(d, file); err != nil {
		return nil, fmt.Errorf("the file is invalid: %w; get it from its source again", err)
	}
	return slicesx.SortUnique(c.unsigned), nil
}

// document has the cases of document.verify.
func (c *outerCheck) document(d *document, object canon.Value) error {
	switch {
	case d.Kind == kindEntry:
		return c.members(object, form{verified: []string{"kind", "entry", "proof"}})
	case d.Certificate != nil:
		return c.wrapper(object, "certificate", erasureForm(d.Certificate, object))
	case d.Inner != nil:
		return c.wrapper(object, "statement", replyForm(d.Inner))
	case d.Statement != wire.Statement{}:
		return c.members(object, statementForm)
	case d.Kind != "":
		return c.evidence(d, object)
	}
	if err := c.members(object, form{verified: []string{"items"}, unsigned: []string{"next_cursor", "has_more", "total"}}); err != nil {
		return err
	}
	items, _ := object.Get("items")
	for i, item := range items.Elems {
		if err := c.document(&d.Items[i], item); err != nil {
			return fmt.Errorf("item %d: %w", i+1, err)
		}
	}
	return nil
}

// wrapper checks an object that has a statement in a member.
func (c *outerCheck) wrapper(object canon.Value, member string, f form) error {
	f.verified = []string{member}
	if err := c.members(object, f); err != nil {
		return err
	}
	statement, _ := object.Get(member)
	return c.members(statement, statementForm)
}

func (c *outerCheck) members(object canon.Value, f form) error {
	for _, m := range object.Members {
		want, isSigned := f.signed[m.Name]
		switch {
		case slices.Contains(f.verified, m.Name):
		case slices.Contains(f.unsigned, m.Name):
			c.unsigned = append(c.unsigned, m.Name)
		case !isSigned:
			return fmt.Errorf("the field %.60q does not belong to the statement", m.Name)
		case isEmptyList(want) && isEmptyList(m.Value):
		case !want.Equal(m.Value):
			return fmt.Errorf("the field %q differs from the signed statement", m.Name)
		}
	}
	return nil
}

func (c *outerCheck) evidence(d *document, object canon.Value) error {
	f := form{
		verified: []string{"kind", "notes"},
		signed:   map[string]canon.Value{"format": textValue(connector.EvidenceFormat), "log_key": textValue(c.key)},
		unsigned: []string{"connector_id", "sequence", "recorded_at", "growth"},
	}
	if d.Kind == connector.TwoCommitments {
		f.verified = append(f.verified, "statements")
	}
	object.Members = slices.DeleteFunc(slices.Clone(object.Members), func(m canon.Member) bool {
		_, isSigned := f.signed[m.Name]
		return isSigned && m.Value.Equal(textValue("")) // it claims nothing
	})
	if err := c.members(object, f); err != nil {
		return err
	}
	statements, _ := object.Get("statements")
	for _, s := range statements.Elems {
		if err := c.members(s, statementForm); err != nil {
			return err
		}
	}
	growth, _ := object.Get("growth")
	return c.members(growth, form{verified: []string{"from", "hashes"}})
}

// replyForm returns the form of an item of connector.statements, and of the output of connector.identity.
func replyForm(s *wire.Statement) form {
	action := chain.Text([]byte(s.Entry), "action")
	f := form{signed: map[string]canon.Value{}, unsigned: []string{"sequence"}}
	if action == wire.ActionIdentity {
		f.signed = bodyMembers(s)
		f.signed["words"] = textValue(wire.Words(f.signed["log_key"].Text))
		f.unsigned = append(f.unsigned, "unconfirmed")
	}
	f.signed["action"] = textValue(action)
	return f
}

// erasureForm returns the form of the output of erasure.get. For another statement than a certificate, it allows no member.
func erasureForm(s *wire.Statement, object canon.Value) form {
	if chain.Text([]byte(s.Entry), "action") != erasure.ActionCertify {
		return form{}
	}
	f := form{signed: bodyMembers(s), unsigned: []string{"reason", "successors", "requested_by", "starts_at", "needs_successor"}}
	f.signed["id"], f.signed["created_at"] = f.signed["erasure_id"], f.signed["requested_at"]
	f.signed["status"] = textValue(erasure.Confirmed)
	f.signed["waiting_for"] = canon.Value{Kind: canon.Array}
	f.signed["held_objects"] = canon.Value{Kind: canon.Number, Text: "0"}
	remains := f.signed["remains"]
	if hasText(remains, "held_audit_entries") {
		f.unsigned = append(f.unsigned, "held_audit_entries")
	}
	// The reply also names partner copies if the cluster has got its first connector after the certificate.
	if shown, _ := object.Get("remains"); withoutText(shown, "partner_copies").Equal(remains) {
		f.signed["remains"] = shown
	}
	return f
}

// bodyMembers returns the members of a verified body.
func bodyMembers(s *wire.Statement) map[string]canon.Value {
	members := map[string]canon.Value{}
	if body, f := canon.ParseLarge([]byte(s.Body)); f == nil {
		for _, m := range body.Members {
			members[m.Name] = m.Value
		}
	}
	return members
}

func textValue(text string) canon.Value { return canon.Value{Kind: canon.String, Text: text} }

func isEmptyList(v canon.Value) bool {
	return v.Kind == canon.Null || v.Kind == canon.Array && len(v.Elems) == 0
}

func hasText(list canon.Value, text string) bool {
	return slices.ContainsFunc(list.Elems, textValue(text).Equal)
}

func withoutText(list canon.Value, text string) canon.Value {
	list.Elems = slices.DeleteFunc(slices.Clone(list.Elems), textValue(text).Equal)
	return list
}
