package download

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// A download has no Last-Modified, since two versions can be written within a second. By RFC 9110, If-Modified-Since and
// If-Unmodified-Since are then ignored, and a date in If-Range never matches.

// maxRanges bounds the chunks that a short response can cost. A request with more gets the whole file.
const maxRanges = 16

// elements returns the elements of a list in the lines of a header, without the empty ones.
func elements(lines ...string) (all []string) {
	for element := range strings.SplitSeq(strings.Join(lines, ","), ",") {
		if element = strings.TrimSpace(element); element != "" {
			all = append(all, element)
		}
	}
	return all
}

// matches reports whether the lines of If-Match admit the current tag. A bare tag matches by its version, and a weak
// one never does.
func matches(lines []string, current op.Tag) bool {
	tags := elements(lines...)
	for _, tag := range tags {
		if tag == "*" || tag == wire.ETag(current.Version) || tag == wire.FormatTag(current) {
			return true
		}
	}
	return len(tags) == 0
}

// requestedRanges returns a value of Range with only those ranges of a request that are within the file, or "" to send the whole file.
// ok is false if a range is invalid, or if all are outside of the file. http.ServeContent alone would refuse other units and large numbers,
// apply ranges to HEAD, and send an empty suffix.
func requestedRanges(r *http.Request, current op.Tag, size int64) (value string, ok bool) {
	unit, list, _ := strings.Cut(r.Header.Get("Range"), "=")
	if r.Method != http.MethodGet || !strings.EqualFold(unit, "bytes") || size == 0 {
		return "", true
	}

	if tag := r.Header.Get("If-Range"); tag != "" && tag != wire.FormatTag(current) {
		return "", true
	}

	requested := elements(list)
	if len(requested) > maxRanges {
		return "", true
	}

	var within []string
	for _, text := range requested {
		first, last, valid := parseRange(text, size)
		if !valid {
			return "", false
		}
		if first < size {
			within = append(within, fmt.Sprintf("%d-%d", first, min(last, size-1)))
		}
	}

	return "bytes=" + strings.Join(within, ","), len(within) > 0
}

// parseRange returns the positions of the first and the last byte of a range. Both can be beyond the end of the file.
func parseRange(text string, size int64) (first, last int64, ok bool) {
	from, to, ok := strings.Cut(text, "-")
	if !ok {
		return 0, 0, false
	}
	first, hasFirst := parseNumber(from)
	last, hasLast := parseNumber(to)
	switch {
	case from == "": // the last bytes of the file
		return max(size-last, 0), size - 1, hasLast
	case to == "":
		return first, size - 1, hasFirst
	}
	return first, last, hasFirst && hasLast && first <= last
}

// parseNumber parses any number of decimal digits.
func parseNumber(text string) (n int64, ok bool) {
	text = strings.TrimSpace(text)
	if text == "" || strings.Trim(text, "0123456789") != "" {
		return 0, false
	}
	n, _ = strconv.ParseInt(text, 10, 64) // it returns the largest value after an overflow
	return n, true
}
