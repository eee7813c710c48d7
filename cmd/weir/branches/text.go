package branches

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// describe returns a diff for people. It never shortens a value, since a reviewer must miss nothing.
// With expand, it lists all objects of equal changes.
func describe(changes []*branch.Change, names map[urn.ID]string, expand bool) string {
	if len(changes) == 0 {
		return "no changes\n"
	}

	t := &text{names: names, expand: expand}
	groups := byRequest(changes)
	for _, g := range groups {
		if g.request != "" {
			t.line("== request %s: %s", word(g.request), count(len(g.changes), "change"))
		} else if len(groups) > 1 {
			t.line("== other requests: %s", count(len(g.changes), "change"))
		}

		for _, e := range fold(g.changes, t.bodyOf) {
			t.entry(e)
		}
	}

	kinds := make([]string, len(changes))
	conflicts := 0
	for i, change := range changes {
		kinds[i] = change.Change
		if len(change.Conflicts) > 0 {
			conflicts++
		}
	}
	summary := count(len(changes), "change") + ": " + tally(kinds)
	if conflicts > 0 {
		summary += fmt.Sprintf("; %d with conflicts", conflicts)
	}
	t.line("%s", summary)
	return t.String()
}

// text is a diff that is being written.
type text struct {
	strings.Builder
	names  map[urn.ID]string
	expand bool
}

func (t *text) line(format string, args ...any) {
	t.WriteString(escape(fmt.Sprintf(format, args...)) + "\n")
}

// listedObjects is the number of objects that an entry lists without --expand.
const listedObjects = 10

func (t *text) entry(e *entry) {
	first := e.changes[0]
	if len(e.changes) == 1 {
		t.line("%s %s %s", first.Change, word(first.Type), t.labeled(first.ID))
		t.WriteString(e.body + "\n")

		return
	}

	t.line("%s %s: %d objects", first.Change, word(first.Type), len(e.changes))
	t.WriteString(e.body)
	for i, c := range e.changes {
		if i == listedObjects && !t.expand {
			t.line("  * and %d more; --expand lists all", len(e.changes)-i)
			break
		}

		t.line("  * %s", t.labeled(c.ID))
	}

	t.line("")
}

// labeled returns an ID with its label, if it has one.
func (t *text) labeled(id urn.ID) string {
	if label := t.names[id]; label != "" {
		return string(id) + " " + string(canon.AppendString(nil, label))
	}

	return string(id)
}

// bodyOf returns the lines of a change below its heading.
func (t *text) bodyOf(c *branch.Change) string {
	body := &text{names: t.names}
	body.change(c)

	return body.String()
}

func (t *text) change(c *branch.Change) {
	for _, author := range c.Authors {
		if author.ActorID == "" {
			t.line("  by %s", t.principal(author.PrincipalID))
		} else {
			t.line("  by %s for %s", t.principal(author.ActorID), t.principal(author.PrincipalID))
		}
	}

	t.reasons(c)
	t.destination(c)

	before, after := sides(c)
	t.members("", before, after)
	for _, file := range c.Files {
		t.line("  + file %s: %s", file.ID, file.Data)
	}
	if c.MoreFiles {
		t.line("  ! it may have further files; see weir file list %s", c.ID)
	}
	for _, conflict := range c.Conflicts {
		t.conflict(c, conflict)
	}
	t.conditions(c)
	t.referrers(c)
	if len(c.Redacted) > 0 {
		t.line("  ! hidden from you: %s", strings.Join(c.Redacted, ", "))
	}
	if c.Hidden {
		t.line("  ! a part of the changes is hidden from you, so you can only reject them")
	}
}

func (t *text) reasons(c *branch.Change) {
	shown := map[string]bool{"": true}
	for _, r := range c.Requests {
		if !shown[r.Reason] {
			t.line("  reason: %s", canon.AppendString(nil, r.Reason))
		}
		shown[r.Reason] = true
	}
}

func (t *text) destination(c *branch.Change) {
	if c.ScopeID == "" {
		return
	}

	t.line("  shared into %s at the level %s", t.labeled(c.ScopeID), cmp.Or(c.Level, "read"))
	if c.Public != nil {
		t.line("  ! that scope is public: %s can read it", c.Public.Read)
	}
}

func (t *text) referrers(c *branch.Change) {
	if cascades(c) {
		t.line("  ! cascades: objects that refer to it are deleted too")
	}

	if c.Referrers == nil {
		return
	}

	for _, id := range c.Referrers.IDs {
		t.line("      %s", t.labeled(id))
	}

	if more := int(c.Referrers.Count) - len(c.Referrers.IDs); more > 0 {
		t.line("      and %d more", more)
	}

	if c.Referrers.MaybeHidden {
		t.line("  ! if objects that you cannot read refer to it, they are deleted too")
	}
}

func (t *text) principal(id urn.ID) string {
	if name := t.names[id]; name != "" && name != string(id) {
		return fmt.Sprintf("%s (%s)", word(name), id)
	}
	return string(id)
}

// members writes the members that differ between two objects. It compares nested objects member by member, as a merge does.
func (t *text) members(prefix string, before, after map[string]op.JSON) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		path, was, is := prefix+word(name), before[name], after[name]
		if slices.Equal(was, is) {
			continue
		}
		if wasMembers, isMembers := membersOf(was), membersOf(is); wasMembers != nil && isMembers != nil {
			t.members(path+".", wasMembers, isMembers)
			continue
		}
		if was != nil {
			t.line("  - %s: %s", path, was)
		}
		if is != nil {
			t.line("  + %s: %s", path, is)
		}
		for _, place := range places(was, is) {
			t.line("  ~ %s %s", path, place)
		}
	}
}

// membersOf returns the members of an object; nil for other values.
func membersOf(value op.JSON) map[string]op.JSON {
	var members map[string]op.JSON
	if json.Unmarshal(value, &members) != nil {
		return nil
	}
	return members
}

func (t *text) conflict(c *branch.Change, conflict objects.Conflict) {
	absent := "(absent)"
	switch {
	case conflict.Path != "":
		t.line("  ! conflict in %s", strings.Join(slicesx.Map(strings.Split(conflict.Path, "."), word), "."))
	case conflict.Files:
		t.line("  ! conflict: the files of the original have changed since the draft was created; weir file list %s shows them", c.ID)
		absent = "(deleted)"
	case c.Change == branch.Deleted:
		t.line("  ! conflict: the original has changed since the draft was created")
		absent = "(deleted)"
	default:
		t.line("  ! conflict: the original was deleted")
		absent = "(deleted)"
	}
	shown := func(value op.Value) string {
		if len(value) == 0 {
			return absent
		}
		return string(value)
	}
	t.line("      base:     %s", shown(conflict.Base))
	t.line("      draft:    %s", shown(conflict.Draft))
	t.line("      original: %s", shown(conflict.Original))
	if conflict.Combines {
		t.line("      both:     %s", shown(conflict.Both))
	}

	for _, place := range places(op.JSON(conflict.Base), op.JSON(conflict.Original)) {
		t.line("      ~ original %s", place)
	}
}

var plainWord = regexp.MustCompile(`^[\pL\pN_-]+$`)

// word returns a name that another user has chosen, in quotes if it could be mistaken for a path or for other text of the diff.
func word(name string) string {
	if plainWord.MatchString(name) {
		return name
	}
	return string(canon.AppendString(nil, name))
}

// escape replaces control characters and invisible ones by their JSON escapes. Unlike output.Clean, it keeps different texts different.
func escape(line string) string {
	var b strings.Builder
	for _, r := range line {
		if unicode.IsPrint(r) && !unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector) {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}

// tally returns how often each word occurs, such as "2 changed, 1 created".
func tally(words []string) string {
	counts := map[string]int{}
	for _, w := range words {
		counts[w]++
	}
	var parts []string
	for _, w := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[w], escape(w)))
	}
	return strings.Join(parts, ", ")
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
