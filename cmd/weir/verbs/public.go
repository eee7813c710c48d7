package verbs

import (
	"bytes"
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

// publicFlag is the flag --public. It takes an audience in place of the JSON of the API.
type publicFlag struct {
	*input
	// read is the audience, unless the flag has got JSON.
	read tenancy.Audience
}

// Type implements pflag.Value.
func (*publicFlag) Type() string { return "users|anyone" }

// Set implements pflag.Value.
func (p *publicFlag) Set(text string) error {
	p.read = ""
	if text == "" || text == "-" || text[0] == '{' || text[0] == '@' || text == "null" {
		return p.input.Set(text)
	}
	p.read = tenancy.Audience(text)
	return p.store("")
}

// store sets the JSON. The store checks both audiences.
func (p *publicFlag) store(share tenancy.Audience) error {
	raw, err := op.Marshal(tenancy.Public{Read: p.read, Share: share})
	if err != nil {
		return err
	}
	return p.input.Set(string(raw))
}

// publicFlags lets the flags of scope.update name audiences.
func (v *verb) publicFlags() {
	f := v.command.Flags()
	flag := f.Lookup("public")
	public := &publicFlag{input: flag.Value.(*input)}
	flag.Value, flag.Usage = public, "let all users, or anyone without a credential, read the objects of the scope"
	f.Lookup("clear-public").Usage = "end public access"
	share := f.String("public-share", "", "with --public: users lets each user share their own objects into the scope; only members can without it")
	completeFlag(v.command, "public-share", string(tenancy.AllUsers))
	v.command.PreRunE = func(*cobra.Command, []string) error {
		switch {
		case *share == "":
			return nil
		case public.read == "":
			return &failure.UsageError{Key: "--public-share", Problem: "requires --public users or --public anyone"}
		}
		public.json = nil // the flag is not repeated
		return public.store(tenancy.Audience(*share))
	}
}

// NotePublic tells the user who reads the objects that a command has shared. It prints nothing for nil.
func NotePublic(c *cobra.Command, p *tenancy.Public) {
	switch {
	case p == nil:
	case p.Read == tenancy.Anyone:
		c.PrintErrln("note: the scope is public; anyone can read its objects, without a credential")
	default:
		c.PrintErrln("note: the scope is public; all users can read its objects")
	}
}

// NoteShares is NotePublic for the reply of a command or a batch.
func NoteShares(c *cobra.Command, reply *op.Reply) { NotePublic(c, sharedPublicly(reply.Output)) }

// sharedPublicly returns the widest public access in the reply of a command, or in the results of a batch; nil if it has none.
func sharedPublicly(output op.JSON) (widest *tenancy.Public) {
	if !bytes.Contains(output, []byte(`"public"`)) {
		return nil
	}
	var reply struct {
		Public  *tenancy.Public `json:"public"`
		Results []op.JSON       `json:"results"`
		Items   []op.JSON       `json:"items"`
	}
	if json.Unmarshal(output, &reply) != nil {
		return nil
	}
	widest = reply.Public
	for _, item := range append(reply.Results, reply.Items...) {
		if p := sharedPublicly(item); p != nil && (widest == nil || p.Read == tenancy.Anyone) {
			widest = p
		}
	}
	return widest
}
