package marketplace

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The limits of a publisher. Archived listings keep their names, and count only towards maxEver.
const (
	maxListings = 100
	maxEver     = 1000
	maxVersions = 200
)

// PublishInput is the input of Publish.
type PublishInput struct {
	Visibility string       `json:"visibility,omitempty" op:"query,enum=private|unlisted|public" doc:"private (the default for a new listing), unlisted or public"`
	Key        string       `json:"key,omitempty" op:"query,compared,max=512" doc:"for a package of another cluster, the log key of that cluster"`
	Package    *Publication `json:"package,omitempty" op:"prepared" doc:"the package"`
	op.Buffered
}

// Publication is a checked package.
type Publication struct {
	Name        string   `json:"name" doc:"the name in the manifest"`
	Kind        string   `json:"kind" doc:"the kind of the package"`
	Description string   `json:"description,omitempty" doc:"the description in the manifest"`
	Contents    Contents `json:"contents" doc:"its version and its digests"`
	Requested   []string `json:"requested,omitempty" doc:"the grants that it asks for"`
	OriginKey   string   `json:"origin_key,omitempty" doc:"the key under which it was verified"`
	// Compared is the listing's version in which the node has compared the package with the earlier ones.
	Compared uint64     `json:"compared,omitempty" doc:"the version of the listing that the node has read"`
	Greater  bool       `json:"greater,omitempty" doc:"whether the version is greater than all earlier ones"`
	Stored   *blob.Body `json:"stored,omitempty" doc:"the members of the archive; absent if the node expected no new version"`
}

// Publish creates a listing, or adds a version to it.
var Publish = op.NewIntake(Ops, op.Spec[PublishInput, Listing]{
	Name: "publish", Since: feature.Marketplace, Summary: "Publish a package as a listing, or as its next version.",
	Route: "POST /v1/listings", Status: 201,
	Doc: "The body is the tar archive of a plugin, or one with only a plugin.json that has terms. Its version must be a semantic version, and greater than all " +
		"earlier ones of your listing with that name. Publishing the same bytes again returns the listing. You can have 100 listings of 200 versions.",
	Access: op.Holding(ActionPublish, op.PublishListings, op.Administer), Undo: byUpdate, Result: example,
	Faults: []fault.Code{fault.ValidationFailed, fault.StatementInvalid, fault.PreconditionFailed, fault.InvalidTransition, fault.LimitExceeded, fault.DependencyUnavailable},
	Needs:  append(slices.Clip(integrations.Needs), op.ServiceOf[Versions]()),
	Prepare: func(env op.Env, in *PublishInput) (_ string, err error) {
		files, f := op.Use[integrations.Archives](env).Unpack(in.Bytes)
		in.Bytes, in.Scanned = nil, integrations.ManifestJSON(files.Manifest)
		if f != nil {
			return "", f
		}
		in.Package, err = preparePublication(env, files, in.Key)
		return "", err
	},
}, func(v *op.View, _ PublishInput) (op.Admission, error) { return integrations.AdmitPackage(v), nil }, publish)

func preparePublication(env op.Env, files integrations.Files, key string) (*Publication, error) {
	if key != "" { // first, so that any changed byte gives the same error
		if _, f := Verify(files, key); f != nil {
			return nil, f
		}
	}
	m, err := integrations.ReadManifest(env, files)
	if err != nil {
		return nil, err
	}
	p, f := describe(&m, files, op.Use[Versions](env))
	if f != nil {
		return nil, f
	}
	var publisher urn.ID
	var l *Row
	var added bool
	err = env.Look(func(v *op.View) {
		publisher, l = v.Caller.ID, named(v, p.Name)
		p.Compared, p.Greater = l.Version, l.Latest == "" || op.Use[Versions](env).Less(l.Latest, m.Version)
		same, f := p.check(v, l)
		added = same == nil && f == nil
	})
	if err != nil {
		return nil, err
	}
	if p.OriginKey = cmp.Or(key, l.OriginKey); key == "" && (p.OriginKey != "" || files.Statement != nil) {
		if _, f := Verify(files, p.OriginKey); f != nil {
			return nil, f
		}
	}
	if added {
		p.Stored, err = store(env, publisher, files)
	}
	return p, err
}

func describe(m *integrations.Manifest, files integrations.Files, semver Versions) (*Publication, *fault.Fault) {
	if !semver.IsVersion(m.Version) {
		return nil, integrations.InManifest(fault.Invalid("/version", "must be a semantic version, such as 1.0.0 or 2.1.0-beta.1"))
	}
	p := &Publication{
		Name: m.Name, Kind: KindPlugin, Description: m.Description, Requested: m.Requested(),
		Contents: Contents{Version: m.Version, Manifest: integrations.Digest(files.Manifest), Module: integrations.Digest(files.Module)},
	}
	if m.IntegrationType != "" {
		p.Kind = KindIntegration
	}
	if m.Terms == nil {
		return p, nil
	}
	p.Kind = KindConnector
	return p, checkTerms(m)
}

func checkTerms(m *integrations.Manifest) *fault.Fault {
	var terms connector.TermsInput
	f := op.ParseInto(m.Terms, &terms)
	if f == nil {
		f = terms.CheckNew()
	}
	if f != nil {
		return integrations.InManifest(fault.Invalid("/terms", "are invalid: "+f.Detail))
	}
	return nil
}

// store compiles the module of a package, and stores the package without its statement.
func store(env op.Env, publisher urn.ID, files integrations.Files) (*blob.Body, error) {
	files.Statement = nil
	if files.Module != nil {
		if err := op.Use[integrations.Runtime](env).Compile(env.Context(), publisher, files.Module); err != nil {
			return nil, err
		}
	}
	members, _ := op.Use[integrations.Archives](env).Pack(files)
	return blob.Store(env, keys.Owner{PrincipalID: publisher}, members)
}

// named returns the caller's listing with a name, or a new one.
func named(v *op.View, name string) *Row {
	for l := range byPublisher.Under(v, string(v.Caller.ID)) {
		if l.Name == name {
			return l
		}
	}
	return &Row{Name: name, PublisherID: v.Caller.ID, Visibility: Private, Status: Active, CreatedAt: v.Time}
}

// check returns the version with the same bytes, or a fault unless the package can be added to the listing.
func (p *Publication) check(v state.View, l *Row) (*Release, *fault.Fault) {
	if l.ID == "" {
		all := slices.Collect(byPublisher.Under(v, string(l.PublisherID)))
		state.Charge(v, len(all)*state.RecordWork)
		if len(all) >= maxEver || len(slices.DeleteFunc(all, func(l *Row) bool { return l.Status == Archived })) >= maxListings {
			return nil, fault.New(fault.LimitExceeded, "a publisher can have %d listings, and %d with the archived ones; archive one first", maxListings, maxEver)
		}
		return nil, nil
	}
	switch same, ok := findVersion(v, l.ID, p.Contents.Version); {
	case l.Status == Archived:
		return nil, archivedFault()
	case ok && same.Contents == p.Contents:
		return same, nil
	case !p.Greater:
		return nil, fault.New(fault.PreconditionFailed, "a published version cannot change, and a new one must be greater than %s; raise version in plugin.json", l.Latest)
	case (l.Kind == KindConnector) != (p.Kind == KindConnector):
		return nil, fault.New(fault.PreconditionFailed, "a listing cannot change between a plugin and the terms of a connector; choose another name")
	case l.Published >= maxVersions:
		return nil, fault.New(fault.LimitExceeded, "a listing can have at most %d versions; publish the package under another name", maxVersions)
	}
	return nil, nil
}

func publish(tx *op.Tx, in PublishInput) (none Listing, _ error) {
	p := in.Package
	if p == nil {
		return none, keys.Outdated()
	}
	l := named(tx.View(), p.Name)
	if l.Version != p.Compared {
		return none, keys.Outdated()
	}
	same, f := p.check(tx, l)
	if f != nil {
		return none, f
	}
	before, action := new(*l), ActionPublish
	l.Visibility = cmp.Or(in.Visibility, l.Visibility)
	if same != nil {
		l.save(tx, "update", before)
		if _, kept := audit.BodyOf(tx, same.Sequence); !kept {
			same.recordStatement(tx, l)
			versions.Put(tx.Tx, same)
		}
		return l.show(tx.View(), true), nil
	}
	ref, err := p.Stored.Keep(tx, keys.Owner{PrincipalID: l.PublisherID})
	if err != nil {
		return none, err
	}
	if l.ID == "" {
		l.ID, before, action = tx.NewID(prefix), nil, "create"
	}
	l.Kind, l.Description, l.Latest, l.Published, l.OriginKey = p.Kind, p.Description, p.Contents.Version, l.Published+1, p.OriginKey
	l.save(tx, action, before)
	x := &Release{ListingID: l.ID, Number: l.Published, Contents: p.Contents, Requested: p.Requested, KeyWords: wordsOf(p.OriginKey), PublishedAt: tx.Time(), Ref: ref}
	x.recordStatement(tx, l)
	versions.Insert(tx.Tx, x)
	return l.show(tx.View(), true), nil
}

func wordsOf(logKey string) string {
	if logKey == "" {
		return ""
	}
	return wire.Words(logKey)
}
