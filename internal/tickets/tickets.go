// Package tickets generates support tickets for benchmarks of queries and searches.
package tickets

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// The title and the body have 30 words together, from a vocabulary of 100,000.
const (
	titleWords = 5
	bodyWords  = 25
	vocabulary = 100_000
)

// Projects are the values of the member project. Each has a quarter of the tickets.
var Projects = []string{"web", "office", "billing", "support"}

var (
	statuses = []string{"open", "open", "waiting", "done", "done"}
	tags     = []string{"bug", "feature", "question", "urgent", "security", "design", "docs", "regression"}
	firstDue = time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
)

// Ticket is the data of an object. Its texts need no escaping in JSON.
type Ticket struct {
	Number, Priority, Estimate                  int
	Title, Body, Project, Status, Due, Assignee string
	Tags                                        [2]string
}

// New returns the ticket with a number, which depends on nothing but the arguments.
func New(seed uint64, number int) Ticket {
	r := rand.New(rand.NewPCG(seed, uint64(number)*0x9e3779b97f4a7c15)) // the factor separates the sequences of neighbours
	tag := r.IntN(len(tags))
	return Ticket{
		Number: number, Priority: 1 + r.IntN(5), Estimate: 1 + r.IntN(40),
		Title: Text(r, titleWords), Body: Text(r, bodyWords),
		Project: Projects[r.IntN(len(Projects))], Status: statuses[r.IntN(len(statuses))],
		Due: firstDue.AddDate(0, 0, r.IntN(730)).Format(time.DateOnly), Assignee: fmt.Sprint("user", r.IntN(5000)),
		Tags: [2]string{tags[tag], tags[(tag+1+r.IntN(len(tags)-1))%len(tags)]},
	}
}

// JSON returns the ticket as an object with ten members.
func (t Ticket) JSON() []byte {
	const format = `{"assignee":"%s","body":"%s","due":"%s","estimate":%d,"number":%d,"priority":%d,"project":"%s","status":"%s","tags":["%s","%s"],"title":"%s"}`
	return fmt.Appendf(nil, format, t.Assignee, t.Body, t.Due, t.Estimate, t.Number, t.Priority, t.Project, t.Status, t.Tags[0], t.Tags[1], t.Title)
}

// Open returns the filter for the open tickets of a project, which a tenth of all tickets match.
func Open(project string) string { return "data.project = '" + project + "' AND data.status = 'open'" }

// Text returns random words. As in natural language, the frequency of a word is inversely proportional to its rank (Zipf's law).
func Text(r *rand.Rand, words int) string {
	text := make([]byte, 0, 10*words)
	for i := range words {
		if i > 0 {
			text = append(text, ' ')
		}
		text = appendWord(text, int(math.Exp(r.Float64()*math.Log(vocabulary))))
	}
	return string(text)
}

// Word returns the word with a rank; 1 is the most frequent. From rank 10 on, about 2.5 in rank tickets contain it.
func Word(rank int) string { return string(appendWord(nil, rank)) }

// appendWord writes the digits of the rank as syllables, so frequent words are short.
func appendWord(text []byte, rank int) []byte {
	const consonants, vowels = "bcfghjklmnprstvz", "aeiou"
	const syllables = len(consonants) * len(vowels)
	for n := rank; n > 0; n /= syllables {
		text = append(text, consonants[n%syllables/len(vowels)], vowels[n%len(vowels)])
	}
	return append(text, [...]string{"n", "st", "r", "ng"}[rank%4]...)
}
