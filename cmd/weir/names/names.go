// Package names finds the ids of entities by their names, slugs and e-mail addresses.
package names

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// Finder looks up names, each of them once.
type Finder struct {
	runners     []op.Runner
	directories map[string]directory
	known       map[string]urn.ID
	// literal makes every text that can be the custom id of a principal an id, and skipped reports
	// that there was one.
	literal, skipped bool
	// offered contains the names that have matched only entities that the caller sees by an offer.
	offered map[string]bool
}

// Finder returns a finder that asks the runners in order until one knows a name. A literal one never
// looks up a text that can be a custom id: any user can choose an unused or invisible id as a name.
func (k *Kinds) Finder(literal bool, runners ...op.Runner) *Finder {
	return &Finder{runners: runners, directories: k.directories(), known: map[string]urn.ID{}, literal: literal, offered: map[string]bool{}}
}

// Hint returns advice for a call that may have failed because a name was not looked up; otherwise "".
func (f *Finder) Hint(err error, actAs urn.ID) string {
	if fault.Is(err, fault.NotFound) && (f.skipped || f.literal && actAs != "" && !urn.IsValid(actAs)) {
		return "In a script, a word such as Ann is the ID of a principal. To look it up as a name, set WEIR_NAMES=true."
	}
	if fault.Is(err, fault.NotFound) && len(f.offered) > 0 {
		return "An argument " + onlyOffered + "; " + answerOffer + "."
	}
	return ""
}

// Reference is a text in place of an id.
type Reference struct {
	// Place is the flag or the line of a file. Errors contain it instead of the text, which may be a
	// secret.
	Place, Text string
	// Prefixes are the ID prefixes that the place accepts.
	Prefixes []string
	// Free reports that the place also accepts other texts than ids.
	Free bool
}

// isID reports whether the text is meant as a generated id, whose prefix is optional.
func (r Reference) isID() bool {
	prefix, _, cut := strings.Cut(r.Text, "_")
	_, f := urn.NormalizeAny(urn.PrefixUser, r.Text)
	return f == nil || urn.IsValidShape(urn.ID(r.Text)) || cut && urn.IsKnownPrefix(prefix) && strings.Trim(r.Text[len(prefix)+1:], "0123456789abcdefABCDEF") == ""
}

// Uncertain reports whether the text can be both a name and an id: ann can be the custom id of one
// principal and the name of another.
func (r Reference) Uncertain() bool {
	_, f := urn.ParsePrincipal(r.Text)
	return !r.isID() && (r.Free || r.Prefixes[0] == Principal && f == nil)
}

func (r Reference) invalid(problem, fix string) error {
	return &failure.UsageError{Key: r.Place, Problem: problem, Fix: fix}
}

// ID returns the id for a reference. Generated ids need no request. An uncertain text is returned
// unchanged unless it is found as a name.
func (f *Finder) ID(ctx context.Context, r Reference) (urn.ID, error) {
	d, key := f.directories[r.Prefixes[0]], fmt.Sprint(r.Prefixes, r.Free, r.Text)
	switch {
	case urn.ContainsToken([]byte(r.Text)):
		return "", r.invalid("is a secret token", "use the ID or the name")
	case r.Text == "" || r.isID():
		return urn.ID(r.Text), nil
	case f.literal && d.noun == Principal && r.Uncertain():
		f.skipped = true
		return urn.ID(r.Text), nil
	case r.Prefixes[0] == urn.PrefixMembership && (!r.Free || strings.Contains(r.Text, "/")):
		return f.membership(ctx, r)
	case d.noun == "":
		return urn.ID(r.Text), nil // the store explains which ids it accepts
	case f.known[key] != "":
		return f.known[key], nil
	}
	found, err := f.search(ctx, d, r)
	if err != nil {
		err = &failure.CallError{Err: err}
		if !r.Uncertain() || failure.Status(err) == fault.ExitUnavailable {
			return "", err
		}
	}
	if len(found) > 0 {
		delete(f.offered, r.Text)
	} else if f.offered[r.Text] && !r.Uncertain() {
		return "", r.invalid(onlyOffered, answerOffer)
	}
	f.known[key], err = choose(found, d.noun, r)
	return f.known[key], err
}

// search returns the entities that have the text as their id or name.
func (f *Finder) search(ctx context.Context, d directory, r Reference) (found []Entry, err error) {
	if found, err = f.byModelKey(ctx, r); err != nil || found != nil {
		return found, err
	}

	for _, runner := range f.runners {
		// A lookup by id is faster than a search, but the audit trail records it if it fails. So it is
		// left to the search for a capitalized word, which is probably a name.
		if r.Prefixes[0] == Principal && r.Uncertain() && !capitalized.MatchString(r.Text) {
			if _, err := identity.Get.Call(ctx, runner, identity.GetInput{ID: urn.ID(r.Text)}); err == nil {
				return []Entry{{ID: urn.ID(r.Text)}}, nil
			}
		}
		for _, list := range d.lists {
			more, err := f.acceptedMatches(ctx, runner, d, list, r)
			if err != nil {
				return nil, err
			}
			found = append(found, more...)
		}
		if len(found) == 0 && d.fallback != nil && !r.Free {
			if found, err = matches(ctx, runner, d.fallback, r); err != nil && !fault.Is(err, fault.PermissionDenied) {
				return nil, err
			}
		}
		if len(found) > 0 {
			break
		}
	}
	return found, nil
}

var capitalized = regexp.MustCompile(`^[A-Z][a-z]+$`)

// matches returns the entities in a list that have the text as their id or name. Letter case is
// ignored unless the text can be an id.
func matches(ctx context.Context, runner op.Runner, list lister, r Reference) ([]Entry, error) {
	var found []Entry
	text, exact := canon.NormalizeText(r.Text), r.Uncertain()
	for e, err := range list(ctx, runner, r.Text) {
		switch name := canon.NormalizeText(e.Name); {
		case err != nil:
			return nil, err
		case string(e.ID) == r.Text:
			return []Entry{e}, nil
		case urn.IsValid(e.ID) && !accepts(r.Prefixes, e.ID):
		case name == text || !exact && strings.EqualFold(name, text):
			found = append(found, e)
		}
	}
	return found, nil
}

// consonantY matches the end of a noun whose plural ends in ies.
var consonantY = regexp.MustCompile(`([^aeou])y$`)

// maxListed is the number of entities that an error lists.
const maxListed = 10

// choose returns the id of the only entity that a reference can mean.
func choose(found []Entry, noun string, r Reference) (urn.ID, error) {
	found = prefer(found, func(e Entry) bool { return !e.ended })
	if r.Prefixes[0] != urn.PrefixScope { // the slug of an organization must not hide a scope
		found = prefer(found, func(e Entry) bool { return e.unique })
	}
	slices.SortFunc(found, func(a, b Entry) int { return cmp.Compare(a.ID, b.ID) })
	found = slices.CompactFunc(found, func(a, b Entry) bool { return a.ID == b.ID })
	switch {
	case len(found) == 0 && r.Uncertain():
		return urn.ID(r.Text), nil
	case len(found) == 0 && noun == Principal && r.Prefixes[0] != Principal:
		return "", r.invalid("is not the name of a principal that you can see", "use its ID, which must begin with "+strings.Join(r.Prefixes, "_ or ")+"_; custom IDs do not work here")
	case len(found) == 0:
		return "", r.invalid("no "+noun+" that you can see has this ID or name", "check the spelling, or use the ID")
	case len(found) > 1:
		fix := []string{"use one of the IDs:"}
		for _, e := range found[:min(len(found), maxListed)] {
			fix = append(fix, fmt.Sprintf("  %s  %s", e.ID, output.Clean(strings.TrimSuffix(e.Name+"  "+e.owner, "  "))))
		}
		return "", r.invalid(fmt.Sprintf("is the name of %d %ss", len(found), consonantY.ReplaceAllString(noun, "${1}ie")), strings.Join(fix, "\n"))
	case !accepts(r.Prefixes, found[0].ID):
		return "", r.invalid("is a principal with a custom ID, which does not work here or in organizations", "create the principal without --id")
	}
	return found[0].ID, nil
}

// prefer returns the entries that meet a condition, or all if none does.
func prefer(entries []Entry, condition func(Entry) bool) []Entry {
	if !slices.ContainsFunc(entries, condition) {
		return entries
	}
	return slices.DeleteFunc(entries, func(e Entry) bool { return !condition(e) })
}

// membership returns the id of the active or suspended membership with the name ORGANIZATION/MEMBER.
func (f *Finder) membership(ctx context.Context, r Reference) (urn.ID, error) {
	orgName, memberName, _ := strings.Cut(r.Text, "/")
	if orgName == "" || memberName == "" {
		return "", r.invalid("is not a membership", "write its ID, or ORGANIZATION/MEMBER, such as acme/Ann")
	}
	id, err := f.ID(ctx, Reference{Place: r.Place, Text: orgName, Prefixes: []string{urn.PrefixOrg}})
	if err != nil {
		return "", err
	}
	member, err := f.ID(ctx, Reference{Place: r.Place, Text: memberName, Prefixes: []string{urn.PrefixUser, urn.PrefixService}})
	if err != nil {
		return "", err
	}
	for m, err := range client.Pages(ctx, f.runners[0], org.Members, org.MembersInput{ID: id, Paging: full}) {
		if err != nil {
			return "", &failure.CallError{Err: err}
		}
		if m.UsrID == member && !ended(m.Status) {
			return m.ID, nil
		}
	}
	return "", r.invalid("the principal has no membership in the organization", "see weir org members")
}
