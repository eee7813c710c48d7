package lifecycle

import (
	"cmp"
	"encoding/hex"
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/rules/retain"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A source is a range that a run searches: the ID of an organization, or typeMark and a type. With filesMark before it, it stands for the
// files of these objects. That mark sorts first, so a run purges files before their object, and counts the same as its preview.
const (
	typeMark  = "/"
	filesMark = "+"
)

// sourceOf returns the source of the objects in a target.
func sourceOf(x *retain.Target) string { return cmp.Or(string(x.OrgID), typeMark+x.TargetID) }

// sources returns the sources of the rule in the order of a run.
func (p *policy) sources() (all []string) {
	for _, x := range p.targets {
		all = append(all, sourceOf(x))
		if x.Files {
			all = append(all, filesMark+sourceOf(x))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// position is the place in a run after a row.
type position struct {
	source string
	// object is the key of an object in the index of the source.
	object key.Key
	// parent is set while files of that object remain. file is the last one that was visited; empty before the first.
	parent, file urn.ID
}

// String returns the form in which steps and schedules have the position.
func (at position) String() string {
	text := hex.EncodeToString(at.object)
	if at.parent != "" {
		text += ":" + string(at.parent) + ":" + string(at.file)
	}
	return text + " " + at.source
}

// parsePosition reverses position.String. An empty text is the beginning of a run.
func parsePosition(text string) position {
	text, source, _ := strings.Cut(text, " ")
	object, text, _ := strings.Cut(text, ":")
	parent, file, _ := strings.Cut(text, ":")
	k, _ := hex.DecodeString(object) // String has written it
	return position{source: source, object: k, parent: urn.ID(parent), file: urn.ID(file)}
}

// visitor receives a row of a walk with the position after it, and reports whether the walk goes on.
type visitor = func(position, *objects.Header) bool

// walk returns each object and file that the rule covers once, with the position after it. It yields nil for other rows that it reads.
func (p *policy) walk(after string) iter.Seq2[position, *objects.Header] {
	from := parsePosition(after)
	return func(yield visitor) {
		for _, source := range p.sources() {
			if source < from.source {
				continue
			}
			start := position{source: source}
			if source == from.source {
				start = from
			}
			walkSource := p.walkObjects
			if strings.HasPrefix(source, filesMark) {
				walkSource = p.walkFiles
			}
			if !walkSource(start, yield) {
				return
			}
		}
	}
}

// objectsAfter returns the objects of a source after a position, and nil for each seek.
func (p *policy) objectsAfter(at position) iter.Seq2[key.Key, *objects.Header] {
	if at.source == filesMark+typeMark+objects.FileType {
		return objects.WithFiles(p.v, at.object)
	}
	source := strings.TrimPrefix(at.source, filesMark)
	if typ, ok := strings.CutPrefix(source, typeMark); ok {
		return objects.OfType(p.v, typ, "", at.object)
	}
	return objects.OfOrg(p.v, urn.ID(source), at.object)
}

// belongsTo reports whether the first target that covers an object or a file has a source. Other sources skip it.
func (p *policy) belongsTo(source string, h *objects.Header) bool {
	x := p.target(h)
	return x != nil && sourceOf(x) == strings.TrimPrefix(source, filesMark)
}

// walkObjects visits the rest of a source of objects, and reports whether it has reached the end.
func (p *policy) walkObjects(start position, yield visitor) bool {
	for k, h := range p.objectsAfter(start) {
		if h != nil && !p.belongsTo(start.source, h) {
			h = nil
		}
		if !yield(position{source: start.source, object: k}, h) {
			return false
		}
	}
	return true
}

// walkFiles visits the rest of a source of files, and reports whether it has reached the end.
func (p *policy) walkFiles(start position, yield visitor) bool {
	if start.parent != "" && !p.walkFilesOfParent(start, yield) {
		return false
	}
	for k, h := range p.objectsAfter(start) {
		at := position{source: start.source, object: k}
		if h != nil && h.ErasedAt == 0 {
			at.parent = h.ID
		}
		if !yield(at, nil) || at.parent != "" && !p.walkFilesOfParent(at, yield) {
			return false
		}
	}
	return true
}

// walkFilesOfParent visits the remaining files of one object. A rule covers all of them or none.
func (p *policy) walkFilesOfParent(at position, yield visitor) bool {
	for row := range objects.FilesAfter(p.v, at.parent, at.file) {
		file, ok := objects.Find(p.v, row.ID) // the row lacks the properties of the parent
		if !ok || !p.belongsTo(at.source, file) {
			return true
		}
		at.file = file.ID
		if !yield(at, file) {
			return false
		}
	}
	return true
}
