package plugins

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/connectors"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
)

type perform = func(c *cobra.Command, runner op.Runner, call *op.Call) error

// uploading returns the command of an operation whose body is the package in its argument. The call that send gets has that body.
func uploading(o *op.Operation, target *remote.Target, secondExample string, send perform) *cobra.Command {
	var packed []byte
	c := verbs.Form{Perform: func(c *cobra.Command, runner op.Runner, call *op.Call) error {
		call.Body, call.BodySize = bytes.NewReader(packed), int64(len(packed)) // the client can send it again
		return inManifest(send(c, runner, call))
	}}.Command(o, target)
	c.Example += "\n  " + secondExample
	c.Use, c.Args, c.ValidArgsFunction = c.Use+" PATH", nil, nil
	c.Long = strings.Replace(c.Long, "The body is", "A package is", 1) +
		"\n\nArguments:\n  PATH  a folder, of which only plugin.json and plugin.wasm are sent, or a tar archive; --timeout does not limit the upload"
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if packed, err = readPackage(c.InOrStdin(), args[0]); err != nil {
			return err
		}
		return run(c, nil)
	}
	return c
}

// inManifest adds the name of the file to the pointers of a fault about plugin.json, which would otherwise be shown as flags.
func inManifest(err error) error {
	if f, ok := fault.Of(err); ok && strings.HasPrefix(f.Detail, integrations.ManifestFile+":") {
		for i := range f.Items {
			f.Items[i].Pointer = strings.TrimSpace(integrations.ManifestFile + " " + f.Items[i].Pointer)
			f.Detail = "" // it repeats the first item
		}
	}
	return err
}

func newInstall(target *remote.Target) *cobra.Command {
	i := &installer{target: target}
	c := uploading(integrations.Install.Operation, target, "weir plugin install check-total.tar --replace check-total", i.install)
	c.Flags().BoolVar(&i.grantAll, "grant-all", false, grantAllUsage)
	return c
}

func newListingInstall(target *remote.Target) *cobra.Command {
	i := &installer{target: target}
	c := verbs.Form{
		Example: "weir listing install check-total --name totals\n  weir listing install invoice-exchange --org acme > beta.invite", Perform: i.install,
	}.Command(marketplace.Install.Operation, target)
	c.Long = strings.Replace(c.Long, marketplace.Install.Doc, "The command shows what the plugin asks for. For a connector, it invites a partner with the terms of the\n"+
		"listing, as weir connector invite does: the standard output is then the invitation file, which contains a secret.", 1)
	c.Flags().BoolVar(&i.grantAll, "grant-all", false, grantAllUsage)
	c.Flags().BoolVar(&i.allowInternal, "allow-internal", false, "for a connector, allow a partner at an internal address")
	return c
}

const grantAllUsage = "grant all permissions and hooks that the manifest asks for"

// installer runs plugin.install or listing.install, and the call that follows it.
type installer struct {
	target                  *remote.Target
	grantAll, allowInternal bool
}

func (i *installer) install(c *cobra.Command, runner op.Runner, call *op.Call) error {
	reply, err := runner.Run(c.Context(), call)
	if err != nil {
		return err
	}
	var out marketplace.Installed
	if err := json.Unmarshal(reply.Output, &out); err != nil {
		return err
	}
	if f := i.target.Output; !f.ForPeople() && !f.Selects() {
		reply.Output = nil // the document that is printed contains its warnings
	}
	verbs.Warn(c, reply)
	if out.Warning != "" {
		c.PrintErrln("warning:", output.Clean(out.Warning))
	}
	if out.Kind == marketplace.KindConnector {
		var asked marketplace.InstallInput
		var terms connector.TermsInput
		if err := cmp.Or(json.Unmarshal(call.Input, &asked), json.Unmarshal(out.Terms, &terms)); err != nil {
			return err
		}
		return connectors.Invite(c, i.target, followUp(runner, call, 0), connector.InviteInput{Name: asked.Name, TermsInput: terms, AllowInternal: i.allowInternal})
	}
	if i.grantAll && len(out.Ungranted) > 0 {
		in := integrations.UpdateInput{Input: integrations.Input{ID: out.ID}, Grants: new(slices.Concat(out.Grants, out.Ungranted))}
		granted, err := integrations.Update.Call(c.Context(), followUp(runner, call, out.Version), in)
		if err != nil {
			c.PrintErr("The plugin is installed, but --grant-all has failed.\n" + describe(&out.Plugin) + "\n")
			return err
		}
		granted.Warnings = out.Warnings
		out.Plugin = granted
	}
	if out.Kind == "" {
		return i.target.Report(c, out.Plugin, describe(&out.Plugin))
	}
	return i.target.Report(c, out, describe(&out.Plugin, []string{"publisher", string(out.PublisherID)}))
}

// describe returns a plugin with all that its manifest asks for, and the commands that put it into effect.
func describe(p *integrations.Plugin, more ...[]string) string {
	text := connectors.Table(append([][]string{
		{"id", string(p.ID)},
		{"name", p.Name},
		{"version", p.Manifest.Version},
		{"status", p.Status},
		{"organization", cmp.Or(string(p.OrgID), "none; its hooks cover the whole cluster")},
		{"principal", string(p.PrincipalID)},
		{"listing", string(p.ListingID)},
	}, more...))
	var asked [][]string
	for _, grant := range p.Manifest.Requested() {
		state := "  granted"
		if slices.Contains(p.Ungranted, grant) {
			state = "  not granted"
		}
		asked = append(asked, []string{state, grant})
	}
	text += "\nIt asks for:\n" + cmp.Or(connectors.Table(asked), "  nothing\n")
	if len(p.Ungranted) > 0 {
		all := slicesx.Map(slices.Concat(p.Grants, p.Ungranted), quote)
		text += fmt.Sprintf("\nTo grant all of it, or a part:\n  weir plugin update %s --grants %s\n", p.ID, strings.Join(all, " --grants "))
	}
	if p.Status != integrations.Active {
		text += fmt.Sprintf("\nTo put it into effect:\n  weir plugin activate %s\n", p.ID)
	}
	return text
}
