package connectors

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
)

// document is a statement, a contradiction, or a reply that contains some.
type document struct {
	wire.Statement
	// Certificate is the statement in an erasure.
	Certificate *wire.Statement  `json:"certificate"`
	Inner       *wire.Statement  `json:"statement"`
	Items       []document       `json:"items"`
	Format      string           `json:"format"`
	Kind        string           `json:"kind"`
	Notes       []string         `json:"notes"`
	Growth      *wire.Growth     `json:"growth"`
	Statements  []wire.Statement `json:"statements"`
}

// proof describes a verified statement or contradiction.
type proof struct {
	// Action is the action of a statement, and Evidence the kind of a contradiction.
	Action    string          `json:"action,omitempty"`
	Evidence  string          `json:"evidence,omitempty"`
	Link      string          `json:"link,omitempty"`
	Sequence  uint64          `json:"sequence,omitempty"`
	Timestamp string          `json:"timestamp,omitempty"`
	Size      uint64          `json:"size,omitempty"`
	Hash      string          `json:"hash,omitempty"`
	Body      json.RawMessage `json:"body,omitempty"`
	Proves    string          `json:"proves"`
}

// verdict is the output of VerifyStatement.
type verdict struct {
	Valid  bool    `json:"valid"`
	LogKey string  `json:"log_key"`
	Words  string  `json:"words"`
	Proofs []proof `json:"proofs"`
	// Unsigned are the members of the file that no signature covers.
	Unsigned []string `json:"unsigned,omitempty"`
}

// VerifyStatement verifies the statements or the evidence in a file without a store, and prints what they prove.
func VerifyStatement(c *cobra.Command, format output.Format, file, key string) error {
	if key == "" {
		return &failure.UsageError{Key: "--key", Problem: "must be set", Fix: "use the log key of the cluster that signed, as in weir connector get or weir audit keys"}
	}
	key, err := readKey(c, "--key", key)
	if err != nil {
		return err
	}
	const fix = "use the output of weir connector receipt or evidence, the output of weir erasure get with -o json, the output of statements or identity with -o json, or a statement from the console"
	text, err := readText(c, "--statement", file)
	if err != nil {
		return err
	}
	var d document
	if json.Unmarshal([]byte(text), &d) != nil {
		return &failure.UsageError{Key: "--statement", Problem: "is incomplete, or is not a JSON object with a statement", Fix: fix}
	}
	if d.Format == wire.ObjectEvidenceFormat {
		return &failure.UsageError{Key: "--statement", Problem: "is the evidence for an object, which has two keys", Fix: "use weir connector verify-evidence"}
	}
	v := verdict{Valid: true, LogKey: key, Words: wire.Words(key)}
	if v.Proofs, err = d.verify(key); err != nil {
		return err
	}
	if len(v.Proofs) == 0 {
		return &failure.UsageError{Key: "--statement", Problem: "contains no statement", Fix: fix}
	}
	if v.Unsigned, err = d.checkOuter(text, key); err != nil {
		return err
	}
	return show(c, format, v, v.describe())
}

func (v *verdict) describe() string {
	origin, _ := chain.NameOf(v.LogKey)
	head := [][]string{{"verdict", "valid"}, {"signed by", origin}, {"its words", v.Words}}
	if len(v.Unsigned) > 0 {
		head = append(head, []string{"not signed", strings.Join(v.Unsigned, ", ")})
	}
	tables := []string{Table(head)}
	for _, p := range v.Proofs {
		rows := [][]string{{"evidence", p.Evidence}}
		if p.Evidence == "" {
			rows = [][]string{{"statement", p.Action}, {"entry", fmt.Sprintf("%d, in a signed log of %d", p.Sequence, p.Size)}, {"time", p.Timestamp}}
		}
		if p.Action != erasure.ActionCertify {
			rows = append(rows, []string{"link", p.Link})
		}
		tables = append(tables, Table(append(rows, []string{"proves", p.Proves})))
	}
	return strings.Join(tables, "\n")
}

func (d *document) verify(key string) (proofs []proof, err error) {
	var p proof
	switch s := cmp.Or(d.Certificate, d.Inner, &d.Statement); {
	case d.Kind == kindEntry:
		p, err = verifyEntry(s, key)
	case *s != wire.Statement{}:
		p, _, err = verifyStatement(s, key)
	case d.Kind != "":
		p, err = d.verifyEvidence(key)
	default:
		for i := range d.Items {
			more, err := d.Items[i].verify(key)
			if err == nil && len(more) == 0 {
				return nil, nil
			}
			if err != nil {
				return nil, fmt.Errorf("item %d: %w", i+1, err)
			}
			proofs = append(proofs, more...)
		}
		return proofs, nil
	}
	return []proof{p}, err
}

// steps describes the steps of a verification, with the likely cause of a failure.
var steps = map[uint64]string{
	wire.StepSignature: "step 1 (signature): the checkpoint is not signed by this key; check that it is the key of the signer at that time, and that the file is unchanged",
	wire.StepInclusion: "step 2 (inclusion): the entry is not at its position in the signed log; the entry or its proof was changed",
	wire.StepDigest:    "step 3 (digest): the entry does not commit to the body; the body or the opening was changed",
}

func invalid(f *fault.Fault) error {
	problem := "step 4 (form): " + output.Clean(f.Detail)
	for _, m := range f.Members {
		if step, ok := m.Value.(uint64); ok && steps[step] != "" {
			problem = steps[step]
		}
	}
	return fmt.Errorf("the statement is invalid at %s", problem)
}

// kindEntry marks the statements that the console writes for any entry of the audit trail. They have no body.
const kindEntry = "entry"

// verifyEntry verifies a statement of the kind entry.
func verifyEntry(s *wire.Statement, key string) (proof, error) {
	v, f := s.VerifyEntry(key)
	if f != nil {
		return proof{}, invalid(f)
	}
	text := func(member string) string { return chain.Text([]byte(s.Entry), member) }
	return proof{
		Action: v.Action, Link: v.Link, Sequence: v.Sequence, Timestamp: text("timestamp"), Size: v.Head.Size, Hash: v.Hash(),
		Proves: fmt.Sprintf("the signer's log records the action %q by %q on %q with the outcome %q", v.Action, text("actor_id"), text("target_id"), text("outcome")),
	}, nil
}

func verifyStatement(s *wire.Statement, key string) (proof, wire.Body, error) {
	v, f := s.Verify(key)
	if f != nil {
		return proof{}, nil, invalid(f)
	}
	if v.Action == erasure.ActionCertify {
		return describeErasure(v)
	}
	body := wire.BodyOf(v.Action)
	if body == nil {
		return proof{}, nil, invalid(wire.Invalid(wire.StepForm, "the action does not belong to a statement"))
	}
	if f := v.Decode(v.Action, v.Link, body); f != nil {
		return proof{}, nil, invalid(f)
	}
	return proof{
		Action: v.Action, Link: v.Link, Sequence: v.Sequence, Timestamp: chain.Text([]byte(v.Entry), "timestamp"), Size: v.Head.Size, Hash: v.Hash(),
		Body: json.RawMessage(v.Body), Proves: "the signer " + meaning(v.Action, body),
	}, body, nil
}

// describeErasure returns what the certificate of an erasure proves.
func describeErasure(v *wire.Verified) (proof, wire.Body, error) {
	var c erasure.Certificate
	if json.Unmarshal([]byte(v.Body), &c) != nil {
		return proof{}, nil, invalid(wire.Invalid(wire.StepForm, "the body is not the certificate of an erasure"))
	}
	return proof{
		Action: v.Action, Sequence: v.Sequence, Timestamp: c.ConfirmedAt.String(), Size: v.Head.Size, Hash: v.Hash(), Body: json.RawMessage(v.Body),
		Proves: fmt.Sprintf("the signer erased %s with %s and %s, and retired the key of epoch %d on %s; remains: %s", c.SubjectID,
			count(c.Counts.Objects, "object", "objects"), count(c.Counts.Records, "record", "records"), c.RetiredEpoch,
			strings.Join(c.Members, ", "), strings.Join(c.Remains, ", ")),
	}, nil, nil
}

// meaning completes a sentence about the signer of a statement.
func meaning(action string, body wire.Body) string {
	switch b := body.(type) {
	case *wire.Identity:
		return fmt.Sprintf("announced the endpoints [%s] and the TLS keys [%s]", strings.Join(b.Endpoints, ", "), strings.Join(b.TLSKeys, ", "))
	case *wire.Approval:
		if action == wire.ActionPropose {
			return "proposed the agreement " + wire.Digest(b.Agreement)
		}
		return "approved the agreement " + b.Agreement
	case *wire.Transition:
		done := map[string]string{wire.ActionSuspend: "suspended", wire.ActionResume: "resumed", wire.ActionReject: "rejected", wire.ActionRevoke: "revoked"}
		return fmt.Sprintf("%s the connector (reason: %s)", done[action], b.Reason)
	case *wire.Purge:
		return "stated that it destroyed " + count(b.Objects, "copy", "copies")
	case *wire.Batch:
		parts := []string{fmt.Sprintf("sent items %s of epoch %d", span(b.First(), b.Last()), b.Epoch)}
		for _, i := range b.Items {
			if i.Kind == wire.KindWithdraw && i.Purge {
				parts = append(parts, fmt.Sprintf("item %d: purge of %s", i.Number, i.ObjectID))
			}
		}

		return strings.Join(parts, "; ")
	case *wire.Receipt:
		parts := []string{fmt.Sprintf("received items %s of epoch %d, in the batch %s", span(b.First, b.Last), b.Epoch, b.Batch)}
		for _, e := range b.Exceptions {
			outcome := fmt.Sprintf("item %d: %s %s %s", e.Number, e.Outcome, e.Code, e.Pointer)
			parts = append(parts, strings.TrimSpace(outcome))
		}
		return strings.Join(parts, "; ")
	}
	return "restricted the terms"
}

func (d *document) verifyEvidence(key string) (proof, error) {
	p := proof{Evidence: d.Kind}
	var heads []wire.Head
	for _, note := range d.Notes {
		h, f := wire.OpenHead(note, key)
		if f != nil {
			return p, invalid(f)
		}
		heads = append(heads, h)
	}
	switch {
	case d.Kind == connector.Fork && len(heads) == 2 && heads[0].Size == heads[1].Size && heads[0].Root != heads[1].Root:
		p.Proves = fmt.Sprintf("the signer signed two different logs of %d entries", heads[0].Size)
	case d.Kind == connector.NoGrowth && len(heads) == 2 && heads[0].CheckGrowth(*cmp.Or(d.Growth, &wire.Growth{}), heads[1]) != nil:
		p.Proves = fmt.Sprintf("only that the signer signed logs of %d and %d entries; the unsigned proof in the file does not connect them, so ask the signer for one",
			heads[0].Size, heads[1].Size)
	case d.Kind == connector.TwoCommitments && len(d.Statements) == 2:
		return d.verifyCommitments(key)
	default:
		return p, errNoContradiction
	}
	return p, nil
}

var errNoContradiction = errors.New("the evidence does not prove a contradiction: it lacks two signed texts that disagree")

func (d *document) verifyCommitments(key string) (proof, error) {
	var batches []*wire.Batch
	var links []string
	for i := range d.Statements {
		p, body, err := verifyStatement(&d.Statements[i], key)
		if err != nil {
			return p, err
		}
		if b, ok := body.(*wire.Batch); ok {
			batches, links = append(batches, b), append(links, p.Link)
		}
	}
	if len(batches) < 2 || links[0] != links[1] || batches[0].Epoch != batches[1].Epoch {
		return proof{}, errNoContradiction
	}
	whole := func(i wire.Item) bool { return i.Kind == wire.KindObject && !i.Redacted }
	for _, a := range batches[0].Items {
		if whole(a) && slices.ContainsFunc(batches[1].Items, func(b wire.Item) bool {
			return whole(b) && a.ObjectID == b.ObjectID && a.Version == b.Version && a.Commitment != b.Commitment
		}) {
			return proof{Evidence: d.Kind, Link: links[0], Proves: fmt.Sprintf("the signer sent two different contents as version %d of %s", a.Version, a.ObjectID)}, nil
		}
	}
	return proof{}, errNoContradiction
}
