package catalog_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// The release 8e3c1824 recorded the log at feature level 10; each line is an entry and the beginning of the digest of the state after it.
// Alice shares a card with a scope that Bob administers. Root binds the rules "valid" and "invalid" of the type redaction, and "flag" of
// the type feature_flag, to the scope, Bob, the type and the card. It updates, archives and unbinds them, and rolls that back. In between,
// Bob patches, replaces and rolls back the fields that they name.
func TestRecordedRedactionRules(t *testing.T) {
	t.Parallel()
	packed, err := os.ReadFile("testdata/inert-rules-8e3c1824.log.gz")
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	log, err := io.ReadAll(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	s := testkit.Unfounded(t)
	for i, line := range strings.Split(strings.TrimSpace(string(log)), "\n") {
		text, digest, _ := strings.Cut(line, " ")
		data, err := base64.StdEncoding.DecodeString(text)
		s.Append(data)
		if err != nil || fmt.Sprintf("%.4x", s.Replica.Position().Digest) != digest {
			t.Fatalf("the state after entry %d differs from the recorded one (%v)", i+1, err)
		}
	}
	s.Root = testkit.At(t, 10).Root
	s.Clock.Advance(time.Hour)
	s.Configure(func(c *gateway.Config) { c.Random = testkit.NewRandom(3) }) // or new keys would repeat recorded ones
	p := play(t, s, nil, scenario{})
	expect := func(lines string) {
		for line := range strings.Lines(lines) {
			p.expect(strings.TrimSpace(line))
		}
	}
	const inert = `bob object.list {} card=items.0.id -> items.0.data.cvv=456 items.0.redacted=
		bob object.patch {"id":"$card","patch":{"cvv":"456"}}
		root compliance.run {"checks":"rule_words"} -> items.0.warnings=3`
	expect(inert)
	expect(`root cluster.raise_level {"level":11}`)
	expect(inert + `
		root rule.list {"rule_type":"redaction"} valid=items.0.id -> items=2 items.0.name=valid
		root rule.bind {"id":"$valid","target_type":"object","target_id":"$card"}
		root rule.list {"rule_type":"redaction","limit":1} more=next_cursor
		root rule.list {"rule_type":"redaction","cursor":"$more"} invalid=items.0.id
		root rule.update {"id":"$invalid"} -> validation-failed
		bob object.get {"id":"$card"} old=@ -> data.cvv=456
		root rule.update {"id":"$valid"}
		bob object.get {"id":"$card"} -> data.cvv=[REDACTED] redacted.0=cvv
		bob object.patch {"id":"$card","patch":{"cvv":"456"}} -> permission-denied
		root compliance.run {"checks":"rule_words"} -> items.0.warnings=2
		root rule.unbind {"id":"$valid","target_type":"object","target_id":"$card"}
		root rule.unbind {"id":"$valid","target_type":"principal","target_id":"bob"}
		bob object.get {"id":"$card"} -> data.cvv=[REDACTED]
		root rollback.create {"target":"$valid","at":"$old"}
		` + inert)
	p.comply()
	p.Verify()
}
