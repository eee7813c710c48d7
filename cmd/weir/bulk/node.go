package bulk

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
)

// ObjectParse returns weir object parse, which sends a file as the body of its call.
func ObjectParse(target *remote.Target) *cobra.Command {
	var source *sourceFile
	send := func(c *cobra.Command, runner op.Runner, call *op.Call) error {
		size := source.info.Size()
		call.Body, call.BodySize = io.NewSectionReader(source, 0, size), size // the client can send it again
		reply, err := runner.Run(c.Context(), call)
		if err != nil {
			return err
		}
		return target.Report(c, reply.Output, string(reply.Output)+"\n")
	}
	c := verbs.Form{Perform: send}.Command(portable.Parse.Operation, target)
	c.Use, c.Args, c.ValidArgsFunction = c.Use+" FILE", nil, nil
	c.Long += "\n\nArguments:\n  FILE  a CSV or JSON file; - reads the standard input. To check a file before an import, use weir import --dry-run"
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if source, err = openSource(c, args[0]); err != nil {
			return err
		}
		defer source.close()
		return run(c, nil)
	}
	return c
}

// ObjectRender returns weir object render, which prints the whole file instead of a table of its first part.
func ObjectRender(target *remote.Target) *cobra.Command {
	example := "weir object render --type ticket --format csv --columns data.title,data.due --order data.due > tickets.csv"
	return verbs.Form{Example: example, Text: printParts}.Command(portable.Render.Operation, target)
}

func printParts(c *cobra.Command, runner op.Runner, call *op.Call) error {
	var in portable.RenderInput
	if err := op.Unmarshal(call.Input, &in); err != nil {
		return err
	}
	in.Limit = cmp.Or(in.Limit, op.MaxLimit)

	var warnings pageWarnings
	defer warnings.print(c)

	for first := true; first || in.Cursor != ""; first = false {
		page, err := portable.Render.Call(c.Context(), runner, in)
		if err != nil {
			return err
		}

		warnings.add(page.Warning, page.Findings, page.Denied)
		warnings.offersOmitted = warnings.offersOmitted || page.OffersOmitted

		for _, part := range page.Items {
			if _, err := io.WriteString(c.OutOrStdout(), part.Text); err != nil {
				return err
			}
		}

		in.Cursor = string(page.NextCursor)
	}

	return nil
}

// printWarning prints the warning of a page, unless it is empty.
func printWarning(c *cobra.Command, text string) {
	if text != "" {
		c.PrintErrln("warning:", output.Clean(text))
	}
}
