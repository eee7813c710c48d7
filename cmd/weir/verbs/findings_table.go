package verbs

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// WithoutFindings returns the output of a command, or of a batch, without what Warn prints as findings.
func WithoutFindings(output op.JSON) op.JSON {
	if !bytes.Contains(output, []byte(`"findings"`)) {
		return output
	}

	var answer examined
	if json.Unmarshal(output, &answer) != nil {
		return output
	}

	var found []op.GuardFinding
	for _, x := range answer.Findings {
		if x.Pointer != nil {
			found = append(found, x.GuardFinding)
		}
	}

	return editMembers(output, func(name string, value op.JSON) op.JSON {
		switch {
		case name == "results":
			return editItems(value, WithoutFindings)
		case len(found) == 0:
			return value
		case name == "findings":
			return nil
		}

		return withoutRepeats(name, value, found)
	})
}

// withoutRepeats returns a member of an output without the warnings that repeat some findings; nil if nothing is left.
func withoutRepeats(name string, value op.JSON, found []op.GuardFinding) op.JSON {
	switch name {
	case "items":
		return editItems(value, func(item op.JSON) op.JSON {
			return editMembers(item, func(name string, value op.JSON) op.JSON { return withoutRepeats(name, value, found) })
		})
	case "warnings":
		return editItems(value, func(text op.JSON) op.JSON { return withoutRepeats("warning", text, found) })
	case "warning":
		var text string
		if json.Unmarshal(value, &text) != nil {
			return value
		}

		if text = OwnWarning(text, found); text == "" {
			return nil
		}

		return canon.AppendText(nil, text)
	}

	return value
}

// OwnWarning returns a warning without the findings that the server has added to it.
func OwnWarning(warning string, found []op.GuardFinding) string {
	for _, f := range slices.Backward(found) {
		if rest, ok := strings.CutSuffix(warning, f.Warning()); ok {
			warning = strings.TrimSuffix(rest, "; ")
		}

		// The warning of contract.set about the target of a reference has the same problem, with a vaguer fix.
		if strings.HasPrefix(f.Code, "type-") && strings.HasPrefix(warning, f.Detail+"; ") {
			return ""
		}
	}

	return warning
}

// editMembers replaces the values of a JSON object, and removes those for which edit returns nil. It keeps their order,
// in which a table shows them.
func editMembers(object op.JSON, edit func(name string, value op.JSON) op.JSON) op.JSON {
	decoder := json.NewDecoder(bytes.NewReader(object))
	if first, err := decoder.Token(); err != nil || first != json.Delim('{') {
		return object
	}

	var members [][]byte
	for decoder.More() {
		token, err := decoder.Token()
		var value json.RawMessage
		if err != nil || decoder.Decode(&value) != nil {
			return object
		}

		name, _ := token.(string)
		if edited := edit(name, value); edited != nil {
			members = append(members, slices.Concat(canon.AppendText(nil, name), []byte(":"), edited))
		}
	}

	return slices.Concat([]byte("{"), bytes.Join(members, []byte(",")), []byte("}"))
}

// editItems is editMembers for a JSON array. It returns nil if it has removed all items.
func editItems(array op.JSON, edit func(item op.JSON) op.JSON) op.JSON {
	var items []json.RawMessage
	if json.Unmarshal(array, &items) != nil || len(items) == 0 {
		return array
	}

	var kept [][]byte
	for _, item := range items {
		if edited := edit(item); edited != nil {
			kept = append(kept, edited)
		}
	}

	if kept == nil {
		return nil
	}

	return slices.Concat([]byte("["), bytes.Join(kept, []byte(",")), []byte("]"))
}
