package strength

import (
	"cmp"
	"slices"
	"strings"
)

// leetAlphabet lists the symbols that can replace each letter. Its order affects leetTables.
var leetAlphabet = [...]struct {
	letter  byte
	symbols string
}{
	{'a', "4@"},
	{'b', "8"},
	{'c', "({[<"},
	{'e', "3"},
	{'g', "69"},
	{'i', "1!|"},
	{'l', "1|7"},
	{'o', "0"},
	{'s', "$5"},
	{'t', "+7"},
	{'x', "%"},
	{'z', "2"},
}

type substitution struct{ symbol, letter byte }

// leetTable is one way to read the symbols in a password as letters.
type leetTable []substitution

// leetTables returns the tables to try for a password. For each letter, a table chooses one of
// the symbols that the password contains.
//
// Some combinations are missing, because tables share memory and overwrite each other (see
// extend). zxcvbn misses the same ones. Trying all would reject passwords that it accepts.
func leetTables(password string) []leetTable {
	tables := []leetTable{nil}
	for _, entry := range leetAlphabet {
		var next []leetTable
		for _, symbol := range []byte(entry.symbols) {
			if strings.IndexByte(password, symbol) < 0 {
				continue
			}
			for _, table := range tables {
				next = append(next, table.choices(substitution{symbol, entry.letter})...)
			}
		}
		if len(next) > 0 {
			tables = distinct(next)
		}
	}
	return tables
}

// choices returns the tables that result from adding s. If t already has a letter for the
// symbol, there is one table for each of the two letters.
func (t leetTable) choices(s substitution) []leetTable {
	i := slices.IndexFunc(t, func(old substitution) bool { return old.symbol == s.symbol })
	if i < 0 {
		return []leetTable{t.extend(s)}
	}
	changed := t.copyWithCapacity(len(t))
	changed[i] = s
	return []leetTable{t, changed}
}

// extend appends s. If t has spare capacity, the result shares memory with t and with its other
// extensions. The capacity therefore affects the result, and must double as it does in zxcvbn.
func (t leetTable) extend(s substitution) leetTable {
	if len(t) == cap(t) {
		t = t.copyWithCapacity(max(1, 2*len(t)))
	}
	return append(t, s)
}

func (t leetTable) copyWithCapacity(capacity int) leetTable {
	return append(make(leetTable, 0, capacity), t...)
}

// distinct sorts each table in place, and returns the tables without duplicates.
func distinct(tables []leetTable) []leetTable {
	var kept []leetTable
	seen := map[[len(leetAlphabet)]substitution]bool{}
	for _, table := range tables {
		slices.SortStableFunc(table, func(a, b substitution) int { return cmp.Compare(a.symbol, b.symbol) })
		var key [len(leetAlphabet)]substitution
		copy(key[:], table)
		if !seen[key] {
			seen[key] = true
			kept = append(kept, table)
		}
	}
	return kept
}
