package job

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// reservedPrefix begins the names of jobs that other layers enqueue.
const reservedPrefix = "weir."

const (
	maxQueueName = 64
	maxJobName   = 128
	// maxKey is the maximum size of a unique key and a concurrency key, in bytes.
	maxKey = 128
)

// The backoff policies.
const (
	Exponential = "exponential"
	Linear      = "linear"
)

// Backoff defines the pause before the next attempt.
type Backoff struct {
	Policy      string `cbor:"1,keyasint,omitempty" json:"policy,omitempty" op:"enum=exponential|linear" doc:"exponential (default) doubles the pause with each attempt; linear adds base_seconds"`
	BaseSeconds *int   `cbor:"2,keyasint,omitempty" json:"base_seconds,omitempty" op:"min=0,max=86400" doc:"the pause after the first attempt; default 60"`
	CapSeconds  *int   `cbor:"3,keyasint,omitempty" json:"cap_seconds,omitempty" op:"min=0,max=31622400" doc:"the longest pause; default 3600"`
}

// Definition is the queue, the name and the options of a job.
type Definition struct {
	Queue             string           `cbor:"1,keyasint" json:"queue" op:"required,compared" doc:"the queue: up to 64 characters from a-z, 0-9, ., _ and -"`
	Name              string           `cbor:"2,keyasint" json:"name" op:"required,compared" doc:"the kind of work, by which workers select jobs: up to 128 characters from a-z, 0-9, ., _ and -"`
	Priority          int              `cbor:"3,keyasint,omitempty" json:"priority" op:"min=0,max=9" doc:"0 (default) to 9; within a group, higher runs first"`
	MaxAttempts       int              `cbor:"4,keyasint,omitempty" json:"max_attempts,omitempty" op:"min=1,max=100" doc:"the number of attempts after which the job is dead; default 5"`
	Backoff           Backoff          `cbor:"5,keyasint,omitempty" json:"backoff,omitzero" doc:"the pause after a failed attempt"`
	VisibilitySeconds int              `cbor:"6,keyasint,omitempty" json:"visibility_seconds,omitempty" op:"min=1,max=43200" doc:"how long a lease lasts unless it is extended; default 60"`
	TimeoutSeconds    int              `cbor:"7,keyasint,omitempty" json:"timeout_seconds,omitempty" op:"min=1,max=604800" doc:"the longest run of one attempt, which then fails with the code timeout; default 86400"`
	UniqueKey         string           `cbor:"8,keyasint,omitempty" json:"unique_key,omitempty" op:"compared" doc:"up to 128 bytes; no job is created while one with the same key, owner, scope and queue is queued or running"`
	ConcurrencyKey    string           `cbor:"9,keyasint,omitempty" json:"concurrency_key,omitempty" op:"compared" doc:"up to 128 bytes; concurrency_per_key of the queue limits the running jobs of a group that have the same key"`
	Grant             []keyscope.Scope `cbor:"10,keyasint,omitempty" json:"grant,omitempty" op:"max=32" doc:"permission scopes, such as object.read; each worker of the job receives an API key of the owner with these scopes, valid during its lease"`
}

// WithDefaults returns the definition with the default of each absent option.
func (d Definition) WithDefaults() Definition {
	d.MaxAttempts, d.VisibilitySeconds, d.TimeoutSeconds = cmp.Or(d.MaxAttempts, 5), cmp.Or(d.VisibilitySeconds, 60), cmp.Or(d.TimeoutSeconds, 86400)
	d.Backoff = Backoff{cmp.Or(d.Backoff.Policy, Exponential), cmp.Or(d.Backoff.BaseSeconds, new(60)), cmp.Or(d.Backoff.CapSeconds, new(3600))}
	d.Grant = slices.Compact(slices.Sorted(slices.Values(d.Grant)))
	return d
}

// Template describes jobs in inputs and rows. Outputs use Shown.
type Template struct {
	Definition `cbor:"1,keyasint"`
	Payload    op.Value  `cbor:"-" json:"payload,omitempty" op:"max=256KiB" doc:"the input of the job: any JSON value of up to 256 KiB, default {}; it is stored encrypted"`
	Sealed     op.Sealed `cbor:"2,keyasint,omitempty" json:"sealed,omitempty" op:"prepared" doc:"the payload, encrypted"`
}

// ShownTemplate is a template in outputs.
type ShownTemplate struct {
	Definition
	Payload op.SealedValue `json:"payload,omitempty" doc:"the input of the job; only its owner and the holder of its lease see it"`
}

// Shown returns the template with its defaults, and with its payload if the caller may see that.
func (t *Template) Shown(withPayload bool) ShownTemplate {
	shown := ShownTemplate{Definition: t.WithDefaults()}
	if withPayload {
		shown.Payload = showPayload(t.Sealed)
	}
	return shown
}

func showPayload(s op.Sealed) op.SealedValue {
	if s == "" || s[0] == '{' { // the payloads of BuiltIn.Enqueue are not encrypted
		return op.SealedValue(cmp.Or(s, "{}"))
	}
	return op.ShowSealed(s)
}

// Validate checks the template of a caller. at is its JSON Pointer in the input.
func (t *Template) Validate(at string) *fault.Fault {
	if f := cmp.Or(CheckQueue(at+"/queue", t.Queue), checkName(at+"/name", t.Name, maxJobName)); f != nil {
		return f
	}
	if strings.HasPrefix(t.Name, reservedPrefix) {
		return invalid(at+"/name", "must not begin with "+reservedPrefix+", which is reserved")
	}
	return cmp.Or(checkKey(at+"/unique_key", t.UniqueKey), checkKey(at+"/concurrency_key", t.ConcurrencyKey))
}

// Seal encrypts the payload. The Prepare function of a command must call it.
func (t *Template) Seal(s op.Sealer) (err error) {
	if len(t.Payload) > 0 {
		t.Sealed, err = s.SealShown(string(t.Payload))
	}
	t.Payload = nil
	return err
}

// CheckQueue checks the name of a queue. at is its JSON Pointer in the input.
func CheckQueue(at, name string) *fault.Fault {
	if name == "." || name == ".." {
		return invalid(at, "must not be . or .., which cannot be part of a URL path")
	}
	return checkName(at, name, maxQueueName)
}

func checkName(at, name string, longest int) *fault.Fault {
	if name == "" || len(name) > longest || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789._-") != "" {
		return invalid(at, "must have 1 to %d characters from a-z, 0-9, ., _ and -", longest)
	}
	return checkNoToken(at, []byte(name))
}

func checkKey(at, k string) *fault.Fault {
	if len(k) > maxKey {
		return invalid(at, "must have at most %d bytes", maxKey)
	}
	return checkNoToken(at, []byte(k))
}

func checkNoToken(at string, text []byte) *fault.Fault {
	if urn.ContainsToken(text) {
		return invalid(at, "must not contain bearer tokens or API keys")
	}
	return nil
}

// invalid returns the fault for the member at a JSON Pointer.
func invalid(at, format string, args ...any) *fault.Fault {
	return fault.InvalidField(at, string(fault.ValidationFailed), fmt.Sprintf(format, args...))
}

// pause returns the pause after a failed attempt; the first attempt is 1. It varies by up to 10 % in both directions, so
// that jobs that failed together are not retried together.
func (b Backoff) pause(id urn.ID, attempt int) state.Time {
	factor := state.Time(attempt)
	if b.Policy == Exponential {
		factor = 1 << min(attempt-1, 25) // 2^25 s exceeds every cap
	}
	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(id), uint64(attempt)))
	permille := 900 + state.Time(binary.BigEndian.Uint32(sum[:])%201)
	return min(seconds(*b.BaseSeconds)*factor, seconds(*b.CapSeconds)) / 1000 * permille
}

func seconds(n int) state.Time { return state.Time(n) * state.Second }
