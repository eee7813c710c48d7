package fuzz

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// checkReaders checks the list of the principals that can read a random object.
func checkReaders(c *comparison) error {
	o, ok := of(c.r.Uint32(), len(c.objects))
	if !ok {
		return nil
	}
	var want []review.Reader
	for p, x := range c.principals {
		if level := c.moment.model.allowed(question{"read", p, o, c.at}); level > op.None {
			want = append(want, review.Reader{PrincipalID: x.id, Level: level})
		}
	}
	return compareReaders(c, review.WhoInput{ID: c.objects[o].id}, want)
}

// checkPeriod checks the readers of a random shared or promoted object from a random step until now.
func checkPeriod(c *comparison) error {
	all := promotedObjects(&c.model)
	for _, s := range c.shares {
		all = append(all, s.object)
	}
	o, ok := pick(c.r.Uint32(), all)
	if !ok {
		return nil
	}
	since := c.past[c.r.IntN(len(c.past)/2+1)].at
	times := slices.DeleteFunc(c.past.times(), func(t state.Time) bool { return t < since || t > c.at })
	var want []review.Reader
	for p, x := range c.principals {
		before := op.None
		for _, at := range times {
			level := c.past.at(at).model.allowed(question{"read", p, o, at})
			last := len(want) - 1
			switch {
			case level > op.None && before == op.None:
				want = append(want, review.Reader{PrincipalID: x.id, Level: level, From: at})
			case level > op.None:
				want[last].Level = max(want[last].Level, level)
			case before > op.None:
				want[last].Until = at
			}
			before = level
		}
	}
	return compareReaders(c, review.WhoInput{ID: c.objects[o].id, Since: since}, want)
}

func compareReaders(c *comparison, in review.WhoInput, want []review.Reader) error {
	got, err := pages(c, root, review.Readers, func(cursor string) review.WhoInput {
		in.Paging = c.paging(cursor)
		return in
	})
	if err == nil && !slices.Equal(describe(got), describe(want)) {
		return difference(fmt.Sprintf("%s at %s (since %d) has the readers %q, access.who gave %q", in.ID, c.at, in.Since, describe(want), describe(got)))
	}
	return err
}

// describe returns the readers without their reasons, sorted.
func describe(readers []review.Reader) []string {
	lines := slicesx.Map(readers, func(r review.Reader) string {
		return fmt.Sprintf("%s %s %d-%d", r.PrincipalID, r.Level, r.From, r.Until)
	})
	slices.Sort(lines)
	return lines
}
