package datapath_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/datapath"
)

func TestReadings(t *testing.T) {
	for text, want := range map[string]string{
		"ssn":                    "[[{ssn 0}]]",
		"data":                   "[[{data 0}]]",
		"data.ssn":               "[[{data 0} {ssn 0}] [{ssn 0}]]",
		"data[*].ssn":            "[[{data 1} {ssn 0}]]",
		"Data.ssn":               "[[{Data 0} {ssn 0}]]",
		"contacts[*].email":      "[[{contacts 1} {email 0}]]",
		"data.contacts[*].email": "[[{data 0} {contacts 1} {email 0}] [{contacts 1} {email 0}]]",
		"data.first-name":        "[[{data 0} {first-name 0}] [{first-name 0}]]",
		"`a b`":                  "[[{`a b` 0}] [{a b 0}]]",
		"it`s":                   "[[{it`s 0}]]",
		"data.`a[0]`":            "[[{a[0] 0}]]",
		"data.`a``b`":            "[[{data 0} {`a``b` 0}] [{a`b 0}]]",
		"data.`open":             "[[{data 0} {`open 0}]]",
		"a[0]":                   "[]",
		"data.":                  "[]",
		"a..b":                   "[]",
		"":                       "[]",
	} {
		if got := fmt.Sprint(datapath.Readings(text)); got != want {
			t.Errorf("Readings(%q) = %s, want %s", text, got, want)
		}
	}
}

func TestCut(t *testing.T) {
	for _, c := range []struct {
		text, path, rest string
		problem          datapath.Problem
	}{
		{"data.a = 1", "data.a", " = 1", datapath.None},
		{"data.größe>1", "data.größe", ">1", datapath.None},
		{"data.`a.b`.c)", "data.`a.b`.c", ")", datapath.None},
		{"data.a[*]", "data.a", "[*]", datapath.None},
		{"data. a", "data", " a", datapath.MissingName},
		{"data.`a``", "data", "`a``", datapath.UnclosedQuote},
	} {
		path, rest, problem := datapath.Filter.Cut(c.text)
		if got := datapath.Filter.Format(path); got != c.path || rest != c.rest || problem != c.problem {
			t.Errorf("Cut(%q) = %s, %q, %d; want %s, %q, %d", c.text, got, rest, problem, c.path, c.rest, c.problem)
		}
	}
}

// FuzzFilterPathsAreReadings checks that a rule covers the field that a filter names with the same text.
func FuzzFilterPathsAreReadings(f *testing.F) {
	for _, seed := range []string{"a", "a.b", "`a.b`", "``", "`a``b`.c", "data.x", "a[*]", "`[*]`"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		for _, syntax := range []datapath.Syntax{datapath.Filter, datapath.Portable, datapath.Lenient, datapath.Literal} {
			path, ok := syntax.Parse(text)
			if again, _ := syntax.Parse(syntax.Format(path)); ok && !slices.Equal(again, path) {
				t.Errorf("%q is %v, but %v after Format", text, path, again)
			}
		}

		path, ok := datapath.Portable.Parse(text)
		if !ok {
			return
		}

		all := datapath.Readings("data." + text)
		if len(all) == 0 || !slices.Equal(all[len(all)-1], path) {
			t.Errorf("Readings(%q) = %v, want %v as the last one", "data."+text, all, path)
		}
	})
}
