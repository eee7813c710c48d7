package output

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// textFloor is the width that a text keeps before another column is shown.
	textFloor = 20
	// minTextWidth is the width that a text keeps if the kept columns alone are too wide.
	minTextWidth = 8
)

// fit arranges the table for a terminal of a width; 0 is unlimited. A table that is too wide gets shorter titles and times, names in
// place of their IDs, and shorter texts. Then it loses columns, the last ones first. IDs are never cut, so kept ones can exceed the width.
func (t *table) fit(items []*value, width int) {
	if full := expanded(t.columns); width == 0 || lineWidth(full, items) <= width {
		t.columns = full
		return
	}
	t.columns = slices.DeleteFunc(t.columns, func(c *column) bool { return c.redundant })
	shortenTitles(t.columns)
	for _, c := range t.columns {
		c.limit = textFloor
		c.formatTimes(inSeconds)
	}
	kept := slices.DeleteFunc(slices.Clone(t.columns), func(c *column) bool { return !c.kept })
	if lineWidth(kept, items) > width {
		for _, c := range kept {
			c.limit = minTextWidth
			if lineWidth(kept, items) > width {
				c.formatTimes(asInDirectoryListing)
			}
		}
	}
	room := t.omit(items, width-lineWidth(kept, items))
	t.expand(items, t.widen(items, room))
}

// omit removes the columns that are empty or do not fit into some room, and returns the room that is left.
func (t *table) omit(items []*value, room int) int {
	var omitted []string
	t.columns = slices.DeleteFunc(t.columns, func(c *column) bool {
		if c.kept {
			return false
		}
		if !slices.ContainsFunc(items, func(item *value) bool { return !isEmpty(c.cell(item)) }) {
			return true
		}
		need := c.width(items) + gap
		if need > room {
			omitted = append(omitted, c.path.String())
			return true
		}
		room -= need
		return false
	})
	t.omitted = append(omitted, t.omitted...)
	return room
}

// widen shares some room between the columns whose texts are cut, the narrowest first, and returns the room that is left.
func (t *table) widen(items []*value, room int) int {
	widths, wanted := map[*column]int{}, map[*column]int{}
	for _, c := range t.columns {
		widths[c] = c.width(items)
		c.limit = maxCellWidth
		wanted[c] = c.width(items)
	}
	for level := 1; level <= maxCellWidth; level++ {
		for _, c := range t.columns {
			if room > 0 && widths[c] < min(level, wanted[c]) {
				widths[c]++
				room--
			}
		}
	}
	for _, c := range t.columns {
		if widths[c] < wanted[c] {
			c.limit = widths[c]
		}
	}
	return room
}

// expand replaces columns by their full form while there is room.
func (t *table) expand(items []*value, room int) {
	var columns []*column
	for _, c := range t.columns {
		need := lineWidth(c.full, items) - c.width(items)
		if c.full == nil || need > room {
			columns = append(columns, c)
			continue
		}
		columns = append(columns, c.full...)
		room -= need
	}
	t.columns = columns
}

// shortenTitles removes the outer names from the titles of nested members, unless another column then has the same title.
func shortenTitles(columns []*column) {
	count := map[string]int{}
	for _, c := range columns {
		count[c.path.last()]++
	}
	for _, c := range columns {
		if len(c.path) > 1 && count[c.path.last()] == 1 {
			c.title = title(path{c.path.last()})
		}
		c.title = Cut(c.title, textFloor)
	}
}

func lineWidth(columns []*column, items []*value) int {
	width := -gap
	for _, c := range columns {
		width += c.width(items) + gap
	}
	return width
}

func (c *column) width(items []*value) int {
	width := textWidth(c.title)
	for _, item := range items {
		width = max(width, textWidth(c.text(item)))
	}
	return width
}

var timeText = regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$`)

// formatTimes changes the form of the times in a column.
func (c *column) formatTimes(format func(time.Time) string) {
	cell := c.cell
	c.cell = func(item *value) string {
		text := cell(item)
		if !strings.HasSuffix(text, "Z") {
			return text
		}
		at, err := time.Parse(time.RFC3339Nano, text)
		if err != nil {
			return text
		}
		return format(at)
	}
}

func inSeconds(at time.Time) string { return at.Format(time.RFC3339) }

// asInDirectoryListing returns the minute of a time in this year, and else its day, as ls does.
func asInDirectoryListing(at time.Time) string {
	if at.Year() == time.Now().UTC().Year() {
		return at.Format("Jan 02 15:04") + "Z"
	}
	return at.Format(time.DateOnly)
}

// note returns the line below a table about its omitted columns; empty if there are none.
func (t *table) note() string {
	if len(t.omitted) == 0 {
		return ""
	}
	const namesWidth = 36 // the line fits into 80 columns
	names := Cut(Clean(strings.Join(t.omitted, ", ")), namesWidth)
	return "\ncolumns omitted: " + strconv.Itoa(len(t.omitted)) + " (" + names + "); use --output wide\n"
}
