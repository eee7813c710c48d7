package wire

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// HeaderFindings has the findings of an operation whose response has no body, as a JSON array.
const HeaderFindings = "Weir-Findings"

// SetFindings copies the findings of an output to the header, if it has any. The header has only ASCII.
func SetFindings(h http.Header, output op.JSON) {
	var text strings.Builder
	for _, r := range string(canon.Peek(output, "findings")) {
		if r < unicode.MaxASCII {
			text.WriteRune(r)
			continue
		}

		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&text, `\u%04x`, unit)
		}
	}

	if text.Len() > 0 {
		h.Set(HeaderFindings, text.String())
	}
}

// FindingsOf returns the output from which SetFindings has set the header; nil without a valid one.
func FindingsOf(h http.Header) op.JSON {
	text := h.Get(HeaderFindings)
	if !json.Valid([]byte(text)) {
		return nil
	}

	return op.JSON(`{"findings":` + text + `}`)
}
