// Package team has the commands weir team, which are forms of the operations on principals and relationships.
package team

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Command returns the command weir team.
func Command(target *remote.Target) *cobra.Command {
	noun := &cobra.Command{
		Use: "team", GroupID: "Identity", Short: "Give several principals the same access",
		Long: "A team gives its members the access that it has in scopes and organizations.",
	}
	noun.AddCommand(
		verbs.ApplyingOrg(form(target, identity.Create.Operation, "create", "Create a team.", "--name Sales --org-id acme", create, "kind")),
		form(target, relation.Add.Operation, "add TEAM MEMBER", "Add a member to a team.", "Sales Bob", add, "parent-id", "child-id", "relationship"),
		form(target, relation.Remove.Operation, "remove TEAM MEMBER", "Remove a member from a team, or leave it.", "Sales Bob", remove),
		form(target, relation.Children.Operation, "members TEAM", "List the members of a team.", "Sales", members, "relationship"),
	)
	return noun
}

// call is one run of a command, with the IDs of its arguments.
type call struct {
	ctx          context.Context
	command      *cobra.Command
	runner       op.Runner
	endpoint     remote.Endpoint
	team, member urn.ID
}

// form returns the command of an operation under another name. prepare sets the hidden flags, and returns the arguments of the
// operation.
func form(target *remote.Target, o *op.Operation, use, short, example string, prepare func(c *call) ([]string, error), hidden ...string) *cobra.Command {
	c := verbs.Command(o, target)
	c.Use, c.Short, c.Long = use, short, short+" This is a form of the operation "+o.Name+".\n\nAllowed for: "+o.Rights+"."
	c.Example = "  weir team " + c.Name() + " " + example
	c.Args, c.ValidArgsFunction = nil, target.CompleteID(names.Principal) // the arguments follow from Use
	for _, name := range hidden {
		c.Flags().Lookup(name).Hidden = true
	}
	if name := c.Flags().Lookup("display-name"); name != nil {
		c.Flags().Var(name.Value, "name", "same as --display-name")
	}
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		ctx, cancel := target.Context(c.Context())
		defer cancel()
		x := &call{ctx: ctx, command: c}
		if x.runner, x.endpoint, err = target.Connect(false); err != nil {
			return err
		}
		if err := x.resolve(target, args); err != nil {
			return err
		}
		if args, err = prepare(x); err != nil {
			return err
		}
		return run(c, args)
	}
	return c
}

// resolve finds the team and the member. Organizations have no custom IDs, so their names also work in scripts.
func (c *call) resolve(target *remote.Target, args []string) error {
	if len(args) == 0 {
		return nil
	}
	finder, err := target.Finder(c.endpoint, false)
	if err != nil {
		return err
	}
	ref := names.Reference{Place: "TEAM", Text: args[0], Prefixes: []string{names.Principal}}
	if c.team, err = finder.ID(c.ctx, ref); err != nil {
		return err
	}
	team, err := identity.Get.Call(c.ctx, c.runner, identity.GetInput{ID: c.team})
	if fault.Is(err, fault.NotFound) && !urn.IsValid(c.team) {
		ref.Prefixes = []string{urn.PrefixService}
		if c.team, err = finder.ID(c.ctx, ref); err != nil {
			return err
		}
		team, err = identity.Get.Call(c.ctx, c.runner, identity.GetInput{ID: c.team})
	}
	switch {
	case err != nil:
		return &failure.CallError{Err: err}
	case team.Kind != relation.KindTeam && team.Kind != relation.KindGroup:
		return &failure.UsageError{Key: "TEAM", Problem: "is not a team or group", Fix: "see weir principal list --kind team"}
	case len(args) == 1:
		return nil
	}
	ref = names.Reference{Place: "MEMBER", Text: args[1], Prefixes: []string{names.Principal}}
	if team.OrgID != "" {
		ref.Prefixes = []string{urn.PrefixUser, urn.PrefixService}
	}
	c.member, err = finder.ID(c.ctx, ref)
	return err
}

// set sets flags, given as names and values.
func (c *call) set(flags ...string) error {
	for i := 0; i < len(flags); i += 2 {
		if err := c.command.Flags().Set(flags[i], flags[i+1]); err != nil {
			return err
		}
	}
	return nil
}

func create(c *call) ([]string, error) {
	flags := []string{"kind", relation.KindTeam}
	if org := c.endpoint.Org; org != "" && org != op.Personal && !c.command.Flags().Changed("org-id") {
		flags = append(flags, "org-id", string(org))
	}
	return nil, c.set(flags...)
}

func add(c *call) ([]string, error) {
	return nil, c.set("parent-id", string(c.team), "child-id", string(c.member))
}

func members(c *call) ([]string, error) {
	return []string{string(c.team)}, c.set("relationship", relation.MemberOf)
}

func remove(c *call) ([]string, error) {
	in := relation.ListInput{ID: c.team, Direction: "parent", Label: relation.MemberOf, ActiveOnly: new(false), Paging: op.Paging{Limit: op.MaxLimit}}
	for r, err := range client.Pages(c.ctx, c.runner, relation.List, in) {
		if err != nil {
			return nil, &failure.CallError{Err: err}
		}
		if r.ChildID == c.member {
			return []string{string(r.ID)}, nil
		}
	}
	return nil, &failure.CallError{Err: fault.New(fault.NotFound, "the principal is not a member of the team; see weir team members")}
}
