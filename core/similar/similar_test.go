package similar_test

import (
	"testing"

	"github.com/weir-store/weir/core/similar"
)

func TestClosest(t *testing.T) {
	candidates := []string{"id", "ssn", "status", "company", "line1", "first_name", "additionalProperties", "größe"}
	for word, want := range map[string]string{
		"SSN":                 "ssn",
		"sn":                  "",
		"snn":                 "ssn",
		"ID":                  "id",
		"in":                  "",
		"stauts":              "status",
		"statuses":            "status",
		"state":               "",
		"companies":           "company",
		"line2":               "",
		"firstName":           "first_name",
		"First name":          "first_name",
		"last_name":           "",
		"additonalPropertys":  "",
		"additonalPropertes":  "additionalProperties",
		"additionalProperty":  "additionalProperties",
		"GRÖßE":               "größe",
		"status":              "",
		"":                    "",
		"something different": "",
	} {
		got, found := similar.Closest(word, candidates)
		if got != want || found != (want != "") {
			t.Errorf("Closest(%q) = %q, %t; want %q", word, got, found, want)
		}
	}
}
