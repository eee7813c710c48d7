package verbs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// Random returns a random request id or idempotency key.
func Random() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

func (v *verb) run(c *cobra.Command, args []string) error {
	if err := v.defaultFlags(); err != nil {
		return err
	}
	if err := v.checkColumns(); err != nil {
		return err
	}
	for _, flag := range []string{"at", "if-match"} {
		if f := c.Flags().Lookup(flag); f != nil && f.Changed && f.Value.String() == "" {
			printWarning(c, "--"+flag+" is empty, so it has no effect; give it a value, or omit it")
		}
	}
	records, err := v.records(c)
	if err != nil {
		return err
	}
	if err := v.loadTemplate(c); err != nil {
		return err
	}
	call, err := v.call(args, records)
	if err != nil {
		return err
	}
	runner, endpoint, err := v.target.Connect(v.op.Open || v.mayBePublic(call))
	if err != nil {
		return err
	}
	err = v.send(c, args, records, call, runner, endpoint)
	if v.op.Public && endpoint.Token == "" && fault.Is(err, fault.Unauthenticated) {
		return v.target.NoToken()
	}
	return err
}

// mayBePublic reports whether a call names an object or a scope, which may be open to anyone.
func (v *verb) mayBePublic(call *op.Call) bool {
	if !v.op.Public {
		return false
	}
	input, _ := canon.Parse(call.Input) // an invalid input names nothing
	return op.PublicReadIn(input).In != ""
}

// send resolves the names in a call, runs it and prints its result.
func (v *verb) send(c *cobra.Command, args []string, records []*record, call *op.Call, runner op.Runner, endpoint remote.Endpoint) (err error) {
	unwrapped := runner
	// All attempts to open a feed have the same request ID.
	feeds := remote.Adjusting(v.target.Renewing(v.target.Patient(runner), endpoint), func(attempt *op.Call) { attempt.RequestID = call.RequestID })
	runner = withSettings(runner, v.op)
	call.Token = endpoint.Token

	r := &resolver{verb: v, records: records, now: time.Now()}
	if v.base != nil {
		r.retryFlags = []string{templateKey + " " + v.base.pinned}
	}
	if r.finder, err = v.target.Finder(endpoint, call.Stale); err != nil {
		return err
	}
	if _, err := r.call(c.Context(), call); err != nil {
		return err
	}

	v.prepareTable(c, unwrapped, endpoint, call)
	if v.wrap != nil {
		if runner, err = v.wrap(c, runner, r.finder); err != nil {
			return err
		}
	}
	if r.postponed {
		runner = idsFirst{runner, r}
	}

	if err := v.confirm(c, args, call); err != nil {
		return err
	}

	switch {
	case v.op.Feed != nil:
		err = v.tail(c, feeds, call)
	case v.watch:
		err = v.poll(c, runner, feeds, endpoint, call)
	case v.perform != nil:
		err = v.perform(c, v.target.Renewing(v.target.Patient(runner), endpoint), call)
	case v.form.Text != nil && v.target.Output == output.Table:
		err = v.form.Text(c, v.target.Renewing(v.target.Patient(runner), endpoint), call)
	default:
		ctx, cancel := v.target.Context(c.Context())
		defer cancel()
		switch {
		case v.all:
			err = v.pages(ctx, c, runner, call)
		case v.stepwise():
			err = v.steps(c, runner, call)
		default:
			err = v.once(ctx, c, runner, call, records)
		}
	}

	if err != nil {
		return &failure.CallError{
			RequestID: call.RequestID, IdempotencyKey: call.IdempotencyKey, RetryFlags: r.retryFlags, Flags: v.flagNames(), Line: v.lines(records),
			Next: conflictAdvice(c, call, err), Hint: r.finder.Hint(err, endpoint.ActAs), Err: err,
		}
	}
	return nil
}

func (v *verb) once(ctx context.Context, c *cobra.Command, runner op.Runner, call *op.Call, records []*record) error {
	reply, err := runner.Run(ctx, call)
	if err != nil {
		return err
	}

	Warn(c, reply)
	v.warnOfSaved(records, call, reply)
	if v.op.Kind == op.KindCommand {
		NoteShares(c, reply)
	} else {
		warnOfListedIn(c, reply)
	}
	if v.op.Paged {
		warnOfPage(c, reply)
	}

	if v.printer != nil && call.Items == nil {
		return v.printer(c, reply.Output)
	}
	if (v.op.Kind == op.KindCommand || v.op.HasFindings) && v.target.Output == output.Table {
		reply.Output = WithoutFindings(reply.Output)
	}
	if v.shorten != nil && v.target.Output == output.Table {
		if reply.Output, err = v.shorten(c, reply.Output); err != nil {
			return err
		}
	}
	err = Show(c.OutOrStdout(), v.target.Output, reply, v.layout)
	if v.op.Kind == op.KindCommand {
		err = output.IgnoreNoID(err)
	}
	if err != nil {
		return err
	}

	if v.check != nil {
		if err := v.check(c, reply.Output); err != nil {
			return err
		}
	}

	if v.op.Kind != op.KindCommand || !v.target.Output.ForPeople() {
		if v.target.Output.Selects() && hasMore(reply) {
			c.PrintErrln("more results: use --all")
		}
		if v.target.Output.ForPeople() && omitsOffers(reply) {
			c.PrintErrln(offersOmitted)
		}
		return nil
	}

	// In tables, also print the revision and the idempotency key for a retry. The key is omitted if
	// a retry would reveal a secret again.
	text := fmt.Sprintf("revision %d", reply.Revision)
	if !v.op.Secret && !op.Discloses(v.op) {
		text += ", idempotency key " + call.IdempotencyKey
	}
	_, err = fmt.Fprintln(c.ErrOrStderr(), text)
	return err
}

// page is a page of a list.
type page struct {
	Items         []json.RawMessage          `json:"items"`
	Included      map[string]json.RawMessage `json:"included"`
	NextCursor    json.RawMessage            `json:"next_cursor"`
	HasMore       bool                       `json:"has_more"`
	OffersOmitted bool                       `json:"offers_omitted,omitempty"`
	Warning       string                     `json:"warning,omitempty"`
	Findings      []op.GuardFinding          `json:"findings,omitempty"`
	// denied is set by allPages. A rollback has a list under this name.
	denied uint64
}

// offersOmitted is the hint for a list or a count that has omitted offers.
const offersOmitted = "offered items were omitted: name their scope or organization, or accept the offer; an agent needs its user for that"

// hasMore reports whether a response is a page that is not the last one.
func hasMore(reply *op.Reply) bool {
	var p page
	return json.Unmarshal(reply.Output, &p) == nil && p.HasMore
}

// omitsOffers reports whether a response is a page or a count that has omitted offers.
func omitsOffers(reply *op.Reply) bool {
	var p page
	return json.Unmarshal(reply.Output, &p) == nil && p.OffersOmitted
}

// warnOfPage prints the warning of a page, which its table does not show.
func warnOfPage(c *cobra.Command, reply *op.Reply) {
	var p page
	if bytes.Contains(reply.Output, []byte(`"warning"`)) && json.Unmarshal(reply.Output, &p) == nil {
		printWarning(c, OwnWarning(p.Warning, p.Findings))
	}
}

// WarnOfResults prints the member warning of each result of a batch. A table shortens it, and -o name omits it.
func WarnOfResults(c *cobra.Command, reply *op.Reply) {
	var batch struct {
		Results []struct {
			Warning string `json:"warning"`
		} `json:"results"`
	}
	if !bytes.Contains(reply.Output, []byte(`"warning"`)) || json.Unmarshal(WithoutFindings(reply.Output), &batch) != nil {
		return
	}
	for i, r := range batch.Results {
		if r.Warning != "" {
			printWarning(c, fmt.Sprintf("operation %d: %s", i, r.Warning))
		}
	}
}

// printWarning prints a warning unless it is empty.
func printWarning(c *cobra.Command, text string) {
	if text != "" {
		c.PrintErrln("warning:", output.Clean(text))
	}
}

// Warn prints the members findings and warnings of an answer or of the results of a batch, each once, and a warning for
// each quota that the call exceeded.
func Warn(c *cobra.Command, reply *op.Reply) {
	type result struct {
		Warnings []string `json:"warnings"`
	}
	var answer struct {
		result
		Results []result `json:"results"`
	}

	printed := map[string]bool{}
	warnOfFindings(c, reply, printed)

	if bytes.Contains(reply.Output, []byte(`"warnings"`)) && json.Unmarshal(reply.Output, &answer) == nil {
		for _, r := range append(answer.Results, answer.result) {
			for _, text := range r.Warnings {
				if !printed[text] {
					printWarning(c, text)
				}
				printed[text] = true
			}
		}
	}
	warnOfQuotas(c, reply.Exceeded)
}

// Show prints a response in a format; see output.Layout.
func Show(w io.Writer, f output.Format, reply *op.Reply, layout output.Layout) error {
	switch {
	case reply.Raw != nil:
		_, err := w.Write(reply.Raw.Body)
		return err
	case len(reply.Output) > 0:
		return layout.Show(w, f, reply.Output)
	case f.ForPeople():
		_, err := fmt.Fprintln(w, "done")
		return err
	case f == output.JSON || f == output.YAML:
		_, err := fmt.Fprintln(w, "{}")
		return err
	}
	return nil
}

// pages prints all pages of a list.
func (v *verb) pages(ctx context.Context, c *cobra.Command, runner op.Runner, call *op.Call) error {
	whole, err := allPages(ctx, runner, call)
	if err != nil {
		return err
	}

	warnOfListed(c, whole.Items)

	out := map[string]any{"items": whole.Items, "next_cursor": nil, "has_more": false}
	if whole.Included != nil {
		out["included"] = whole.Included
	}
	if whole.denied > 0 {
		out["denied"] = whole.denied
		whole.Warning = objects.DeniedWarning(whole.denied)
	}

	if whole.Findings != nil {
		out["findings"] = whole.Findings
		WarnOf(c, &whole.Findings)
	}

	if whole.Warning != "" {
		out["warning"] = whole.Warning
		printWarning(c, OwnWarning(whole.Warning, whole.Findings))
	}

	if whole.OffersOmitted {
		out["offers_omitted"] = true
		c.PrintErrln(offersOmitted)
	}
	return v.layout.Print(c.OutOrStdout(), v.target.Output, out)
}

// allPages fetches all pages of a list. They have the same revision only if the caller uses --at.
func allPages(ctx context.Context, runner op.Runner, call *op.Call) (*page, error) {
	whole := &page{Items: []json.RawMessage{}}
	next := *call
	for {
		reply, err := runner.Run(ctx, &next)
		if err != nil {
			return nil, err
		}
		var p page
		if err := json.Unmarshal(reply.Output, &p); err != nil {
			return nil, fmt.Errorf("the response is not a page: %w", err)
		}

		whole.Items, whole.OffersOmitted = append(whole.Items, p.Items...), whole.OffersOmitted || p.OffersOmitted
		if whole.Included == nil {
			whole.Included = p.Included
		} else {
			maps.Copy(whole.Included, p.Included)
		}

		whole.Warning = cmp.Or(p.Warning, whole.Warning)
		whole.Findings = MergeFindings(whole.Findings, p.Findings)
		denied, _ := strconv.ParseUint(string(canon.Peek(reply.Output, "denied")), 10, 64) // 0 if it is absent
		whole.denied += denied

		if !p.HasMore {
			return whole, nil
		}
		input := map[string]json.RawMessage{}
		if err := json.Unmarshal(next.Input, &input); err != nil {
			return nil, fmt.Errorf("input: %w", err)
		}
		input["cursor"] = p.NextCursor
		delete(input, "offset") // the cursor continues after the skipped items
		if next.Input, err = op.Marshal(input); err != nil {
			return nil, err
		}
	}
}

// flagNames maps fields of the input to flags and arguments.
func (v *verb) flagNames() map[string]string {
	m := map[string]string{"at": "--at"}
	for _, f := range v.path {
		m[f.Name] = strings.ToUpper(v.form.word(f))
	}
	for _, in := range v.inputs {
		m[in.field.Name] = "--" + v.form.word(in.field)
	}
	return m
}
