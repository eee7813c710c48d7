package search

import "time"

// ParseTime reads a date or a time in the spellings that time() accepts. One without an offset is in UTC.
func ParseTime(text string) (time.Time, bool) {
	t, form := readTimeIn(text, time.UTC)

	return t, form >= dayForm
}
