// Package bytesize formats numbers of bytes for people.
package bytesize

import "fmt"

var units = [...]string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}

// Format returns a size with one decimal place, such as 1.5 MiB.
func Format(n int64) string {
	unit := unitFor(n, 1, len(units)-1)
	if unit == 0 {
		return fmt.Sprintf("%d B", n)
	}
	return fmt.Sprintf("%.1f %s", float64(n)/float64(int64(1)<<(10*unit)), units[unit])
}

// Whole returns a size in whole KiB, MiB or GiB, such as 1536 KiB. It uses the next unit from ten of that unit.
func Whole(n int64) string {
	unit := max(unitFor(n, 10, 3), 1)
	return fmt.Sprintf("%d %s", n>>(10*unit), units[unit])
}

// unitFor returns the index of the largest unit, up to last, of which n has at least the given number.
func unitFor(n, least int64, last int) (unit int) {
	for unit < last && n>>(10*(unit+1)) >= least {
		unit++
	}
	return unit
}
