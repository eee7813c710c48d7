package verbs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// completeFlag adds shell completion for the flag of a field.
func (v *verb) completeFlag(f *op.Field) {
	if complete := v.completion(f); complete != nil {
		_ = v.command.RegisterFlagCompletionFunc(v.form.word(f), complete) // the flag exists and has no completion yet
	}
}

// completeArgs completes the arguments of a command.
func (v *verb) completeArgs(c *cobra.Command, args []string, text string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) < len(v.path) {
		if complete := v.completion(v.path[len(args)]); complete != nil {
			return complete(c, args, text)
		}
	}
	return nil, cobra.ShellCompDirectiveNoFileComp
}

// completion returns the completion for the values of a field; nil if they are unknown.
func (v *verb) completion(f *op.Field) cobra.CompletionFunc {
	ids, kind := v.prefixes(f, v.op.Input, canon.Value{}), f.Hints.Completes
	if f.Form == op.FormString {
		kind = cmp.Or(kind, f.Names)
	}
	switch {
	case f.Enum != nil:
		return cobra.FixedCompletions(f.Enum, cobra.ShellCompDirectiveNoFileComp)
	case f.Hints.Suggest != nil:
		return cobra.FixedCompletions(f.Hints.Suggest, cobra.ShellCompDirectiveNoFileComp)
	case f.Shape.Name == "Role":
		return cobra.FixedCompletions(names.MemberRoles, cobra.ShellCompDirectiveNoFileComp)
	case len(ids) > 0:
		return v.target.CompleteID(ids...)
	case f.Name == "target_id" && kind != "":
		return v.completeTarget
	case names.Vocabularies[kind] != nil:
		return v.completeWords(kind)
	}
	return nil
}

// completeTarget completes the ID of a target whose type is in another flag.
func (v *verb) completeTarget(c *cobra.Command, args []string, text string) ([]cobra.Completion, cobra.ShellCompDirective) {
	var kind string
	if flag := c.Flags().Lookup("target-type"); flag != nil {
		kind = flag.Value.String()
	}
	switch {
	case names.Vocabularies[kind] != nil:
		return v.completeWords(kind)(c, args, text)
	case implied[kind] != nil:
		return v.target.CompleteID(implied[kind]...)(c, args, text)
	}
	return v.target.CompleteID(v.target.Kinds.PrefixesOf(kind)...)(c, args, text)
}

// completeWords completes the words of one of names.Vocabularies.
func (v *verb) completeWords(kind string) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, text string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return completeItem(v.target.Offered(c, names.Vocabularies[kind]), text), cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteTypes adds the completion of object types to a flag of a hand-written command.
func CompleteTypes(c *cobra.Command, flag string, target *remote.Target) {
	_ = c.RegisterFlagCompletionFunc(flag, (&verb{target: target}).completeWords("object_type")) // the flag exists and has no completion yet
}

// lastItem returns the text after the last comma.
func lastItem(text string) string { return text[strings.LastIndexByte(text, ',')+1:] }

// completeItem returns the completions of the last item in a text with commas.
func completeItem(words []string, text string) (found []cobra.Completion) {
	last := lastItem(text)
	for _, word := range words {
		if strings.HasPrefix(word, last) {
			found = append(found, strings.TrimSuffix(text, last)+word)
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// completeFlag adds shell completion for a flag.
func completeFlag(c *cobra.Command, flag string, values ...string) {
	_ = c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)) // the flag exists and has no completion yet
}
