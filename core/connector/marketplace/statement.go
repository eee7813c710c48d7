package marketplace

import (
	"encoding/base64"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// actionStatement is the action of the audit entry that a downloaded package carries.
const actionStatement = "listing_publish"

// Signed is the body of the statement in a package.
type Signed struct {
	Name string `json:"name"`
	Contents
}

// recordStatement adds the audit entry that signs a version.
func (x *Release) recordStatement(tx *op.Tx, l *Row) {
	body := &op.Body{Text: op.JSON(wire.Encode(Signed{l.Name, x.Contents})), Lasting: true}
	tx.Record(op.Record{Action: actionStatement, Entity: EntityVersion, TargetID: urn.ID(string(l.ID) + "/" + strconv.FormatUint(x.Number, 10)), Body: body})
	x.Sequence = tx.Head().Sequence + uint64(len(tx.Records()))
}

// Verify returns what the statement of a package has signed, if it verifies under a log key and has the digests of the members.
func Verify(files integrations.Files, logKey string) (signed Signed, _ *fault.Fault) {
	var s wire.Statement
	switch {
	case files.Statement == nil:
		return signed, wire.Invalid(wire.StepForm, "the package has no statement.json, so it cannot be verified under the key; use the file of listing.download")
	case logKey == "":
		return signed, wire.Invalid(wire.StepSignature, "the package is signed; pass the log key of its origin as key")
	case op.ParseInto(files.Statement, &s) != nil || !isCanonical(&s):
		return signed, wire.Invalid(wire.StepForm, "statement.json is not a statement; download the package again")
	}
	verified, f := s.Verify(logKey)
	switch {
	case f != nil:
		return signed, f
	case verified.Action != actionStatement || !wire.Decode(s.Body, &signed):
		return signed, wire.Invalid(wire.StepForm, "the statement is not about a listing")
	case signed.Manifest != integrations.Digest(files.Manifest):
		return signed, wire.Invalid(wire.StepContents, "plugin.json differs from the one that was signed; download the package again")
	case signed.Module != integrations.Digest(files.Module):
		return signed, wire.Invalid(wire.StepContents, "plugin.wasm differs from the one that was signed; download the package again")
	}
	return signed, nil
}

// isCanonical reports whether a statement has the spelling that Weir writes. Decoders accept others, which would let a changed byte pass.
func isCanonical(s *wire.Statement) bool {
	index, path, note, err := chain.ParseProof(s.Proof)
	if err != nil || chain.FormatProof(index, path, note) != s.Proof || strings.ToLower(s.Opening) != s.Opening {
		return false
	}
	_, err = base64.StdEncoding.Strict().DecodeString(s.Proof[strings.LastIndexByte(s.Proof, ' ')+1:]) // the signature
	return err == nil
}

// DownloadInput selects a package.
type DownloadInput struct {
	Input
	Version string `json:"version,omitempty" op:"query,compared,max=64" doc:"the version; default: the newest one that is neither yanked nor a pre-release"`
}

// Download returns a package with its statement.
var Download = op.NewDownload(Ops, op.Spec[DownloadInput, op.Raw]{
	Name: "download", Summary: "Download the package of a listing, signed by the log key of this cluster.", Route: "GET /v1/listings/{id}/package",
	Doc: "The tar archive has statement.json in addition. Another cluster publishes it with the log key, which audit.keys shows. " +
		"The proof always leads to the newest checkpoint.",
	Access:  op.Anyone("read").InHandler(seenBy, fault.NotFound),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.InvalidTransition, fault.DataDamaged, fault.DependencyUnavailable, fault.RateLimited},
	Example: DownloadInput{Input: Input{example.ID}}, Cost: 10,
	Needs: []op.Service{op.ServiceOf[keys.Service](), op.ServiceOf[witness.Seeds](), op.ServiceOf[integrations.Archives]()},
}, func(v *op.View, in DownloadInput) (*op.Content, error) {
	l, err := findOpen(v, "read", in.ID)
	if err != nil {
		return nil, err
	}
	x, f := usableVersion(v.Now, l.ID, in.Version)
	if f != nil {
		return nil, f
	}
	prover, err := connector.NewKeys(op.UseIn[witness.Seeds](v)).Prover(v.Now)
	if err != nil {
		return nil, err
	}
	statement, ok := prover.Statement(x.Sequence)
	if !ok {
		return nil, fault.New(fault.PreconditionFailed, "the audit entry that signs this version was pruned; ask the publisher to publish the same package again")
	}
	c, err := x.locate(v)
	if err != nil {
		return nil, err
	}
	members, end := op.UseIn[integrations.Archives](v).Pack(integrations.Files{Statement: []byte(wire.Encode(statement))})
	c.Tail, c.Version = append(members, end...), prover.Head.Size // the proof changes as the trail grows
	c.Name, c.ContentType = l.Name+"-"+x.Version+".tar", "application/x-tar"
	c.Readable = func(v *op.View) error {
		_, err := findOpen(v, "read", l.ID)
		return err
	}
	return c, nil
})
