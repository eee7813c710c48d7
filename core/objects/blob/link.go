package blob

import (
	"cmp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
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
	ExpiresIn int64  `json:"expires_in,omitempty" op:"min=1,max=604800" doc:"seconds until the link expires, at most 7 days; default 3600"`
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
	// Sign returns a token that is valid only for one operation on one key of an object, and only during an epoch of the keyring.
	Sign(p Permit, epoch keys.Epoch, operation string, parent urn.ID, key string) (string, error)
}

const methodPut = "PUT"

// Link returns a URL with which its bearer downloads or uploads one file in the name of the caller.
var Link = op.NewQuery(Ops, op.Spec[LinkInput, FileLink]{
	Name:    "link",
	Summary: "Create a URL that downloads or uploads one file without an API key.",
	Doc: "You need the level of the method: read for GET, write for PUT. Each use has your rights, so the link ends with your access, key or session. " +
		"A link for GET gives the newest version only, and one for PUT cannot replace a file.",
	Route:   "POST /v1/objects/{id}/file-links",
	Access:  op.May("read", op.Read, func(in LinkInput) op.Target { return op.Object(in.ID) }),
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
	use, err := linked(v, in)
	if err != nil {
		return FileLink{}, err
	}
	c := &v.Caller
	p := Permit{
		Principal: c.ID, Credential: c.Credential, Rotation: c.Rotation, Host: c.Host,
		Trace: op.Trace{OrgID: v.Trace.OrgID, EnvironmentID: v.Trace.EnvironmentID}, MaxBytes: in.MaxBytes,
		ExpiresAt: v.Time + state.Time(cmp.Or(in.ExpiresIn, 3600))*state.Second,
	}
	token, err := op.UseIn[Links](v).Sign(p, keys.Load(v.Now).Current, use.Name, in.ID, in.Key)
	return FileLink{URL: "/v1/objects/" + string(in.ID) + "/files/" + canon.PercentEncode(in.Key, "/") + "?link=" + token, ExpiresAt: p.ExpiresAt}, err
})

// linked returns the operation of a link, if the caller could run it now.
func linked(v *op.View, in LinkInput) (*op.Operation, error) {
	if in.Method != methodPut {
		if f := op.Authorize(Get.Operation, *v, GetInput{ID: in.ID}).Fault(op.Read); f != nil {
			return nil, f
		}
		_, _, err := find(v, in.ID, in.Key)
		return Get.Operation, err
	}
	if f := op.Authorize(Put.Operation, *v, PutInput{ID: in.ID}).Fault(op.Write); f != nil {
		return nil, f
	}
	if f := system.CheckLevel(v, Put.Name, Since); f != nil {
		return nil, f
	}
	return Put.Operation, checkParent(v, in.ID)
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
