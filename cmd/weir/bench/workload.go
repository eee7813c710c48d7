package bench

import (
	"math/rand/v2"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/slicesx"
)

// Workload is a kind of call, or a mix of calls.
type Workload struct {
	Name, Doc string
	// existing reports whether the workload needs existing objects.
	existing bool
	// pick selects the next request.
	pick func(*script) *request
	// question returns a random query. Workloads that have it run on tickets.
	question func(*rand.Rand) objects.ListInput
	// must is a text that each response must contain.
	must string
}

var workloads = []*Workload{
	{Name: "object-create", Doc: "create objects", pick: func(s *script) *request { return &s.create }},
	{Name: "object-update", Doc: "append versions to objects", existing: true, pick: func(s *script) *request { return &s.update }},
	{Name: "object-get", Doc: "read single objects", existing: true, pick: func(s *script) *request { return &s.get }},
	{Name: "check", Doc: "check whether the caller may read an object; a denial counts as an error", existing: true, pick: func(s *script) *request { return &s.check }, must: `"allowed":true`},
	{Name: "list", Doc: "list a page of objects", existing: true, pick: func(s *script) *request { return &s.list }},
	{Name: "query", Doc: "filter tickets by two fields and sort them by a third", question: openTickets, pick: anyQuestion},
	{Name: "search", Doc: "search tickets for two words", question: twoWords, pick: anyQuestion},
	{Name: "mixed", Doc: "80% reads, 10% updates, 10% creates", existing: true, pick: mixed},
}

// Names returns the names of all workloads.
func Names() []string {
	return slicesx.Map(workloads, func(w *Workload) string { return w.Name })
}

func find(name string) (*Workload, error) {
	for _, w := range workloads {
		if w.Name == name {
			return w, nil
		}
	}
	return nil, &failure.UsageError{Key: "--workload", Problem: "is not a workload", Fix: "use " + strings.Join(Names(), ", ")}
}

// objectType is the type of the created objects, except for tickets.
const objectType = "bench"

func mixed(s *script) *request {
	switch s.random.IntN(10) {
	case 0:
		return &s.create
	case 1:
		return &s.update
	}
	return &s.get
}
