package bulk

import (
	"fmt"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// formerRows finds the records of a file by their former IDs. Those can repeat if each owner or scope has its own.
type formerRows struct {
	// first has the index of the first record with each ID, and repeated the IDs that further records have.
	first    map[string]int
	repeated map[string]bool
	// placed has the index of the record with an ID in a place, or -1 if there are several.
	placed map[placedID]int
	// ambiguous is the first ID for which find could not choose a record.
	ambiguous string
}

// formerPlace has the cells of --owner-from and --scope-from.
type formerPlace struct{ owner, scope string }

// placedID is a former ID within a place, or with anyScope within all places of its owner.
type placedID struct {
	id string
	formerPlace
	anyScope bool
}

func (l *links) formerPlaceOf(data canon.Value) (place formerPlace) {
	if l.owner != "" {
		place.owner = asFormerID(cellText(datafile.Lookup(data, memberPath(l.owner))))
	}

	if l.scope != "" {
		place.scope = asFormerID(cellText(datafile.Lookup(data, memberPath(l.scope))))
	}

	return place
}

// ranges returns the sets of records in which a row of the place looks for an ID, the narrowest first.
func (p formerPlace) ranges(id string) []placedID {
	return []placedID{{id, p, false}, {id, formerPlace{owner: p.owner}, true}}
}

// indexRows finds the former IDs of the records that will be imported, so that a row can refer to a later one.
func (l *links) indexRows(file *datafile.File, plan *importplan.Plan) error {
	if l.imported == nil {
		return nil
	}

	l.rows = &formerRows{first: map[string]int{}, repeated: map[string]bool{}, placed: map[placedID]int{}}
	index := -1

	return file.Each(func(record datafile.Record) error {
		index++
		if !plan.Imports(&record) {
			return nil
		}

		id := l.formerID(&record)
		if _, isKnown := l.rows.first[id]; !isKnown {
			l.rows.first[id] = index
		} else if l.id != "" && id != "" { // in a package, they are the versions of one object
			l.rows.repeated[id] = true
		}

		if l.hasPlaces() {
			data, _ := canon.Parse(record.Data) // null if the record has an error
			l.rows.addPlaced(l.formerPlaceOf(data).ranges(id), index)
		}

		return nil
	})
}

func (f *formerRows) addPlaced(ranges []placedID, index int) {
	for _, at := range ranges {
		if _, isKnown := f.placed[at]; isKnown {
			f.placed[at] = -1
		} else {
			f.placed[at] = index
		}
	}
}

// find returns the record that a row of a place means by an ID. isChosen reports that others have the same ID.
func (f *formerRows) find(id string, place formerPlace) (index int, found, isChosen bool) {
	index, found = f.first[id]
	if !f.repeated[id] {
		return index, found, false
	}

	for _, at := range place.ranges(id) {
		if chosen, ok := f.placed[at]; ok && chosen >= 0 {
			return chosen, true, true
		}
	}

	if f.ambiguous == "" {
		f.ambiguous = id
	}

	return index, true, false
}

// warning returns the warning for references that could mean several records; empty if there was none.
func (f *formerRows) warning() string {
	if f == nil || f.ambiguous == "" {
		return ""
	}

	return output.Clean(fmt.Sprintf("warning: several rows have the former ID %.60q, so references to it can name the "+
		"wrong object; give each row its own ID, or import the rows of each tenant separately", f.ambiguous))
}
