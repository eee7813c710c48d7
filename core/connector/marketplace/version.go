package marketplace

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Release is a version of a listing. Only its yank changes it.
type Release struct {
	ListingID urn.ID `cbor:"1,keyasint" json:"-"`
	// Number is its position among the versions, from 1.
	Number      uint64 `cbor:"2,keyasint" json:"-"`
	Contents    `cbor:"3,keyasint"`
	Requested   []string           `cbor:"4,keyasint,omitempty" json:"requested,omitempty" doc:"the permissions and hooks that it asks for"`
	KeyWords    string             `cbor:"5,keyasint,omitempty" json:"key_words,omitempty" doc:"the six words of the log key under which it was verified"`
	PublishedAt state.Time         `cbor:"6,keyasint" json:"published_at" doc:"when it was published here"`
	Yanked      *integrations.Yank `cbor:"7,keyasint,omitempty" json:"yanked,omitempty" doc:"set if it cannot be installed any more"`
	// Ref names the members of its archive in the file store, and Sequence the audit entry of its statement.
	Ref      string `cbor:"8,keyasint" json:"-"`
	Sequence uint64 `cbor:"9,keyasint" json:"-"`
}

// Contents identifies the bytes of a version.
type Contents struct {
	Version  string `cbor:"1,keyasint" json:"version" doc:"the semantic version"`
	Manifest string `cbor:"2,keyasint" json:"manifest_sha256" doc:"the SHA-256 of plugin.json"`
	Module   string `cbor:"3,keyasint,omitempty" json:"module_sha256,omitempty" doc:"the SHA-256 of plugin.wasm"`
}

// Versions is the service of the node that knows semantic versions.
type Versions interface {
	// IsVersion reports whether a text is a whole semantic version, without a leading v.
	IsVersion(text string) bool
	Less(a, b string) bool
}

var versions = state.TableOn(key.Declare(key.Space{ID: 0xE332, Layer: "connectors", Name: "listing_version"}),
	func(x *Release) []any { return []any{x.ListingID, x.Number} })

// locate returns the key and the parts of the package.
func (x *Release) locate(v *op.View) (*op.Content, error) {
	c, err := blob.Locate(v, x.Ref)
	if fault.Is(err, fault.NotFound) {
		return nil, fault.New(fault.PreconditionFailed, "a restore has lost the package of this version; ask the publisher for a new version")
	}
	return c, err
}

// Releases returns the versions of all listings.
func Releases(v state.View) iter.Seq[*Release] { return versions.Under(v) }

// findVersion returns a version of a listing, or without a name the newest one that is neither yanked nor a pre-release.
func findVersion(v state.View, listing urn.ID, name string) (*Release, bool) {
	name = strings.TrimPrefix(name, "v")
	return state.First(state.Where(versions.Before(v, "", listing), func(x *Release) bool {
		state.Charge(v, x.work())
		core, _, _ := strings.Cut(x.Version, "+")
		return x.Version == name || name == "" && x.Yanked == nil && !strings.Contains(core, "-")
	}))
}

// usableVersion is findVersion for a version that can be installed.
func usableVersion(v state.View, listing urn.ID, name string) (*Release, *fault.Fault) {
	switch x, ok := findVersion(v, listing, name); {
	case !ok && name == "":
		return nil, fault.New(fault.PreconditionFailed, "all versions of the listing are yanked or pre-releases; name a version")
	case !ok:
		return nil, unknownVersion()
	case x.Yanked != nil:
		return nil, fault.New(fault.PreconditionFailed, "the version is yanked; listing.get shows the reason and the other versions")
	default:
		return x, nil
	}
}

func unknownVersion() *fault.Fault {
	return fault.New(fault.NotFound, "the listing has no such version; listing.get shows its versions")
}

// YankOf returns the withdrawal of a version of a listing, or nil.
func YankOf(v state.View, listing urn.ID, version string) *integrations.Yank {
	return state.OrZero(findVersion(v, listing, version)).Yanked
}

// FactNumber is the member with Release.Number in the audit entry of a yank.
const FactNumber = "number"

// Affected returns the plugins that have the version with a number, which is the text of FactNumber.
func Affected(v state.View, listing urn.ID, number string) iter.Seq[*integrations.Row] {
	return state.Where(integrations.FromListing(v, listing), isOf(v, listing, number))
}

// Affects reports whether the caller manages one of the Affected plugins.
func Affects(v *op.View, listing urn.ID, number string) bool {
	has := isOf(v.Now, listing, number)
	return slices.ContainsFunc(integrations.OrgsOfCall(v), func(org urn.ID) bool {
		return identity.ManagesPlugins(v, org) && state.Any(integrations.InOrg(v.Now, org), has)
	})
}

func isOf(v state.View, listing urn.ID, number string) func(p *integrations.Row) bool {
	n, _ := strconv.ParseUint(number, 10, 64) // no version has the number 0
	x, ok := versions.Find(v, listing, n)
	return func(p *integrations.Row) bool { return ok && p.ListingID == listing && p.ListingVersion == x.Version }
}

var _ = personal.Declare(Ops, versions, personal.Rows[Release]{
	Of: func(s *personal.Subject, x *Release) bool {
		l, ok := Find(s.View, x.ListingID)
		return ok && s.Is(l.PublisherID)
	},
	Clear: func(x *Release) {
		x.Requested = nil
		if x.Yanked != nil {
			x.Yanked = &integrations.Yank{At: x.Yanked.At}
		}
	},
})

// work returns the price of visiting a version, whose permissions are only copied.
func (x *Release) work() int {
	units := state.RecordWork
	for _, permission := range x.Requested {
		units += state.StepWork/2 + len(permission)*state.ByteWork/8
	}
	return units
}
