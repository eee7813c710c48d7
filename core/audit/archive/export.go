// Package archive exports the audit trail in a form that can be verified offline, and prunes what was exported.
package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
)

// Export writes the entries from..to in the verifiable format; a to of 0 is the newest.
func Export(ctx context.Context, runner op.Runner, from, to uint64, w io.Writer, progress func(sequence uint64)) error {
	return Pick(ctx, runner, audit.ExportInput{From: from, To: to}, w, progress)
}

// Pick writes an export in any format, with optional filters. It fetches one part after the other,
// and calls progress, if set, with the last entry of each part.
func Pick(ctx context.Context, runner op.Runner, in audit.ExportInput, w io.Writer, progress func(sequence uint64)) error {
	for begun := false; ; begun = true {
		raw, err := fetch(ctx, runner, in)
		if err != nil {
			return err
		}
		part, next := raw.Body, raw.Next
		if in.Format != "csv" {
			part, next, err = follow(part, in.To)
		} else if begun {
			_, part, _ = bytes.Cut(part, []byte{'\n'})
		}
		if err != nil {
			return err
		}
		if _, err := w.Write(part); err != nil {
			return fmt.Errorf("write the export: %w", err)
		}
		if next == 0 {
			return nil
		}
		if next <= in.From {
			return errors.New("the store returned the same part of the trail twice")
		}
		in.From = next
		if progress != nil {
			progress(next - 1)
		}
	}
}

func fetch(ctx context.Context, runner op.Runner, in audit.ExportInput) (*op.Raw, error) {
	raw, err := op.Marshal(in)
	if err != nil {
		return nil, err
	}
	reply, err := runner.Run(ctx, &op.Call{Op: audit.Export.Name, Operation: audit.Export.Operation, Input: raw})
	if err != nil {
		return nil, err
	}
	if reply.Raw == nil {
		return nil, errors.New("the store returned no export")
	}
	return reply.Raw, nil
}

// follow returns the part and the first entry of the next one, or 0 after the last. Only a part
// with a successor names the next entry, so that an incomplete file can be detected.
func follow(part []byte, to uint64) ([]byte, uint64, error) {
	lines := bytes.TrimRight(part, "\n")
	at := bytes.LastIndexByte(lines, '\n') + 1
	var end chain.End // its head is empty if a filter has selected no entry yet
	if err := json.Unmarshal(lines[at:], &end); err != nil || !bytes.HasPrefix(lines[at:], []byte(`{"weir_export_end":`)) {
		return nil, 0, errors.Join(errors.New("a part of the export is incomplete"), err)
	}
	if to == 0 || end.Next <= to {
		return part, end.Next, nil
	}
	end.Next = 0
	last, err := op.Marshal(end)
	return slices.Concat(lines[:at], last, []byte{'\n'}), 0, err
}
