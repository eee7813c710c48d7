package partner

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const intervalSize = 1024

// Held is an object that a receiver holds.
type Held struct {
	ObjectID   string
	Version    int64
	Commitment string
}

// MarshalJSON returns an array of three elements.
func (h Held) MarshalJSON() ([]byte, error) {
	return json.Marshal([]any{h.ObjectID, h.Version, h.Commitment})
}

// UnmarshalJSON reads an array of three elements.
func (h *Held) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[]any{&h.ObjectID, &h.Version, &h.Commitment})
}

type bounds struct {
	Above string `json:"above,omitempty"`
	Upto  string `json:"upto,omitempty"`
}

type compareRequest struct {
	Header
	bounds
	Items bool `json:"items,omitempty"`
}

type interval struct {
	bounds
	Count  int    `json:"count"`
	Digest string `json:"digest"`
}

type compareAnswer struct {
	Intervals []interval `json:"intervals,omitempty"`
	Next      string     `json:"next,omitempty"`
	Items     []Held     `json:"items,omitzero"`
}

func summarize(b bounds, held []Held) interval {
	var lines strings.Builder
	for _, h := range held {
		fmt.Fprintf(&lines, "%s %d %s\n", h.ObjectID, h.Version, h.Commitment)
	}
	return interval{b, len(held), Digest(lines.String())}
}

func (c *connector) serveCompare(r compareRequest) (compareAnswer, error) {
	if err := c.active(); err != nil {
		return compareAnswer{}, err
	}

	held := []Held{}
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(c.copies))) {
		if id > r.Above && (r.Upto == "" || id <= r.Upto) {
			held = append(held, Held{id, c.copies[id].Version, c.copies[id].listed()})
		}
	}
	if r.Items {
		return compareAnswer{Items: held[:min(len(held), intervalSize)]}, nil
	}

	var answer compareAnswer
	upto := r.Upto
	for ; len(held) > intervalSize; held = held[intervalSize:] {
		above := held[intervalSize].ObjectID
		answer.Intervals, upto = append(answer.Intervals, summarize(bounds{above, upto}, held[:intervalSize])), above
	}
	answer.Intervals = append(answer.Intervals, summarize(bounds{Upto: upto}, held))
	return answer, nil
}

// Compare returns the objects that the other side holds, by descending ID. It checks that the intervals leave no gaps and match their items.
func (p *Partner) Compare(ctx context.Context) ([]Held, error) {
	ask := func(b bounds, items bool) (answer compareAnswer, err error) {
		err = p.call(ctx, "compare", func() any { return compareRequest{p.c.header(), b, items} }, &answer)
		return answer, err
	}
	var held []Held
	for upto := ""; ; {
		page, err := ask(bounds{Upto: upto}, false)
		if err != nil {
			return nil, err
		}
		for _, in := range page.Intervals {
			listed, err := ask(in.bounds, true)
			if err != nil {
				return nil, err
			}
			if in.Upto != upto || in.Count > intervalSize || in != summarize(in.bounds, listed.Items) {
				return nil, fmt.Errorf("the interval %+v does not begin at %q, or does not match its items", in, upto)
			}
			held, upto = append(held, listed.Items...), in.Above
		}
		if page.Next != upto {
			return nil, fmt.Errorf("the intervals end at %q, but next is %q", upto, page.Next)
		}
		if upto == "" {
			return held, nil
		}
	}
}
