package live

import (
	"crypto/sha256"
	"errors"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// answer is the first page of a list.
type answer struct {
	// digest covers all that a watch shows. It is empty if the list has failed.
	digest string
	// shown are the items and the included objects. An import also has its partner's ID, by which imports refer to it.
	shown   []urn.ID
	targets targetLog
}

// targetLog implements objects.TargetLog. All that it contains follows from content that the caller reads.
type targetLog struct {
	// found and missing have the IDs, with one more than limit if there are further ones.
	found, missing map[urn.ID]bool
	limit          int
	// types are the types of all that were found.
	types []string
}

// NoteTarget implements objects.TargetLog.
func (t *targetLog) NoteTarget(id urn.ID, typ string) {
	ids := t.missing
	if typ != "" {
		ids = t.found
	}

	if len(ids) <= t.limit {
		ids[id] = true
	}

	if typ != "" && !slices.Contains(t.types, typ) {
		t.types = append(t.types, typ)
	}
}

// answer runs the list. It records no read, since only a change of the digest reaches the caller.
func (l *list) answer(of *op.View) (a answer) {
	v, err := l.view(of)
	if err != nil {
		return answer{}
	}

	targets := &targetLog{found: map[urn.ID]bool{}, missing: map[urn.ID]bool{}, limit: l.limit(maxReferences)}
	logging := *v
	logging.Services = maps.Clone(v.Services)
	op.Provide[objects.TargetLog](logging.Services, targets)

	err = runQuery(&logging, func(v *op.View) error {
		out, err := objects.List.Answer(v, l.in)
		if err != nil {
			return err
		}

		page, _ := out.(op.Page[objects.Object])
		a, err = answerOf(page)

		return err
	})
	if err != nil {
		a = answer{}
	}

	a.targets = *targets // also after an error, since their read policies count for the subqueries

	return a
}

func answerOf(page op.Page[objects.Object]) (a answer, _ error) {
	shown := page.Items
	if page.Included != nil {
		for _, id := range slices.Sorted(maps.Keys(*page.Included)) {
			shown = append(shown, (*page.Included)[id])
		}
	}

	for i := range shown {
		a.shown = append(a.shown, shown[i].ID)
		if origin := shown[i].Origin; origin != nil {
			a.shown = append(a.shown, urn.ID(origin.ObjectID))
		}
	}

	// The cursor can name an object that the caller does not read.
	text, err := op.Marshal([]any{shown, len(page.Items), page.HasMore, page.Total})
	sum := sha256.Sum256(text)
	a.digest = string(sum[:])

	return a, err
}

// runQuery calls run, and again without the cache of queries if that has no tables for the state. A failed read, such
// as one without memory, becomes the error.
func runQuery(v *op.View, run func(v *op.View) error) (err error) {
	defer state.Guard(&err)

	if err := run(v); !errors.Is(err, op.ErrNewerState) {
		return err
	}

	uncached := *v
	uncached.Services = maps.Clone(v.Services)
	delete(uncached.Services, op.ServiceOf[objects.Cache]())

	return run(&uncached)
}
