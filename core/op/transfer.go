package op

import (
	"context"
	"encoding/hex"
	"reflect"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// BytesType is the media type of bytes whose format is unknown.
const BytesType = "application/octet-stream"

// NewIntake declares a command with a streamed body (Call.Body). The gateway authorizes the call and runs admit in a confirmed state
// before it reads a byte. It stores the body, and sets the prepared member body of the input, a Stored, before Prepare runs.
func NewIntake[In, Out any](set *Set, s Spec[In, Out], admit func(v *View, in In) (Admission, error), handle func(tx *Tx, in In) (Out, error)) Command[In, Out] {
	s.Alone = true
	o := declare(set, KindCommand, &s)
	o.command = func(tx *Tx, in any) (any, error) { return handle(tx, in.(In)) }
	o.Intake = func(v *View, in any) (Admission, error) { return admit(v, in.(In)) }
	return Command[In, Out]{o}
}

// Admission states how a body is received.
type Admission struct {
	// Limit is the largest number of bytes.
	Limit int64
	// Version is compared with the precondition of the call; 0 if the target does not exist.
	Version uint64
	// Digest is the checksum that the caller declares, in the syntax of RFC 9530; empty for none.
	Digest string
	// Refusal rejects the call, unless it repeats an earlier one.
	Refusal error
	// Fits, unless nil, returns the Refusal of a body with at least a number of bytes.
	Fits func(size int64) error
	// UploadID is set if the body continues an upload. Resume then has its key, offset and hash.
	UploadID urn.ID
	Resume   Stored
	// Buffer keeps the body in memory instead of storing it. The input embeds Buffered, and has no member body.
	Buffer bool
	// Patience is added to the time limit of the command, for a slow Prepare.
	Patience time.Duration
}

// Buffered is the part of an input that has the body of a call with Admission.Buffer. It is not logged.
type Buffered struct {
	Bytes []byte `json:"-"`
	// Scanned is a JSON document in the body. Prepare sets it for the leak scan.
	Scanned JSON `json:"-"`
}

// ScannedIn returns Buffered.Scanned of a prepared input; nil if it has none.
func ScannedIn(in any) JSON {
	if b, ok := in.(interface{ scanned() JSON }); ok {
		return b.scanned()
	}
	return nil
}

func (b Buffered) scanned() JSON { return b.Scanned }

func (b *Buffered) setBytes(body []byte) { b.Bytes = body }

// Buffers reports whether the input of an operation embeds Buffered.
func Buffers(o *Operation) bool {
	return reflect.PointerTo(o.Input.typ).Implements(reflect.TypeFor[buffering]())
}

type buffering interface{ setBytes(body []byte) }

// Stored describes a body that a node has encrypted and stored.
type Stored struct {
	Backend string     `json:"backend" op:"max=2048" doc:"the backend that has the chunks"`
	Began   state.Time `json:"began" doc:"when the node began to store the body"`
	Offset  int64      `json:"offset,omitempty" op:"min=0" doc:"the position of the first part in the upload"`
	Parts   []BodyPart `json:"parts,omitempty" op:"max=1024" doc:"the parts, in order"`
	// Sniffed and SHA256 are set at the end of the upload, and Hash before it.
	Sniffed string `json:"sniffed,omitempty" op:"content,max=255" doc:"the media type according to the first bytes"`
	SHA256  string `json:"sha256,omitempty" op:"content,max=64" doc:"the digest of the whole upload"`
	Hash    string `json:"hash,omitempty" op:"max=512" doc:"the media type and the state of the running digest, encrypted"`
	// Key never leaves the node in plain form.
	Key [32]byte `json:"-"`
	// Buffered replaces the parts for Admission.Buffer.
	Buffered
}

// End returns the position after the last part.
func (s *Stored) End() int64 {
	end := s.Offset
	for _, p := range s.Parts {
		end += p.Size
	}
	return end
}

// BodyPart is a piece of a stored body.
type BodyPart struct {
	ID   PartID `json:"id" doc:"32 random hexadecimal digits"`
	Size int64  `json:"size" op:"required,min=1" doc:"the number of bytes"`
}

// PartID is the random name of a BodyPart.
type PartID [16]byte

// MarshalText implements encoding.TextMarshaler.
func (id PartID) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, id[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *PartID) UnmarshalText(text []byte) error {
	b, err := hex.AppendDecode(nil, text)
	if err != nil || len(b) != len(id) {
		return fault.New(fault.ValidationFailed, "must be %d hex digits", 2*len(id))
	}
	*id = PartID(b)
	return nil
}

// WithStored returns the input of an intake with its member body.
func WithStored(o *Operation, in any, s *Stored) any {
	v := reflect.New(o.Input.typ).Elem()
	v.Set(reflect.ValueOf(in))
	if b, ok := v.Addr().Interface().(buffering); ok {
		b.setBytes(s.Bytes)
	} else {
		f, _ := o.Input.Field("body")
		v.FieldByIndex(f.index).Set(reflect.ValueOf(*s))
	}
	return v.Interface()
}

// NewDownload declares a query that answers with stored bytes (Reply.Download and Reply.Stream).
func NewDownload[In any](set *Set, s Spec[In, Raw], find func(v *View, in In) (*Content, error)) Query[In, Raw] {
	s.Result = Raw{ContentType: BytesType}
	o := declare(set, KindQuery, &s)
	o.Download, o.ETagged, o.Answer = true, true, func(v *View, in any) (any, error) { return find(v, in.(In)) }
	return Query[In, Raw]{o}
}

// Download describes the bytes of a Reply.Stream.
type Download struct {
	// Name is the file name, without folders. SHA256 is hexadecimal.
	Name, ContentType, SHA256 string
	// Size is the size of the whole file, also if the stream has a range of it.
	Size int64
	// Inline reports that the caller asked to show the file in a browser.
	Inline bool
	// Outdated reports that the file is a copy of which the partner has a newer version.
	Outdated bool
	// Ended is canceled when the caller loses access. Only the gateway sets it; its Stream is then also an io.Seeker.
	Ended context.Context
	// Unbuffered reports that the node has no room to hold back the first bytes. Only the gateway sets it.
	Unbuffered bool
}

const (
	// DownloadBuffer is how much of a download is read before its status is sent. A later failure can only break the
	// connection.
	DownloadBuffer = 4 << 20
	// DownloadPart is the number of bytes that are read and sent at once.
	DownloadPart = 64 << 10
)

// Content is the answer of a download, which the gateway turns into a stream.
type Content struct {
	Download
	Version uint64
	View    TagView
	Key     [32]byte
	Parts   []BodyPart
	// Tail follows the parts. With one, the gateway computes Size and SHA256.
	Tail []byte
	// Readable returns an error if the caller may not read the content in a later state.
	Readable func(v *View) error
}

// ETagVersion returns the version for the ETag header.
func (c *Content) ETagVersion() uint64 { return c.Version }

// ETagView implements Viewed.
func (c *Content) ETagView(*View) TagView { return c.View }

// Located is an output with a path on this cluster. The gateway replaces it by the result of Below for Call.BaseURL.
type Located interface{ Below(baseURL string) any }

// Proof is a credential that the gateway has verified. A call with it needs no token.
type Proof struct {
	Principal, Credential urn.ID
	Rotation              uint64
	Host                  urn.ID
	Ongoing               bool
}

// CheckVersion is Tx.CheckVersion for the precondition of a call, before it is proposed.
func (c *Call) CheckVersion(current uint64) *fault.Fault {
	if c.Admitted != nil && c.Admits(current) {
		c.IfMatch = current
	}
	return (&Tx{ifMatch: c.IfMatch}).CheckVersion(current, 0)
}

// Readmit reports whether a call failed only because the log compared another of its admitted versions than the current one.
// It sets IfMatch for the next attempt.
func (c *Call) Readmit(err error) bool {
	f, ok := fault.Of(err)
	if c.Admitted == nil || !ok || f.Code != fault.VersionConflict || f.Status() != 412 {
		return false
	}
	for _, m := range f.Members {
		if current, ok := m.Value.(uint64); ok && m.Name == "current" && current != c.IfMatch && c.Admits(current) {
			c.IfMatch = current
			return true
		}
	}
	return false
}
