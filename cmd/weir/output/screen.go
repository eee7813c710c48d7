package output

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/term"
)

// widthOf returns the width of a terminal, and 0 for any other writer.
func widthOf(w io.Writer) int {
	file, ok := w.(*os.File)
	if !ok {
		return 0
	}
	width, _, _ := term.GetSize(int(file.Fd())) // 0 after an error
	return width
}

// gap is the space between two columns.
const gap = len("  ")

// fit returns the rows for a terminal of the given width. The first row contains the names of the
// columns. Lines that are too long get shorter times and references, and then lose columns, except
// for the first one, the essential ones, and the columns of a table that declares its columns.
func fit(rows [][]string, width int, declared bool) [][]string {
	if width == 0 || lineWidth(rows) <= width {
		return rows
	}
	rows = shorten(rows)
	if declared {
		return rows
	}
	left := width + gap
	keep := make([]bool, len(rows[0]))
	for i, name := range rows[0] {
		keep[i] = i == 0 || slices.Contains(essential, name)
		if keep[i] {
			left -= columnWidth(rows, i) + gap
		}
	}
	for _, i := range byImportance(rows) {
		if need := columnWidth(rows, i) + gap; !keep[i] && need <= left {
			keep[i] = true
			left -= need
		}
	}
	for r, row := range rows {
		rows[r] = slices.Collect(func(yield func(string) bool) {
			for i, cell := range row {
				if keep[i] && !yield(cell) {
					return
				}
			}
		})
	}
	return rows
}

// essential contains the columns without which a row would mislead.
var essential = []string{"ID", "STATUS", "LIFECYCLE", "DRAFT"}

// identifying contains the columns by which people recognize an item, the most important first.
var identifying = []string{"NAME", "DISPLAY_NAME", "DATA.NAME", "DATA.TITLE", "SLUG", "PRINCIPAL_ID", "USR_ID", "OBJECT_ID", "ROLE", "LEVEL", "TYPE", "FROM", "UNTIL", "MERGED_FROM"}

// byImportance returns the indexes of the columns that have values: the identifying ones, then the
// others. An identifying column loses its rank if it repeats one id, that in the query.
func byImportance(rows [][]string) []int {
	var first, others []int
	for i, name := range rows[0] {
		hasOther := func(cells ...string) bool {
			return slices.ContainsFunc(rows[1:], func(row []string) bool { return !slices.Contains(cells, row[i]) })
		}
		repeated := strings.HasSuffix(name, "_ID") && len(rows) > 2 && !hasOther(rows[1][i])
		switch {
		case !hasOther("", "-", "{}", "[]"):
		case slices.Contains(identifying, name) && !repeated:
			first = append(first, i)
		default:
			others = append(others, i)
		}
	}
	slices.SortFunc(first, func(a, b int) int {
		return slices.Index(identifying, rows[0][a]) - slices.Index(identifying, rows[0][b])
	})
	return append(first, others...)
}

func lineWidth(rows [][]string) int {
	width := -gap
	for i := range rows[0] {
		width += columnWidth(rows, i) + gap
	}
	return width
}

func columnWidth(rows [][]string, i int) int {
	width := 0
	for _, row := range rows {
		width = max(width, utf8.RuneCountInString(row[i]))
	}
	return width
}

var (
	longID = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([a-z]{2,6}_[0-9a-f]{4})[0-9a-f]{20}([0-9a-f]{8})$`)
	})
	longTime = regexp.MustCompile(`^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\.\d+Z$`)
)

// maxNameWidth leaves room for an id and a status in 80 columns.
const maxNameWidth = 28

// shorten returns the rows with times in seconds, long names cut, and ids without their middle. A first
// column ID remains, since people copy from it.
func shorten(rows [][]string) [][]string {
	short := slices.Clone(rows[:1])
	for _, row := range rows[1:] {
		row = slices.Clone(row)
		for i, cell := range row {
			cell = longTime.ReplaceAllString(cell, "${1}Z")
			if i > 0 || rows[0][i] != "ID" {
				cell = longID().ReplaceAllString(cell, "$1…$2")
			}
			if strings.HasSuffix(rows[0][i], "NAME") {
				cell = cut(cell, maxNameWidth)
			}
			row[i] = cell
		}
		short = append(short, row)
	}
	return short
}
