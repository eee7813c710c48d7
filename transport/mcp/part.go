package mcp

import (
	"encoding/json"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// getObject returns an object, or the part of its content at a pointer.
func getObject(r *request, in invocation) (object, error) {
	pointer := textOf(in.extra, "pointer")
	if pointer != "" && pointer[0] != '/' {
		return nil, fault.Invalid("/pointer", "must begin with a slash, such as /title")
	}
	out, err := r.run(in.tool.op, in.input, "")
	if err != nil {
		return nil, err
	}
	if pointer == "" {
		hintAtIgnoredOffset(out, in, "pass it with the pointer to a text, such as /body.")
		return out, nil
	}
	content, f := canon.ParseLarge(out["data"])
	part, exists := resolve(content, pointer)
	if f != nil || !exists {
		return nil, refuse(fault.NotFound, "pointer", "the content has nothing at this pointer",
			"Call get_object with a shorter pointer, or without one, to see the names. A pointer begins inside data.")
	}
	out["data"] = part.Append(nil)
	if part.Kind == canon.String {
		cutText(out, part.Text, offsetOf(in))
	} else {
		hintAtIgnoredOffset(out, in, "the value at the pointer is not a text. For an element of an array, append its index to the pointer.")
	}
	return out, nil
}

// offsetOf returns the argument offset of a tool.
func offsetOf(in invocation) int {
	offset, _ := strconv.Atoi(textOf(in.extra, offsetArgument)) // 0 if absent, and the largest int if out of range
	return offset
}

const diff = "object.diff"

// readHistory runs a query for versions of an object. It returns their content under data,
// beside the owner. The owner is absent if the credential does not include object.get.
func (r *request) readHistory(o *op.Operation, in invocation) (object, error) {
	owner := sync.OnceValue(func() json.RawMessage {
		current, _ := r.query("object.get", emptyObject.With("id", text(textOf(in.input, "id"))).With("include", text("tombstoned")))
		return current["owner_id"]
	})
	addOwner := func(version object) {
		if owner() != nil {
			version["owner_id"] = owner()
		}
	}
	out, err := r.page(o, in, addOwner)
	if err != nil || o.Paged {
		return out, err
	}
	if o.Name == diff {
		out = object{"data": encode(out)}
	}
	addOwner(out)
	return out, nil
}

// resolve returns the value at a JSON Pointer (RFC 6901).
func resolve(v canon.Value, pointer string) (_ canon.Value, exists bool) {
	for token := range strings.SplitSeq(pointer[1:], "/") {
		if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(v.Elems) {
			v = v.Elems[i]
		} else if v, exists = v.Get(canon.PointerName(token)); !exists {
			return v, false
		}
	}
	return v, true
}

// cutText sets data to the characters of a text from an offset on, as far as they fit.
func cutText(out object, whole string, offset int) {
	var characters []rune
	position := 0
	for _, c := range whole {
		if position >= offset {
			characters = append(characters, c)
		}
		position++
		if len(characters) == maxResult {
			break
		}
	}
	// The other members can take more than reserve, except for included objects, which fit removes first.
	delete(out, "data")
	others := len(encode(out)) - len(out["included"])
	room := max(min(maxResult-reserve, maxResult-others-reserve/10), reserve)
	n := len(characters)
	for {
		out["data"] = encode(string(characters[:n]))
		if len(out["data"]) <= room {
			break
		}
		n -= n/10 + 1
	}
	if length := utf8.RuneCountInString(whole); offset < length-n {
		out["truncated"], out["length"], out["next_offset"] = encode(true), encode(length), encode(offset+n)
	}
}
