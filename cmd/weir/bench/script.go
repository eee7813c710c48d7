package bench

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/transport/wire"
)

// request is a serialized request. Each call overwrites its variable parts in place, whose length
// never changes.
type request struct {
	bytes []byte
	// id, data and key are the variable parts within bytes; nil if the request has none.
	id, data, key []byte
}

// script is the sequence of requests of one client. It is determined by the seed and the number of
// the client, except for the idempotency keys, which are unique.
type script struct {
	work    *Workload
	random  *mathrand.Rand
	objects []urn.ID
	// key is the idempotency key: the run, the client, and from serial on the number of the
	// command.
	key    []byte
	number uint64

	create, update, get, check, list request
	questions                        []request
}

// serial is the offset of the command's number in the key.
const serial = 25

func newScript(work *Workload, seed uint64, client int, objects []urn.ID) *script {
	run := make([]byte, 8)
	_, _ = rand.Read(run) // never fails
	return &script{
		work: work, objects: objects, random: mathrand.New(mathrand.NewPCG(seed, uint64(client))),
		key: fmt.Appendf(nil, "%x.%08x%012d", run, client, 0),
	}
}

// caller is the information about a server and its caller that every request contains.
type caller struct {
	server load.Server
	token  string
	actAs  urn.ID
}

// compile serializes the requests. All ids have the same length.
func (s *script) compile(c caller, size int) error {
	some := urn.ID("none")
	if len(s.objects) > 0 {
		some = s.objects[0]
	}
	data := objectData(size)
	for _, r := range []struct {
		to        *request
		operation *op.Operation
		input     any
	}{
		{&s.create, objects.Create.Operation, objects.CreateInput{Type: objectType, Data: data}},
		{&s.update, objects.Update.Operation, objects.UpdateInput{ID: some, Data: data}},
		{&s.get, objects.Get.Operation, objects.GetInput{ID: some}},
		{&s.check, access.Check.Operation, access.Question{Action: "read", ObjectID: some}},
		{&s.list, objects.List.Operation, objects.ListInput{}},
	} {
		if err := s.write(r.to, c, r.operation, r.input); err != nil {
			return err
		}
		r.to.id = part(r.to.bytes, string(some))
		r.to.data = part(r.to.bytes, placeholderText(size))
		r.to.key = part(r.to.bytes, string(s.key))
	}
	if s.work.question != nil {
		s.questions = make([]request, questions)
	}
	for i := range s.questions {
		if err := s.write(&s.questions[i], c, objects.List.Operation, s.work.question(s.random)); err != nil {
			return err
		}
	}
	return nil
}

func (s *script) write(to *request, c caller, o *op.Operation, input any) error {
	raw, err := op.Marshal(input)
	if err != nil {
		return err
	}
	route := wire.Routes(o)[0]
	target, body, f := route.Encode(raw)
	if f != nil {
		return f
	}
	fields := []load.Field{{Name: "Authorization", Value: "Bearer " + c.token}}
	if c.actAs != "" {
		fields = append(fields, load.Field{Name: wire.HeaderActAs, Value: string(c.actAs)})
	}
	if o.Kind == op.KindCommand {
		fields = append(fields, load.Field{Name: wire.HeaderIdempotencyKey, Value: wire.QuoteKey(string(s.key))})
	}
	if len(body) > 0 {
		fields = append(fields, load.Field{Name: "Content-Type", Value: wire.JSONType})
	}
	to.bytes = c.server.Request(route.Method, target, fields, body)
	return nil
}

// part returns the first occurrence of a text as a slice of in; nil if there is none.
func part(in []byte, text string) []byte {
	at := bytes.LastIndex(in, []byte(text))
	if at < 0 || text == "" {
		return nil
	}
	return in[at : at+len(text)]
}

// dataOverhead is the size of data without its text.
const dataOverhead = len(`{"text":""}`)

// placeholderText is a placeholder for the text of data.
func placeholderText(size int) string {
	return string(bytes.Repeat([]byte{'~'}, max(size-dataOverhead, 0)))
}

// objectData returns data whose canonical form has the given size.
func objectData(size int) op.JSON { return op.JSON(`{"text":"` + placeholderText(size) + `"}`) }

// next returns the next request, which is valid until the following call.
func (s *script) next() []byte {
	r := s.work.pick(s)
	if r.id != nil && len(s.objects) > 0 {
		copy(r.id, s.objects[s.random.IntN(len(s.objects))])
	}
	if r.data != nil {
		Fill(r.data, s.random)
	}
	if r.key != nil {
		s.number++
		for n, at := s.number, len(s.key)-1; at >= serial; n, at = n/10, at-1 {
			s.key[at] = byte('0' + n%10)
		}
		copy(r.key, s.key)
	}
	return r.bytes
}

const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

// Fill writes random letters, ten for each random number.
func Fill(text []byte, random *mathrand.Rand) {
	for at := 0; at < len(text); {
		bits := random.Uint64()
		for end := min(at+10, len(text)); at < end; at++ {
			text[at] = letters[bits%uint64(len(letters))]
			bits /= uint64(len(letters))
		}
	}
}

// client sends the requests of a script.
type client struct {
	*script
	*load.Conn
}

// Call implements load.Caller.
func (c *client) Call(ctx context.Context) error {
	answer, err := c.Do(ctx, c.next())
	if err != nil {
		return err
	}
	if answer.Status >= 300 && answer.Status < 400 {
		return &load.Error{Code: "redirected", Detail: "the server redirects; name the server that it redirects to"}
	}
	if answer.Status < 200 || answer.Status > 299 {
		f := wire.ReadProblem(answer.Status, nil, answer.Body)
		return &load.Error{Code: string(f.Code), Detail: f.Detail}
	}
	if c.work.must != "" && !bytes.Contains(answer.Body, []byte(c.work.must)) {
		return &load.Error{Code: string(fault.PermissionDenied), Detail: "the response does not contain " + c.work.must}
	}
	return nil
}
