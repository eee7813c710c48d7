package wire

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// A tag that is not bare has a suffix: -view, and for each part that is not 0 a marker and eight of the letters a to p,
// as in "v3-viewzkbpdhcam". Released clients accept only one word of letters after the version.

// markers are the letters before the parts of a suffix, in the order of partsOf.
const markers = "xyz"

func partsOf(t *op.Tag) [len(markers)]*uint32 {
	return [...]*uint32{&t.Restore, &t.View.Draft, &t.View.Mask}
}

// ETag returns the bare entity tag of a version.
func ETag(version uint64) string { return `"v` + strconv.FormatUint(version, 10) + `"` }

// FormatTag returns the value of an ETag header.
func FormatTag(t op.Tag) string {
	if t.IsBare() {
		return ETag(t.Version)
	}

	text := append(strconv.AppendUint([]byte(`"v`), t.Version, 10), "-view"...)
	for i, part := range partsOf(&t) {
		if *part == 0 {
			continue
		}

		text = append(text, markers[i])
		for shift := 28; shift >= 0; shift -= 4 {
			text = append(text, 'a'+byte(*part>>shift&15))
		}
	}

	return string(append(text, '"'))
}

// tag matches an entity tag and captures its text. Weak tags count like strong ones.
var tag = regexp.MustCompile(`(?:W/)?"([^"]*)"`)

// versionTag matches the text of a tag for a version, and captures the version and the parts of the suffix. Proxies
// that compress responses weaken tags, and some append the name of the encoding.
var versionTag = regexp.MustCompile(
	`^v([1-9][0-9]*)(?:-view(?:x([a-p]{8}))?(?:y([a-p]{8}))?(?:z([a-p]{8}))?)?(?:[-;]+[a-z]+)?$`)

// parseText parses a tag without its quotation marks.
func parseText(text string) (t op.Tag, ok bool) {
	m := versionTag.FindStringSubmatch(text)
	if m == nil {
		return t, false
	}

	version, err := strconv.ParseUint(m[1], 10, 64)
	if err != nil || version >= Unmatched {
		return t, false
	}

	t.Version = version
	for i, part := range partsOf(&t) {
		for _, letter := range m[2+i] {
			*part = *part<<4 | uint32(letter-'a')
		}
	}

	// A damaged suffix must not pass for an encoding, since a bare tag matches in any view.
	if t.IsBare() && strings.Contains(text, "view") {
		return op.Tag{}, false
	}

	return t, true
}

// tagsIn returns the tags for versions in the values of a header, in their order.
func tagsIn(values []string) (found []op.Tag) {
	for _, m := range tag.FindAllStringSubmatch(strings.Join(values, ","), -1) {
		if t, ok := parseText(m[1]); ok {
			found = append(found, t)
		}
	}

	return found
}

// ParseTag parses the value of an ETag header, also if a proxy has changed it.
func ParseTag(etag string) (t op.Tag, ok bool) {
	m := tag.FindStringSubmatch(etag)
	if len(m) == 0 || m[0] != etag {
		return t, false
	}

	return parseText(m[1])
}

// Unmatched is a version that no object ever has.
const Unmatched = op.MustNotExist - 1

const notTags = `must be a version in quotation marks, such as "v3", a list of versions, or *`

// IfMatch parses the values of If-Match. It returns the tags of which one must be current,
// or none for *. Tags without a version match nothing.
func IfMatch(values []string) ([]op.Tag, *fault.Fault) {
	all := strings.TrimSpace(strings.Join(values, ", "))
	if len(values) == 0 || all == "*" {
		return nil, nil
	}

	if !isTagList(all) {
		return nil, badHeader(fault.MalformedRequest, "If-Match", notTags)
	}

	if found := tagsIn(values); len(found) > 0 {
		return found, nil
	}

	return []op.Tag{{Version: Unmatched}}, nil
}

// TagsPattern is the syntax of If-None-Match: a list of tags, or *.
const TagsPattern = `^(\*|(W/)?"[^"]*"(\s*,\s*(W/)?"[^"]*")*)$`

var (
	tags = regexp.MustCompile(TagsPattern)
	// separators matches the commas around the empty elements of a list.
	separators = regexp.MustCompile(`,[\s,]*`)
)

// isTagList reports whether a value has the syntax TagsPattern without its empty elements, which RFC 9110 requires a
// server to ignore.
func isTagList(value string) bool {
	return tags.MatchString(separators.ReplaceAllString(strings.Trim(value, ", \t"), ","))
}

// CheckNoneMatch rejects values of If-None-Match that are not tags. The client would otherwise
// wait for a 304 that never comes.
func CheckNoneMatch(values []string) *fault.Fault {
	for _, value := range values {
		if !isTagList(value) {
			return badHeader(fault.MalformedRequest, "If-None-Match", notTags)
		}
	}

	return nil
}

// NoneMatch reports whether the values of If-None-Match contain a tag with its suffix, or are *. Weak
// tags compare like strong ones (RFC 9110, section 13.1.2).
func NoneMatch(values []string, current op.Tag) bool {
	isAny := func(value string) bool { return strings.TrimSpace(value) == "*" }

	return slices.Contains(tagsIn(values), current) || slices.ContainsFunc(values, isAny)
}
