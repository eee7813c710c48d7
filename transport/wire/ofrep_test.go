package wire_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/wire"
)

func FuzzOFREP(f *testing.F) {
	for _, seed := range []string{``, `{`, `[]`, `{"context":null}`, `{"context":1}`, `{"context":{"targetingKey":1}}`, `{"context":{"targetingKey":"b\u00f6b","plan":[1.5]}}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		key, bad := wire.DecodeOFREP(body)
		if bad != nil {
			if !slices.ContainsFunc(bad.Members, func(m fault.Member) bool { return m.Name == wire.OFREPCode }) {
				t.Errorf("%q: %v has no error code", body, bad)
			}
			return
		}
		var request, context map[string]json.RawMessage
		var want string
		for _, step := range []func() ([]byte, any){
			func() ([]byte, any) { return body, &request },
			func() ([]byte, any) { return request["context"], &context },
			func() ([]byte, any) { return context["targetingKey"], &want },
		} {
			if raw, into := step(); len(raw) > 0 && json.Unmarshal(raw, into) != nil {
				t.Fatalf("%q was accepted", body)
			}
		}
		if key != want {
			t.Errorf("%q has the key %q, want %q", body, key, want)
		}
	})
}
