package main

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

// draftsPerMerge is the limit of environment.merge.
const draftsPerMerge = 500

func branches(ctx context.Context) {
	ticketCount := countFlag("tickets", 1_000_000, 2*objects.MaxDrafts, "number of tickets")
	rounds := countFlag("rounds", 200, 1, "number of rounds in which each get is compared; queries have a tenth of them")
	keep := flag.String("keep", "", "a directory whose data stay for later runs, as for the measurement query")
	parseFlags()
	if *keep == "" {
		*keep = newFolder()
	}
	s := openTicketStore(ctx, *keep, layout{Tickets: *ticketCount, Scopes: max(*ticketCount/1000, 20), Sealed: true}, 0)
	live, merger := s.as("all").on(0), s.root.on(0)
	inBranch := live
	report("create the branch", "%.1f ms", timed(func() {
		inBranch.branch = live.call("POST /v1/environments", `{"name":"bench","branch":true}`).text("id")
	}))
	environment := "/v1/environments/" + inBranch.branch
	home := live.get(environment).text("scope_id")
	live.call("POST /v1/scopes/"+home+"/members", `{"principal_id":%q,"role":"admin"}`, merger.get("/v1/me").text("id"))
	ids := live.spreadTickets(s.ScopeIDs, objects.MaxDrafts+1)
	mark := strconv.FormatInt(time.Now().Unix(), 10) // kept tickets have the marks of earlier runs
	report("write 1,000 drafts", "%.0f ms", timed(func() {
		inBranch.batch("object.patch", objects.MaxDrafts, func(i int) string { return fmt.Sprintf(`{"id":%q,"patch":{"mark":%q}}`, ids[i], mark) })
	}))

	compare := func(label string, rounds int, path func(n int) string) {
		outside, inside := live.connect(0), inBranch.connect(0)
		var times [2]sample.Sample
		await("an answer", patience, func() bool { // the node refuses a query while it loads the tickets
			_, err := outside.call(ctx, "GET "+path(0), "")
			return err == nil
		})
		for n := range rounds {
			for i, c := range []*conn{outside, inside} {
				times[i] = append(times[i], timed(func() { fatal.Must(c.call(ctx, "GET "+path(n), "")) }))
			}
		}
		report(label, "%.2f ms outside, %.2f ms in the branch", times[0].Median(), times[1].Median())
	}
	compare("get, each draft for the first time", *rounds, func(n int) string { return "/v1/objects/" + ids[n%objects.MaxDrafts] })
	compare("get of one draft", *rounds, func(int) string { return "/v1/objects/" + ids[0] })
	compare("get without a draft", *rounds, func(int) string { return "/v1/objects/" + ids[objects.MaxDrafts] })
	for _, q := range chooseQuestions("all,first,one,newest,count,sum,search") {
		compare("query "+q.name, max(*rounds/10, 1), func(int) string { return q.target })
	}

	var items []string
	report("diff of 1,000 drafts", "%.0f ms", timed(func() {
		_, pages := merger.pages(environment + "/diff?limit=200")
		for _, page := range pages {
			for _, c := range decodeItems[branch.Change](page) {
				items = append(items, fmt.Sprintf(`{"id":%q,"state":%q}`, c.ID, c.State))
			}
		}
	}))
	fatal.Require(len(items) == objects.MaxDrafts, "the diff has %d items", len(items))
	for some := range slices.Chunk(items, draftsPerMerge) {
		list := join(len(some), func(i int) string { return some[i] })
		report("merge of 500", "%.0f ms", timed(func() { merger.call("POST "+environment+"/merge", `{"items":[%s]}`, list) }))
	}
}

// spreadTickets returns the IDs of n tickets, of which each scope has about the same number.
func (p principal) spreadTickets(scopes []string, n int) (ids []string) {
	for i, scope := range scopes {
		limit := min((n-len(ids)+len(scopes)-i-1)/(len(scopes)-i), 200)
		if limit == 0 {
			break
		}
		for _, o := range decodeItems[objects.Object](p.get(fmt.Sprintf("/v1/objects?type=%s&scope_id=%s&limit=%d", ticketType, scope, limit))) {
			ids = append(ids, string(o.ID))
		}
	}
	fatal.Require(len(ids) == n, "the scopes have only %d tickets for %d drafts", len(ids), n)
	return ids
}
