package importplan

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// Place is the owner and the scope that a row names; each is empty if it names none.
type Place struct{ Owner, Scope urn.ID }

// rangeOf returns an ID that rows share if their keys are certain to be unique among them. A scope selects the
// organization, and personal objects count per creator.
func (r *reference) rangeOf(place Place) urn.ID {
	if r.per == unique.PerOrganization && place.Scope != "" {
		return place.Scope
	}

	return place.Owner
}

// IndexPlaces prepares the references for rows that name their owners or scopes, since rows in different places can
// have the same unique key.
func (p *Plan) IndexPlaces(placeOf func(datafile.Record) Place) error {
	for _, r := range p.references {
		if r.rows == nil || !r.isUnique || r.per == unique.PerCluster {
			continue
		}

		r.placed = map[lookup]int{}
		index := -1
		err := p.file.Each(func(record datafile.Record) error {
			index++
			data, _ := canon.Parse(record.Data) // null if the record has an error
			at := lookup{r.rangeOf(placeOf(record)), r.nameOf(datafile.ValueAt(data, r.key))}
			if _, isRepeated := r.placed[at]; isRepeated {
				return nil
			}

			r.placed[at] = index
			if r.rows[at.name] != index {
				r.rows[at.name] = -1
			}

			return nil
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// rowIn returns the row that has a key in the range of a place.
func (r *reference) rowIn(place Place, keys []canon.Value) (index int, ok bool) {
	for _, key := range keys {
		if index, ok = r.placed[lookup{r.rangeOf(place), r.nameOf(key)}]; ok {
			break
		}
	}

	return index, ok
}

// createdIn returns the stored targets that are in the range of a place because its owner has created them.
func (r *reference) createdIn(place Place, targets []target) []target {
	if r.placed == nil || r.rangeOf(place) != place.Owner {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(targets), func(t target) bool { return t.creator != place.Owner })
}
