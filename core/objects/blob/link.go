package blob

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// LinkInput describes a link to a file.
type LinkInput struct {
	ID        urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	Key       string `json:"key" op:"required" doc:"the name of the file"`
	Method    string `json:"method,omitempty" op:"enum=GET|PUT" doc:"GET to download the file, which is the default, or PUT to upload a new one"`
	ExpiresIn int64  `json:"expires_in,omitempty" op:"min=1,max=604800" doc:"seconds until the link expires, at most 7 days; default 3600. A rule can shorten it; see expires_at"`
	MaxBytes  int64  `json:"max_bytes,omitempty" op:"min=1" doc:"the largest size of the upload; required for PUT"`
}

// FileLink is a URL that needs no API key.
type FileLink struct {
	URL       string     `json:"url" doc:"the URL of the file with the token; treat it as a secret"`
	ExpiresAt state.Time `json:"expires_at" doc:"when the link expires"`
}

// Below implements op.Located.
func (l FileLink) Below(baseURL string) any { return FileLink{baseURL + l.URL, l.ExpiresAt} }

// Permit is the content of the token of a link.
type Permit struct {
	// Principal, Credential, Rotation and Host identify the caller that created the link. The restrictions of the credential are
	// read from the state at each use.
	Principal  urn.ID `cbor:"1,keyasint"`
	Credential urn.ID `cbor:"2,keyasint"`
	Rotation   uint64 `cbor:"3,keyasint,omitempty"`
	Host       urn.ID `cbor:"4,keyasint,omitempty"`
	// Trace has the organization and the environment of that call.
	Trace     op.Trace   `cbor:"5,keyasint,omitzero"`
	MaxBytes  int64      `cbor:"6,keyasint,omitempty"`
	ExpiresAt state.Time `cbor:"7,keyasint"`
}

// Links is the service of a node that makes the tokens of links.
type Links interface {
	// Sign returns a token that is valid only for one operation on one key of an object, and only until an operator rotates the keyring.
	// The view must be of the newest state.
	Sign(v state.View, p Permit, operation string, parent urn.ID, key string) (string, error)
}

const (
	methodGet = "GET"
	methodPut = "PUT"
	// actionLink is the action of creating a link. A rule that denies it also applies to each use.
	actionLink = "file_link"
	// unsharedLifetime limits a download link of a caller that may not share. It lets a browser begin the download.
	unsharedLifetime = 5 * state.Minute
)

// sharingActions are the actions of sharing into a scope, by a share link, and by a tuple.
var sharingActions = []string{"projection", "share_create", "tuple_create"}

// Link returns a URL with which its bearer downloads or uploads one file in the name of the caller.
var Link = op.NewQuery(Ops, op.Spec[LinkInput, FileLink]{
	Name:    "link",
	Summary: "Create a URL that downloads or uploads one file without an API key.",
	Doc: "You need the level of the method: read for GET, write for PUT. Each use has your rights, so the link ends with your access, key or session. " +
		"A link for GET gives the newest version only, and one for PUT cannot replace a file. The audit trail records each link with its expiry. " +
		"If a rule denies you sharing, or the file is a partner's, a link for GET lasts at most five minutes. " +
		"A rule that denies the action file_link refuses new and existing links.",
	Route:   "POST /v1/objects/{id}/file-links",
	Access:  op.May(actionLink, op.Read, func(in LinkInput) op.Target { return op.Object(in.ID) }),
	Faults:  writeFaults,
	Example: LinkInput{ID: sample.Object, Key: "notes/hello.txt"},
	Result:  FileLink{URL: "https://weir.example.com/v1/objects/" + string(sample.Object) + "/files/notes/hello.txt?link=TOKEN", ExpiresAt: sample.Time},
	Options: []op.Option{op.ReturnsCredential},
	Needs:   []op.Service{op.ServiceOf[Links]()},
	Normalize: func(in *LinkInput) *fault.Fault {
		if (in.Method == methodPut) != (in.MaxBytes > 0) {
			return fault.Invalid("/max_bytes", "is required for the method PUT, and must be omitted for GET")
		}
		return normalizeKey(&in.Key)
	},
}, func(v *op.View, in LinkInput) (FileLink, error) {
	if v.Past() {
		return FileLink{}, fault.New(fault.MalformedRequest, "a link is always for the newest state; omit at")
	}

	use, target, err := linked(v, in)
	if err != nil {
		return FileLink{}, err
	}

	lifetime := state.Time(cmp.Or(in.ExpiresIn, 3600)) * state.Second
	if in.Method != methodPut && (target.IsImport() || deniesSharing(v, target.ID)) {
		lifetime = min(lifetime, unsharedLifetime)
	}

	c := &v.Caller
	p := Permit{
		Principal: c.ID, Credential: c.Credential, Rotation: c.Rotation, Host: c.Host,
		Trace: op.Trace{OrgID: v.Trace.OrgID, EnvironmentID: v.Trace.EnvironmentID}, MaxBytes: in.MaxBytes, ExpiresAt: v.Time + lifetime,
	}
	token, err := op.UseIn[Links](v).Sign(v.Now, p, use.Name, in.ID, in.Key)
	if err != nil {
		return FileLink{}, err
	}

	r := target.ReadRecord()
	r.Action = actionLink
	r.Metadata = append(r.Metadata, fault.Member{Name: "method", Value: cmp.Or(in.Method, methodGet)}, fault.Member{Name: "expires_at", Value: p.ExpiresAt.String()})
	v.AuditRead(r)

	return FileLink{URL: "/v1/objects/" + string(in.ID) + "/files/" + canon.PercentEncode(in.Key, "/") + "?link=" + token, ExpiresAt: p.ExpiresAt}, nil
})

// linked returns the operation of a link, if the caller could run it now. target is the file, or its parent for an upload.
func linked(v *op.View, in LinkInput) (use *op.Operation, target *objects.Header, err error) {
	if err := v.RequireLevel("read", op.Read, op.Object(in.ID)); err != nil {
		return nil, nil, err
	}

	if in.Method != methodPut {
		if f := op.Authorize(Get.Operation, *v, GetInput{ID: in.ID}).Fault(op.Read); f != nil {
			return nil, nil, f
		}
		if target, _, err = find(v, in.ID, in.Key); err != nil {
			return nil, nil, err
		}
		return Get.Operation, target, mayLinkDownload(v, target.ID)
	}

	if f := op.Authorize(Put.Operation, *v, PutInput{ID: in.ID}).Fault(op.Write); f != nil {
		return nil, nil, f
	}

	if f := system.CheckLevel(v, Put.Name, feature.Files.Level()); f != nil {
		return nil, nil, f
	}

	if err := checkParent(v, in.ID); err != nil {
		return nil, nil, err
	}

	target, _ = objects.Find(v, in.ID)
	return Put.Operation, target, mayLinkUpload(v, in.ID)
}

// mayLinkDownload returns an error if a rule denies the caller a link to a file.
func mayLinkDownload(v *op.View, file urn.ID) error {
	return v.RequireLevel(actionLink, op.Read, op.Object(file))
}

// mayLinkUpload returns an error if a rule denies the caller a link for a new file of an object.
func mayLinkUpload(v *op.View, parent urn.ID) error {
	return v.RequireLevel(actionLink, op.Write, op.FileOf(parent))
}

// deniesSharing reports whether a rule denies the caller a way of sharing a file or its parent. It asks with the read level, so that
// the rule also counts for a caller whose level would not allow sharing.
func deniesSharing(v *op.View, file urn.ID) bool {
	return slices.ContainsFunc(sharingActions, func(action string) bool {
		d := v.Decide(action, op.Read, op.Object(file))

		return d.DeniedBy != "" || escapesByData(d.Reasons)
	})
}

// escapesByData reports whether a rule has closed a way, and only ways that the data give are left. The caller may have
// written these data.
func escapesByData(ways []op.Reason) bool {
	isClosed := func(way op.Reason) bool { return way.DeniedBy != "" }
	isOther := func(way op.Reason) bool { return way.Level != op.None && way.Grant == "" && way.ThroughID == "" }

	return slices.ContainsFunc(ways, isClosed) && !slices.ContainsFunc(ways, isOther)
}

// LinkTarget returns the parent and the key in the input of Get or Put. It returns false for calls that no link allows.
func LinkTarget(in any) (parent urn.ID, key string, ok bool) {
	switch in := in.(type) {
	case GetInput:
		return in.ID, in.Key, in.Version == 0
	case PutInput:
		return in.ID, in.Key, true
	}
	return "", "", false
}
