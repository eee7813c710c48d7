package live

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/urn"
)

// token is the hash of an ID or of a type. A change can concern a stream only if they have a token in common. Two names
// with the same hash merely wake a stream in vain.
type token uint64

// These tokens stand for sets that are too large to list.
const (
	// everyone is a token of each caller.
	everyone token = iota
	// anyObject is a holder of each object, anyScope of each one in a scope, and anyPublic of each one in a public scope.
	// anyScope is also a subject of each change of a scope.
	anyObject
	anyScope
	anyPublic
	// anyType is a subject of each change of a type.
	anyType
	// anyImport stands for the types of all imports.
	anyImport
)

// tokenOf returns the token of an ID. It ignores the prefix, which differs between the names of one scope.
func tokenOf(id urn.ID) token { return hash(string(id[strings.LastIndexByte(string(id), '_')+1:])) }

// typeToken returns the same token for all spellings of a type.
func typeToken(name string) token { return ^hash(canon.NormalizeText(name)) }

// hash is FNV-1a.
func hash(text string) token {
	sum := token(14695981039346656037)
	for i := range len(text) {
		sum = (sum ^ token(text[i])) * 1099511628211
	}

	return sum
}

// tokens is a set. It must be sorted before it is searched.
type tokens []token

// add adds the IDs that are not empty.
func (s *tokens) add(ids ...urn.ID) {
	for _, id := range ids {
		if id != "" {
			*s = append(*s, tokenOf(id))
		}
	}
}

func (s tokens) sorted() tokens {
	slices.Sort(s)

	return slices.Compact(s)
}

func (s tokens) has(t token) bool {
	_, found := slices.BinarySearch(s, t)

	return found
}

func (s tokens) hasID(id urn.ID) bool { return s.has(tokenOf(id)) }

// meets reports whether two sorted sets have a token in common.
func (s tokens) meets(other tokens) bool {
	if len(s) > len(other) {
		return slices.ContainsFunc(other, s.has)
	}

	return slices.ContainsFunc(s, other.has)
}
