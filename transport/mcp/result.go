package mcp

import (
	"encoding/json"
	"maps"
	"math"
	"slices"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/core/op"
)

const (
	// maxResult is the maximum size of a result in bytes. reserve is the part of it that is kept for members beside
	// the content, such as a cursor.
	maxResult = 16_000
	reserve   = 2_000
	// maxData is the size of the largest content that is shown as an item of a list, or as an included object.
	maxData = maxResult - 2*reserve
)

// object is a JSON object whose members stay encoded, so that numbers keep their digits.
type object map[string]json.RawMessage

// only returns the members with some names.
func (o object) only(names ...string) object {
	kept := object{}
	for _, name := range names {
		if value, exists := o[name]; exists {
			kept[name] = value
		}
	}
	return kept
}

// encode returns the JSON of a value of this package or of a declaration, which cannot fail.
func encode(v any) json.RawMessage {
	b, err := op.Marshal(v)
	if err != nil {
		panic("mcp: " + err.Error())
	}
	return b
}

// decoded returns JSON as a T; the zero value if it has another type.
func decoded[T any](b []byte) (v T) {
	if json.Unmarshal(b, &v) != nil {
		var zero T
		return zero
	}
	return v
}

func toolResult(b json.RawMessage, isError bool) *sdk.CallToolResult {
	return &sdk.CallToolResult{Content: []sdk.Content{&sdk.TextContent{Text: string(b)}}, StructuredContent: b, IsError: isError}
}

// outputOf returns the output of an operation as an object.
func outputOf(reply *op.Reply) object {
	if reply.Raw != nil {
		return object{"content_type": encode(reply.Raw.ContentType), "text": encode(string(reply.Raw.Body))}
	}
	if out := decoded[object](reply.Output); out != nil {
		return out
	}
	if len(reply.Output) == 0 {
		return object{}
	}
	return object{"result": reply.Output}
}

// page runs an operation. If a page of a list is too large, it asks again for as many items as fit, since only the
// gateway can make the cursor. edit may be nil; it changes each item.
func (r *request) page(o *op.Operation, in invocation, edit func(item object)) (object, error) {
	_, limits := o.Input.Field("limit")
	var total json.RawMessage
	for limit := math.MaxInt; ; {
		call := r.newCall(o, in.input)
		call.IdempotencyKey, call.Count = in.key, has(in.extra, countArgument) && total == nil
		out, err := r.runCall(call)
		if err == nil && total != nil {
			out["total"] = total
		}

		room := maxResult - reserve - fitFindings(o, out)
		items := decoded[[]object](out["items"])
		if o.Kind == op.KindQuery && (string(out["items"]) == "[]" || string(out["count"]) == "0") {
			hintAtNullTexts(out, in.input)
		}
		if err != nil || !o.Paged || len(items) == 0 {
			return out, err
		}
		if limit < math.MaxInt {
			hintAtShortenedPage(out, o)
		}

		fitting, size := 0, 0
		share := len(out["included"]) / len(items) // an estimate, which the next attempt corrects
		for _, item := range items {
			if edit != nil {
				edit(item)
			}
			if len(item["data"]) > maxData {
				outline(item, reserve)
			}
			size += len(encode(item)) + 1 + share
			if size <= room {
				fitting++
			}
		}

		switch fitting = max(fitting, 1); {
		case len(items) == 1:
			out["items"] = encode([]json.RawMessage{fitTo(items[0], room)})
			return out, nil
		case fitting == len(items) || !limits || fitting >= limit:
			out["items"] = encode(items)
			return out, nil
		}
		limit, in.input = fitting, in.input.With("limit", number(fitting))
		if call.Count {
			total = out["total"]
		}
	}
}

// outline replaces the content of a stored object by its size and by as many top-level names as fit into room bytes.
func outline(stored object, room int) {
	data := stored["data"]
	if data == nil || stored["truncated"] != nil {
		return
	}
	shape := object{}
	if members := decoded[object](data); members != nil {
		shape["names"], shape["name_count"] = encode(firstNames(members, room)), encode(len(members))
	} else {
		shape["length"] = encode(len(decoded[[]json.RawMessage](data)))
	}
	stored["data"], stored["size"], stored["truncated"] = encode(shape), encode(len(data)), encode(true)
	addHint(stored, "data only describes the content, which is too large; read parts with get_object and pointer, or find them with list_objects and search")
}

// outlineIncluded outlines the included objects of an output that no result has room for.
func outlineIncluded(out object) {
	if len(out["included"]) <= maxData {
		return
	}
	included := decoded[map[string]object](out["included"])
	for _, stored := range included {
		if len(stored["data"]) > maxData {
			outline(stored, reserve)
		}
	}
	out["included"] = encode(included)
}

// firstNames returns as many names of an object as fit into room bytes.
func firstNames(members object, room int) []string {
	names := []string{}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		room -= len(encode(name)) + 1
		if room < 0 {
			break
		}
		names = append(names, name)
	}
	return names
}

// fit encodes a result within maxResult.
func fit(out object) json.RawMessage { return fitTo(out, maxResult) }

// fitTo encodes an object within a size. It outlines content that is too large by itself, then removes included objects, and then shortens or
// removes the largest members. It counts in omitted what they lost. It never fails, since the caller of a write must learn the outcome.
func fitTo(out object, size int) json.RawMessage {
	b, omitted := encode(out), map[string]int{}
	const omittedRoom = 40 // for the member omitted
	if len(b) > size && len(b)-len(out["included"])+omittedRoom > size {
		outline(out, size-2*reserve)
		b = encode(out)
	}
	if len(b) > size && len(decoded[object](out["included"])) > 0 {
		omitted["included"] = cutIncluded(out, len(b)-size+reserve)
		out["omitted"] = encode(omitted)
		b = encode(out)
	}
	for len(b) > size {
		delete(out, "omitted")
		largest := slices.MaxFunc(slices.Sorted(maps.Keys(out)), func(a, b string) int { return len(out[a]) - len(out[b]) })
		if elements := decoded[[]json.RawMessage](out[largest]); len(elements) > 0 {
			keep := min(len(elements)*size/len(b), len(elements)*9/10)
			out[largest], omitted[largest] = encode(elements[:keep]), omitted[largest]+len(elements)-keep
		} else {
			delete(out, largest)
			omitted[largest]++
		}
		if largest == "items" {
			delete(out, "next_cursor") // it would skip the omitted items
		}
		out["omitted"] = encode(omitted)
		b = encode(out)
	}
	return b
}

// cutIncluded removes the largest included objects of a result until it has saved some bytes, and returns their number.
func cutIncluded(out object, bytes int) (removed int) {
	included := decoded[object](out["included"])
	ids := slices.Sorted(maps.Keys(included))
	slices.SortStableFunc(ids, func(a, b string) int { return len(included[b]) - len(included[a]) })
	for ; bytes > 0 && removed < len(ids); removed++ {
		bytes -= len(included[ids[removed]])
		delete(included, ids[removed])
	}
	out["included"] = encode(included)
	return removed
}
