package fsm

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/results"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/fsm/members"
)

const (
	// minOmitted is the size from which a value is omitted.
	minOmitted = 512
	// maxOmissions keeps the first row of a result within the limit of a value.
	maxOmissions = 1000
)

// omitCopies returns the outputs of a command without the large members that a repeat can find elsewhere.
func (m *Machine) omitCopies(tx *op.Tx, c *entry.Command, outputs [][]byte) (stored [][]byte, omitted []results.Omission) {
	size := 0
	for _, output := range outputs {
		size += len(output)
	}

	// Larger outputs are not forwarded between nodes. If they are stored, checkSize rejects the command.
	if !feature.OmittedCopies.Enabled(tx) || size < minOmitted || size > maxBytes {
		return outputs, nil
	}

	stored = slices.Clone(outputs)
	for i, output := range outputs {
		o, _ := m.catalog.Lookup(c.Items[i].Op)
		copies := members.Large(o.Output, output, minOmitted)
		if len(copies) == 0 {
			continue
		}

		inputs, from := members.Large(o.Input, c.Items[i].Input, minOmitted), 0
		if tx.Caller.PluginID != "" && feature.PluginRetries.Enabled(tx) {
			inputs = nil // the repeat of an after-hook can have another input
		}

		if c.HasChosenIDs() {
			inputs = nil // the content of a repeat has other IDs
		}

		var kept []byte
		for _, member := range copies {
			found, ok := findSource(tx.View(), &member, inputs)
			if !ok || output[member.Start-1] != ',' || len(omitted) == maxOmissions {
				continue
			}
			kept, from = append(kept, output[from:member.Start-1]...), member.End
			found.Output, found.At = i, len(kept)
			omitted = append(omitted, found)
		}

		stored[i] = append(kept, output[from:]...)
	}

	return stored, omitted
}

// findSource returns the place in the input or in the state that has the value of a member of an output.
func findSource(v *op.View, m *members.Member, inputs []members.Member) (results.Omission, bool) {
	for _, in := range inputs {
		// The node prepares other values for a repeat. Only a payload is the same after it is decrypted.
		if (!in.Prepared || m.Name == "payload") && bytes.Equal(in.Value, m.Value) {
			return results.Omission{Name: m.Name, Input: in.Path}, true
		}
	}
	return results.Omission{Name: m.Name, ID: m.ID}, bytes.Equal(content(v, m.ID, m.Name), m.Value)
}

// content returns a member of an entity as outputs contain it, or nil. Jobs have no history, so they are read as they are now.
func content(v *op.View, id urn.ID, name string) []byte {
	switch {
	case urn.IsValid(id, urn.PrefixJob):
		return job.Member(v.Now, id, name)
	case urn.IsValid(id, "sch") && name == "payload":
		if s, ok := scheduling.Find(v, id); ok {
			return s.Job.Shown(true).Payload
		}
	case urn.IsValid(id, urn.PrefixObject) && name == "data":
		if _, ok := objects.Find(v, id); ok {
			return objects.Update.Rebuild(v, id).(objects.Object).Data
		}
	}
	return nil
}

// restoreOmitted returns the outputs of a stored result with the omitted members whose values still exist.
func (m *Machine) restoreOmitted(tx *op.Tx, c *entry.Command, d *results.Result, stored [][]byte) [][]byte {
	if len(d.Omitted) == 0 {
		return stored
	}
	v := tx.View()
	v.View, v.At = tx.Past(d.Revision), d.At
	outputs, omitted := make([][]byte, len(stored)), d.Omitted
	for i := range stored {
		inputs, from := map[string][]byte{}, 0
		// A repeat has the items of the first call. The length of a sealed text depends on the name of its key.
		if o, ok := m.catalog.Lookup(c.Items[i].Op); ok {
			for _, in := range members.Large(o.Input, c.Items[i].Input, minOmitted/2) {
				inputs[in.Path] = in.Value
			}
		}
		for ; len(omitted) > 0 && omitted[0].Output == i; omitted = omitted[1:] {
			o := omitted[0]
			outputs[i], from = append(outputs[i], stored[i][from:o.At]...), o.At
			value := inputs[o.Input]
			if o.Input == "" {
				value = content(v, o.ID, o.Name)
			}
			if len(value) > 0 {
				outputs[i] = append(append(outputs[i], `,"`+o.Name+`":`...), value...)
			}
		}
		outputs[i] = append(outputs[i], stored[i][from:]...)
	}
	return outputs
}
