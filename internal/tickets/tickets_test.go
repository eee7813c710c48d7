package tickets

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

func TestDistribution(t *testing.T) {
	t.Parallel()
	const n = 5000
	var open, tenth, hundredth int
	for number := range n {
		ticket := New(1, number)
		var members map[string]any
		words := strings.Fields(ticket.Title + " " + ticket.Body)
		if err := json.Unmarshal(ticket.JSON(), &members); err != nil || len(members) != 10 || len(words) != 30 || ticket != New(1, number) {
			t.Fatalf("%v in %s", err, ticket.JSON())
		}
		if ticket.Project == "web" && ticket.Status == "open" {
			open++
		}
		if slices.Contains(words, Word(10)) {
			tenth++
		}
		if slices.Contains(words, Word(100)) {
			hundredth++
		}
	}
	near := func(got, want int) bool { return got > want*3/4 && got < want*5/4 }
	if !near(open, n/10) || !near(tenth, n/4) || !near(hundredth, n/40) {
		t.Errorf("of %d tickets, %d match the filter, %d contain the 10th word and %d the 100th", n, open, tenth, hundredth)
	}
}

func TestWordsDiffer(t *testing.T) {
	t.Parallel()
	ranks := map[string]int{}
	for rank := 1; rank <= vocabulary; rank++ {
		if other := ranks[Word(rank)]; other != 0 {
			t.Fatalf("%s has the ranks %d and %d", Word(rank), other, rank)
		}
		ranks[Word(rank)] = rank
	}
}
