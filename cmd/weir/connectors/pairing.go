package connectors

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

func newInvite(target *remote.Target) *cobra.Command {
	c := verbs.Printing(connector.Invite.Operation, target, func(c *cobra.Command, raw op.JSON) error { return showInvitation(c, target, raw) })
	c.Long += "\n\nThe standard output is the invitation file. It contains a secret."
	c.Example = "  weir connector invite --org acme --send invoice --receive order > beta.invite"
	for _, flag := range []string{"clear-send", "clear-receive"} {
		c.Flags().Lookup(flag).Hidden = true // absent lists are empty
	}
	withOrg(c, target)
	return c
}

func showInvitation(c *cobra.Command, target *remote.Target, raw op.JSON) error {
	if !target.Output.ForPeople() {
		return show(c, target.Output, raw, "")
	}
	var i connector.Invitation
	if err := json.Unmarshal(raw, &i); err != nil {
		return err
	}
	if len(i.Invitation) == 0 {
		return fmt.Errorf("the invitation is shown only once; run weir connector reject %s, and invite again", i.ID)
	}
	if _, err := fmt.Fprintf(c.OutOrStdout(), "%s\n", i.Invitation); err != nil {
		return err
	}
	c.PrintErr(describe(&i.Connector))
	return nil
}

// Invite does the work of weir connector invite for another command, in the selected organization.
func Invite(c *cobra.Command, target *remote.Target, runner op.Runner, in connector.InviteInput) (err error) {
	if in.OrgID, err = selectedOrg(c, target); err != nil {
		return err
	}
	input, err := op.Marshal(in)
	if err != nil {
		return err
	}
	reply, err := runner.Run(c.Context(), &op.Call{Op: connector.Invite.Name, Operation: connector.Invite.Operation, Input: input})
	if err != nil {
		return err
	}
	return showInvitation(c, target, reply.Output)
}

func newAccept(target *remote.Target) *cobra.Command {
	c := verbs.Printing(connector.Accept.Operation, target, printer(target, describe))
	c.Example += "\n  weir connector accept beta.invite --clear-send"
	withOrg(c, target)
	withFile(c, "invitation", "the invitation", func(text string) error {
		// The store judges the rest, since it may know newer formats.
		if _, f := wire.OpenInvitation([]byte(text)); f != nil && f.Code == fault.InvitationDamaged {
			return f
		}
		return nil
	})
	return c
}

func newRepin(target *remote.Target) *cobra.Command {
	c := verbs.Printing(connector.Repin.Operation, target, printer(target, describe))
	withFile(c, "identity", "the output of weir connector identity -o json at the partner", func(text string) error {
		if v, f := canon.Parse([]byte(text)); f != nil || v.Kind != canon.Object {
			return &failure.UsageError{Key: "FILE", Problem: "is incomplete, or is not a JSON object", Fix: "ask the partner for the output of weir connector identity -o json"}
		}
		return nil
	})
	return c
}

// withOrg makes the flag --org-id optional.
func withOrg(c *cobra.Command, target *remote.Target) {
	const flag = "org-id"
	c.Flags().Lookup(flag).Usage = "your organization (default: --org, or else the only one that you administer)"
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !c.Flags().Changed(flag) && !c.Flags().Changed("file") {
			id, err := selectedOrg(c, target)
			if err == nil {
				err = c.Flags().Set(flag, string(id))
			}
			if err != nil {
				return err
			}
		}
		return run(c, args)
	}
}

// selectedOrg returns the organization in --org, or else the only one of which the caller is an owner or an administrator.
func selectedOrg(c *cobra.Command, target *remote.Target) (urn.ID, error) {
	runner, endpoint, err := target.Connect(false)
	if err != nil || endpoint.Org != "" {
		return endpoint.Org, err
	}
	ctx, cancel := target.Context(c.Context())
	defer cancel()
	me, err := identity.Me.Call(ctx, runner, identity.MeInput{})
	if err != nil {
		return "", &failure.CallError{Err: err}
	}
	missing := &failure.UsageError{Key: "--org", Problem: "must be set", Fix: "name an organization that you administer, or create one with weir org create"}
	if !urn.IsValid(me.ID, urn.PrefixUser) { // only users can list their memberships
		return "", missing
	}
	var found []string
	for m, err := range client.Pages(ctx, runner, org.OfUser, org.OfUserInput{ID: me.ID}) {
		if err != nil {
			return "", &failure.CallError{Err: err, Hint: "With --org, the command does not look for your organizations."}
		}
		if m.Status == "active" && (m.Role == tenancy.Owner || m.Role == tenancy.Admin) {
			found = append(found, string(m.OrgID))
		}
	}
	if len(found) == 1 {
		return urn.ID(found[0]), nil
	}
	if len(found) > 1 {
		missing.Fix = "you administer " + strings.Join(found, ", ")
	}
	return "", missing
}

func newApprove(target *remote.Target) *cobra.Command {
	const flag = "agreement-digest"
	c := verbs.Printing(connector.Approve.Operation, target, printer(target, func(shown *connector.Connector) string {
		return Table([][]string{{"connector", string(shown.ID)}, {"approved", shown.AgreementDigest}, {"state", shown.State}}) + nextStep(shown)
	}))
	c.Long = strings.Replace(c.Long, "\n\nAllowed for", "\n\nThe command shows the partner and the terms, and asks. Without a terminal it needs --agreement-digest or --yes.\n\nAllowed for", 1)
	c.Example = "  weir connector approve con_...\n  weir connector approve con_... --agreement-digest 31c0..."
	c.Flags().Lookup(flag).Usage = "approve without a question, if this is the digest of the agreement"
	yes := c.Flags().BoolP("yes", "y", false, "approve the current agreement without a question")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if c.Flags().Changed(flag) || c.Flags().Changed("file") {
			return run(c, args)
		}
		shown, err := fetch(c, target, args[0])
		if err != nil {
			return err
		}
		if shown.Agreement == nil {
			return fault.New(fault.PermissionDenied, "only administrators of the organization can approve its connectors")
		}
		if err := confirmApproval(c, &shown, *yes); err != nil {
			return err
		}
		if err := c.Flags().Set(flag, shown.AgreementDigest); err != nil {
			return err
		}
		return run(c, []string{string(shown.ID)})
	}
	return c
}

// confirmApproval shows the agreement that waits for an approval, and asks.
func confirmApproval(c *cobra.Command, shown *connector.Connector, yes bool) error {
	a := cmp.Or(shown.Proposal, shown.Agreement)
	switch {
	case a.Digest != shown.AgreementDigest:
		return errors.New("the store returned an agreement with another digest than the one to approve; read the connector again")
	case shown.Partner == nil || shown.Ended != nil || a.Approved.Local:
		return nil // the store refuses the approval, or has it already
	}
	text := Table(append(partyRows(shown), agreementRows("agreement", a, cmp.Or(a.Restriction.Local, &a.ShownTerms))...))
	question := "Are the partner's words those that its administrator told you, and do you approve the terms?"
	if shown.Proposal != nil {
		text += "\nIt replaces:\n" + Table(agreementRows("agreement", shown.Agreement, cmp.Or(shown.Terms, &shown.Agreement.ShownTerms)))
		if a.Restriction.Local != nil {
			text += "\nYour restriction stays. Without it, which weir connector set-terms can lift, the proposal is:\n" + Table(agreementRows("proposal", a, &a.ShownTerms)[3:])
		}
		question = "Do you approve the new terms?"
	}
	c.PrintErrln(text)
	switch {
	case yes:
		return nil
	case !terminal.Is(c.InOrStdin()) || !terminal.Is(c.ErrOrStderr()):
		return &failure.UsageError{Problem: "confirming the approval requires a terminal", Fix: "compare the words, then add --agreement-digest " + a.Digest + " or --yes"}
	}
	return terminal.Confirm(c, question)
}
