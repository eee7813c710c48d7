package transport_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/transport/wire"
)

// metadata returns Upload-Metadata with the object, and with names and values in turn.
func (s *fileStore) metadata(pairs ...string) string {
	encoded := []string{"object_id " + base64.StdEncoding.EncodeToString([]byte(s.id))}
	for i := 0; i < len(pairs); i += 2 {
		encoded = append(encoded, pairs[i]+" "+base64.StdEncoding.EncodeToString([]byte(pairs[i+1])))
	}
	return strings.Join(encoded, ",")
}

func (s *fileStore) createWith(token, metadata string, length int) fileAnswer {
	s.t.Helper()
	return s.do(token, "POST", "/v1/uploads", "", wire.HeaderTus, wire.TusVersion, "Upload-Length", fmt.Sprint(length), wire.HeaderUploadMetadata, metadata)
}

func (s *fileStore) wantParts(n int) {
	s.t.Helper()
	err := s.Look(func(v state.View) error {
		if got := len(state.Take(blob.PartsAfter(v, 0), n+1)); got != n {
			s.t.Errorf("the state keeps %d parts, want %d", got, n)
		}
		return nil
	})
	if err != nil {
		s.t.Fatal(err)
	}
}

func TestMetadataOfTusClients(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		const detected = "application/pdf"
		for _, c := range []struct {
			key, contentType string
			pairs            []string
		}{
			{"Größe 1.csv", "text/csv", []string{"relativePath", "null", "name", "Größe 1.csv", "type", "text/csv", "filetype", "text/csv", "filename", "Größe 1.csv"}},
			{"trip/day 1/renamed.pdf", detected, []string{"relativePath", "/trip/day 1/a.pdf", "filename", "renamed.pdf", "filetype", ""}},
			{"own", "a/b", []string{"filename", "other", "relativePath", "x/other", "filetype", "c/d", "key", "own", "content_type", "a/b"}},
			{"short", "text/csv", []string{"name", "short", "type", "text/csv"}},
			{"unknown", detected, []string{"filename", "unknown", "filetype", "undefined", "type", "avatar"}},
			{"lines", detected, []string{"filename", "lines", "filetype", "a/b;c=\r\nX: y"}},
		} {
			sent := s.metadata(c.pairs...) + `,flag,"odd<key>" YQ==`
			upload := s.createWith(s.bob, sent, 5).want(201).Header.Get("Location")
			s.do(s.bob, "HEAD", upload, "").want(200, wire.HeaderUploadMetadata, sent)
			s.do(s.bob, "PATCH", upload, "%PDF-", appendAt(0)...).want(204)
			s.do(s.bob, "HEAD", upload, "").want(200, wire.HeaderUploadMetadata, sent, "Upload-Offset", "5")
			s.do(s.bob, "GET", s.files+strings.ReplaceAll(c.key, " ", "%20"), "").want(200, "Content-Type", c.contentType)
		}
		s.createWith(s.bob, s.metadata(), 1).fails(422, fault.ValidationFailed)
		s.createWith(s.bob, s.metadata("filename", "a", "relativePath", "../a"), 1).fails(422, fault.ValidationFailed)
		s.createWith(s.bob, s.metadata()+",filename a.txt", 1).fails(400, fault.MalformedRequest)
		s.createWith(s.bob, s.metadata("filename", "a"), 1<<40).fails(413, fault.PayloadTooLarge)
	})
}

func TestKeyThatOnlyUploadsReadsNoOtherNames(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		narrow := s.json(s.Root, "POST", "/v1/principals/bob/keys", `{"name":"uploader","scopes":["upload.*"]}`).member("token")
		sent := s.metadata("filename", "private.txt")
		other, own := s.createWith(s.bob, sent, 1).Header.Get("Location"), s.createWith(narrow, sent, 1).Header.Get("Location")
		s.do(narrow, "HEAD", own, "").want(200, wire.HeaderUploadMetadata, sent)
		s.do(s.bob, "HEAD", own, "").want(200, wire.HeaderUploadMetadata, sent)
		s.do(narrow, "HEAD", other, "").want(200, wire.HeaderUploadMetadata, "")
		if list := s.do(narrow, "GET", "/v1/uploads", "").want(200); strings.Contains(list.body, "private") {
			t.Errorf("got %s", list.body)
		}
	})
}

func TestMethodOverride(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		const override = wire.HeaderMethodOverride
		upload := s.createUpload(s.bob, "a", 6).want(201).Header.Get("Location")
		s.do(s.bob, "POST", upload, "one", appendAt(0, override, "PATCH")...).want(204, "Upload-Offset", "3")
		s.do(s.bob, "POST", upload, "", override, "head").want(200, "Upload-Offset", "3").has("")
		s.do(s.bob, "DELETE", upload, "", override, "HEAD").want(200)
		s.do("", "POST", upload, "", override, "OPTIONS").want(204, "Tus-Version", wire.TusVersion)
		s.do(s.bob, "DELETE", upload, "", override, "planted").want(405, wire.HeaderTus, wire.TusVersion)
		s.do("", "POST", upload, "", override, "DELETE").want(401, wire.HeaderTus, wire.TusVersion)
		s.do("", "GET", upload, "", override, "DELETE", "Cookie", wire.CookieAccess+"="+s.bob, "Sec-Fetch-Site", "cross-site").fails(403, fault.CSRF)
		s.do(s.bob, "POST", upload, "", override, "DELETE").want(204)
		s.do(s.bob, "HEAD", upload, "").want(404)

		s.do(s.alice, "GET", s.object, "", override, "DELETE").want(200, wire.HeaderTus, "")
		s.do(s.alice, "POST", s.object, "", override, "DELETE").want(405)
		s.wait(time.Second)
		if log := s.log.String(); strings.Contains(strings.ToLower(log), "planted") || !strings.Contains(log, "method=PATCH route=/v1/uploads/{id} status=204") {
			t.Errorf("the log has the text of a header, or not the method that was run:\n%s", log)
		}
	})
}

func TestTermination(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		upload := s.createUpload(s.bob, "a", 9).want(201).Header.Get("Location")
		s.do(s.bob, "PATCH", upload, "one", appendAt(0)...).want(204)
		running := s.begin(s.bob, "PATCH", upload, appendAt(3, "Content-Length", "6")...)
		running.send("two")
		s.do(s.bob, "DELETE", upload, "", wire.HeaderTus, "0.2.2").want(412, "Tus-Version", wire.TusVersion)
		s.do(s.alice, "DELETE", upload, "").fails(404, fault.NotFound)
		s.wantParts(1)
		s.do(s.bob, "DELETE", upload, "", wire.HeaderTus, wire.TusVersion).want(204, wire.HeaderTus, wire.TusVersion)
		s.wait(time.Second)
		if len(running.response) == 0 {
			t.Fatal("the request for a canceled upload goes on")
		}
		running.answer().fails(404, fault.NotFound)
		s.do(s.bob, "HEAD", upload, "").want(404, "Upload-Offset", "")
		s.wantParts(0)
		s.Verify()
	})
}

func TestTerminationOfManyParts(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		upload := s.createUpload(s.bob, "a", 999).want(201).Header.Get("Location")
		for offset := range 200 {
			s.do(s.bob, "PATCH", upload, "x", appendAt(offset)...).want(204)
		}
		s.do(s.bob, "DELETE", upload, "").want(204)
		s.do(s.bob, "HEAD", upload, "").want(404)
		s.RunDeadlines("upload")
		s.wantParts(0)
		s.Verify()
	})
}

// Uppy runs 20 uploads at once by default.
func TestTwentyUploadsAtOnce(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		var running []*exchange
		for i := range 20 {
			upload := s.createWith(s.bob, s.metadata("filename", fmt.Sprint(i)), 1).want(201).Header.Get("Location")
			running = append(running, s.begin(s.bob, "PATCH", upload, appendAt(0, "Content-Length", "1")...))
		}
		for _, x := range running {
			x.send("x")
			x.answer().want(204, "Upload-Offset", "1")
		}
	})
}
