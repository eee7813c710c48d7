package connectors

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/urn"
)

// newEvidence returns the command for the evidence about an object, and for the contradictions of a partner.
func newEvidence(target *remote.Target) *cobra.Command {
	c, ofObject := asFile(connector.ListEvidence.Operation, target), asFile(exchange.ObjectEvidence.Operation, target)
	c.Short = "Write the proof that an object was sent and received, or of the contradictions of a partner."
	c.Long = "With the ID of an object: " + exchange.ObjectEvidence.Summary + "\n" + exchange.ObjectEvidence.Doc + "\n\nWith a connector: " + c.Long
	c.Example = "  weir connector evidence obj_... > invoice.evidence.json\n" + c.Example
	objectFlags := []string{"version", "connector-id", "sequence"}
	for _, name := range objectFlags {
		flag := ofObject.Flags().Lookup(name)
		flag.Usage = "for an object: " + flag.Usage
		c.Flags().AddFlag(flag)
	}
	ofConnector := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		run, foreign, subject := ofConnector, objectFlags, "a connector"
		if len(args) == 1 && urn.IsValid(urn.ID(args[0]), urn.PrefixObject) {
			run, foreign, subject = ofObject.RunE, []string{"all", "at", "consistency", "count", "cursor", "limit", "watch"}, "an object"
		}
		for _, name := range foreign {
			if c.Flags().Changed(name) {
				return &failure.UsageError{Key: "--" + name, Problem: "does not apply to " + subject, Fix: "omit it"}
			}
		}
		return run(c, args)
	}
	return c
}

// signer is a side of a delivery.
type signer struct {
	LogKey string `json:"log_key"`
	Words  string `json:"words"`
	// Pinned reports that the caller has named the key.
	Pinned bool `json:"pinned"`
	// Timestamp is the time of the statement, by the clock of its signer.
	Timestamp string `json:"timestamp"`
}

// delivery is the output of verify-evidence.
type delivery struct {
	Valid bool   `json:"valid"`
	Link  string `json:"link"`
	// LinkPinned reports that the caller has named the link.
	LinkPinned bool   `json:"link_pinned"`
	ObjectID   string `json:"object_id"`
	Type       string `json:"type"`
	Version    uint64 `json:"version"`
	Redacted   bool   `json:"redacted,omitempty"`
	Data       string `json:"data"`
	Sender     signer `json:"sender"`
	Receiver   signer `json:"receiver"`
}

func newVerifyEvidence(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "verify-evidence FILE", Short: "Verify the proof that an object was sent and received, without a cluster.",
		Long: "Verify-evidence checks a file of weir connector evidence OBJECT, and prints the content; - reads the standard input.\n\n" +
			"The file names the log keys of both sides. Anyone can make a valid file with other keys, so get each key, or its six words,\n" +
			"from its owner, who runs weir connector identity. A key stands for a whole cluster, so also ask for the link of the\n" +
			"connector (weir connector get). The exit status is 1 if the file is invalid or differs from a flag.",
		Example: "  weir connector verify-evidence invoice.evidence.json --sender-key acme.key --receiver-key beta.key --link 7d1f...",
		Args:    takesItsUsage,
	}
	for _, role := range []string{"sender", "receiver"} {
		c.Flags().String(role+"-key", "", "the trusted log key of the "+role+", or a file with it")
	}
	link := c.Flags().String("link", "", "the trusted link of the connector between the two organizations")
	c.RunE = func(c *cobra.Command, args []string) error {
		text, err := readText(c, "FILE", args[0])
		if err != nil {
			return err
		}
		e, err := wire.ParseObjectEvidence([]byte(text))
		if err != nil {
			return fmt.Errorf("%w; use the output of weir connector evidence OBJECT", err)
		}
		item, err := e.Verify()
		if err != nil {
			return fmt.Errorf("the evidence is invalid: %w", err)
		}
		if *link != "" && !strings.EqualFold(strings.TrimSpace(*link), e.Link) {
			return fmt.Errorf("the evidence belongs to another connector than --link: its link is %q", e.Link)
		}
		d := delivery{Valid: true, Link: e.Link, LinkPinned: *link != "", ObjectID: e.ObjectID, Type: e.Type, Version: e.Version, Redacted: item.Redacted, Data: e.Data}
		if d.Sender, err = checkSigner(c, "sender", e.SenderKey, &e.Batch); err != nil {
			return err
		}
		if d.Receiver, err = checkSigner(c, "receiver", e.ReceiverKey, &e.Receipt); err != nil {
			return err
		}
		return show(c, target.Output, d, d.describe())
	}
	return c
}

// checkSigner compares the key of a role with its flag, if that is set.
func checkSigner(c *cobra.Command, role, key string, s *wire.Statement) (signer, error) {
	flag := c.Flags().Lookup(role + "-key")
	signed := signer{LogKey: key, Words: wire.Words(key), Pinned: flag.Changed, Timestamp: chain.Text([]byte(s.Entry), "timestamp")}
	if !flag.Changed {
		return signed, nil
	}
	trusted, err := readKey(c, "--"+flag.Name, flag.Value.String())
	if err == nil && trusted != key {
		err = fmt.Errorf("the evidence is not signed by --%s, but by the key with the words %q; a restore changes the key of a cluster, so ask the %s for its earlier ones",
			flag.Name, signed.Words, role)
	}
	return signed, err
}

func (d *delivery) describe() string {
	verdict, object := "valid: this content was sent and received", fmt.Sprintf("%s, type %s, version %d", d.ObjectID, d.Type, d.Version)
	if !d.Sender.Pinned || !d.Receiver.Pinned {
		verdict = "valid only if you trust the keys and the link below"
	} else if !d.LinkPinned {
		verdict = "valid only if the link below is the connector between the two organizations; use --link"
	}
	if d.Redacted {
		object += ", of which the sender has sent a part"
	}
	rows := [][]string{{"verdict", verdict}, {"object", object}, {"content", d.Data}, {"link", d.Link}}
	side := func(role, action string, s signer) {
		trust := map[bool]string{true: "matches --" + role + "-key"}[s.Pinned]
		rows = append(rows, []string{role, s.LogKey}, []string{"  its words", s.Words}, []string{"  " + action + " at", s.Timestamp},
			[]string{"  trust", cmp.Or(trust, "from the file itself: compare the words with the "+role+", or use --"+role+"-key")})
	}
	side("sender", "sent", d.Sender)
	side("receiver", "received", d.Receiver)
	return Table(rows)
}
