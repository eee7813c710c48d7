package canon

import "bytes"

// valueBytes is the memory of one parsed value, with the spare capacity of its array or object.
const valueBytes = 128

// ParsedSize estimates the memory that parsing a JSON text takes. Short values take 60 times as much as their text.
func ParsedSize(text []byte) int {
	values := 0
	for _, precedesValue := range [...]string{",", "[", "{"} {
		values += bytes.Count(text, []byte(precedesValue))
	}

	return len(text) + valueBytes*min(values, 2*MaxItems)
}
