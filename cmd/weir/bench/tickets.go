package bench

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/tickets"
)

const (
	// ticketType is the type of the objects that are queried and searched.
	ticketType = "bench-ticket"
	// ticketsPerCall is the limit of object.import.
	ticketsPerCall = 500
	// questions is the number of queries from which a client selects.
	questions = 64
)

// openTickets returns a query for the open tickets of a project, by due date.
func openTickets(r *rand.Rand) objects.ListInput {
	filter := tickets.Open(tickets.Projects[r.IntN(len(tickets.Projects))])
	return objects.ListInput{Type: ticketType, Order: "-data.due", Where: objects.Where{Filter: filter}}
}

// twoWords returns a search for two words. They are as frequent in searches as in tickets.
func twoWords(r *rand.Rand) objects.ListInput {
	return objects.ListInput{Type: ticketType, Where: objects.Where{Search: tickets.Text(r, 2)}}
}

func anyQuestion(s *script) *request { return &s.questions[s.random.IntN(len(s.questions))] }

// createTickets creates the tickets, and shares them into the scope if there is one.
func (cfg *Config) createTickets(ctx context.Context, owner op.Runner, scope urn.ID) error {
	for from := 0; from < cfg.Objects; from += ticketsPerCall {
		in := portable.ImportInput{ScopeID: scope}
		for n := from; n < min(from+ticketsPerCall, cfg.Objects); n++ {
			in.Items = append(in.Items, portable.ImportItem{Type: ticketType, Data: tickets.New(cfg.Seed, n).JSON()})
		}
		out, err := portable.Import.Call(ctx, owner, in)
		if err != nil {
			return err
		}
		for i, item := range out.Items {
			if item.Error != nil {
				return fmt.Errorf("ticket %d: %s", from+i, item.Error.Detail)
			}
		}
	}
	return nil
}
