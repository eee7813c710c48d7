package tour

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/core/audit/chain"
)

// trailVerifies verifies the same entries on each node and compares the heads.
func trailVerifies(ctx context.Context, t *tour) error {
	var first chain.Report
	for i, n := range t.nodes {
		runner := t.as(t.root, n)
		// Each call adds entries, so later nodes must verify up to the same entry.
		r, err := audit.Verify.Call(ctx, runner, audit.VerifyInput{To: first.Last})
		if err != nil {
			return fmt.Errorf("verify at %s: %w", n.Name, err)
		}
		if i == 0 {
			first = r
		}
		if !r.Valid || r.Head != first.Head || r.Last != first.Last {
			return fmt.Errorf("%s reports %s for %d entries, with head %s (%s at %d); %s reported head %s", n.Name, r.Verdict, r.Checked, r.Head, r.Reason, r.BrokenAt, t.nodes[0].Name, first.Head)
		}
		t.report("%s: %d entries verified, head %.12s…", n.Name, r.Checked, r.Head)
	}
	return nil
}

// tamperedFails changes an entry in an exported copy and verifies it.
func tamperedFails(ctx context.Context, t *tour) error {
	admin := t.as(t.root)
	var export bytes.Buffer
	if err := archive.Export(ctx, admin, 1, 0, &export, nil); err != nil {
		return err
	}
	whole, err := chain.Export{}.Verify(bytes.NewReader(export.Bytes()))
	if err != nil {
		return err
	}
	if !whole.Valid {
		return fmt.Errorf("the export is %s at entry %d: %s", whole.Verdict, whole.BrokenAt, whole.Reason)
	}
	t.report("an exported copy of %d entries verifies offline", whole.Checked)
	sequence, tampered, err := t.tamper(export.Bytes())
	if err != nil {
		return err
	}
	found, err := chain.Export{}.Verify(bytes.NewReader(tampered))
	if err != nil {
		return err
	}
	if found.Valid || found.BrokenAt != sequence {
		return fmt.Errorf("entry %d of the copy was changed, but verification reports %s at entry %d", sequence, found.Verdict, found.BrokenAt)
	}
	t.report("after changing one character of entry %d, the copy is %s at entry %d", sequence, found.Verdict, found.BrokenAt)
	return nil
}

// tamper changes the actor in the entry for the creation of the object, and returns its sequence
// number.
func (t *tour) tamper(export []byte) (uint64, []byte, error) {
	copied := bytes.Clone(export)
	for line := range bytes.Lines(copied) {
		e, err := chain.Parse(bytes.TrimRight(line, "\n"))
		if err != nil || e.TargetID != t.note.ID || e.Action != "create" {
			continue
		}
		at := bytes.Index(line, []byte(t.alice.id))
		if at < 0 {
			break
		}
		last := &line[at+len(t.alice.id)-1] // a hexadecimal digit
		if *last == '0' {
			*last = '1'
		} else {
			*last = '0'
		}
		return e.Sequence, copied, nil
	}
	return 0, nil, errors.New("the export has no entry for the creation of the object")
}
