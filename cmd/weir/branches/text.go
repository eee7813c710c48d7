package branches

import (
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
func describe(changes []*branch.Change, names map[urn.ID]string) string {
	if len(changes) == 0 {
		return "no changes\n"
	}
	t := &text{names: names}
	kinds := make([]string, len(changes))
	conflicts := 0
	for i, change := range changes {
		t.change(change)
		t.line("")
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
	names map[urn.ID]string
}

func (t *text) line(format string, args ...any) {
	t.WriteString(escape(fmt.Sprintf(format, args...)) + "\n")
}

func (t *text) change(c *branch.Change) {
	heading := fmt.Sprintf("%s %s %s", c.Change, word(c.Type), c.ID)
	if label := t.names[c.ID]; label != "" {
		heading += " " + string(canon.AppendString(nil, label))
	}

	t.line("%s", heading)
	for _, author := range c.Authors {
		if author.ActorID == "" {
			t.line("  by %s", t.principal(author.PrincipalID))
		} else {
			t.line("  by %s for %s", t.principal(author.ActorID), t.principal(author.PrincipalID))
		}
	}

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
	if cascades(c) {
		t.line("  ! cascades: objects that refer to it are deleted too")
	}
	if len(c.Redacted) > 0 {
		t.line("  ! hidden from you: %s", strings.Join(c.Redacted, ", "))
	}
	if c.Hidden {
		t.line("  ! a part of the changes is hidden from you, so you can only reject them")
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
