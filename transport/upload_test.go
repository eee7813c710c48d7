package transport_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

func TestConditionsOfUploads(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		file := s.files + "a"
		s.do(s.alice, "PUT", file, "one", "If-Match", "*").fails(412, fault.VersionConflict)
		first := s.do(s.alice, "PUT", file, "one", "If-None-Match", "*").want(201).Header.Get("ETag")
		s.do(s.alice, "PUT", file, "two", "If-None-Match", "*").want(412)
		slow := s.begin(s.alice, "PUT", file, "If-Match", first, "Content-Length", "4")
		s.do(s.bob, "PUT", file, "two", "If-Match", `"v9", `+first).want(200)
		slow.send("late")
		slow.answer().fails(412, fault.VersionConflict)
		s.wantChunks(2)
		s.do(s.alice, "DELETE", file, "").want(204)
		s.do(s.alice, "PUT", file, "new").want(201)
		s.do(s.alice, "PUT", file, "lost", "If-Match", first).fails(412, fault.VersionConflict)
		s.do(s.alice, "GET", file, "", "If-None-Match", first).want(200).has("new")
	})
}

func TestRepeatedUploads(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		once := []string{"Idempotency-Key", "one-call-and-no-more", "If-None-Match", "*"}
		first := s.do(s.alice, "PUT", s.files+"a", "one", once...).want(201)
		s.do(s.alice, "PUT", s.files+"a", "one", once...).want(201, wire.HeaderReplayed, "true", "ETag", first.Header.Get("ETag")).has(first.body)
		s.do(s.alice, "PUT", s.files+"a", "two", once...).fails(409, fault.IdempotencyKeyReused)
		s.wantChunks(1)
	})
}

func TestRefusedUploadsLeaveNoChunk(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		s.json(s.Root, "PATCH", "/v1/cluster/limits", `{"max_file_bytes":3145728}`)
		file, body, began := s.files+"a", noise(2*mib), time.Now()
		s.begin(s.alice, "PUT", file, "Content-Length", "3145729").answer().fails(413, fault.PayloadTooLarge)
		s.begin(s.Token("eve"), "PUT", file, "Content-Length", "3145729").answer().fails(404, fault.NotFound)
		for _, key := range []string{"../x", "a//b", "a%0Ab", "a/", "a%5Cb", strings.Repeat("x", 901)} {
			s.begin(s.alice, "PUT", s.files+key, "Content-Length", "1").answer().fails(422, fault.ValidationFailed)
		}
		endless := s.begin(s.alice, "PUT", file, "Transfer-Encoding", "chunked")
		endless.send("400000\r\n" + body + body)
		endless.answer().fails(413, fault.PayloadTooLarge)
		s.do(s.alice, "PUT", file, body, "Content-Digest", digestOf("other")).fails(422, fault.DigestMismatch)
		s.do(s.alice, "PUT", file, body, "Content-Digest", "md5=:AAAA:").fails(422, fault.ValidationFailed)
		s.do(s.alice, "PUT", file, body, "Content-Encoding", "gzip").fails(415, fault.UnsupportedMediaType)
		if took := time.Since(began); took > 0 {
			t.Errorf("the refusals took %v of virtual time", took)
		}
		broken := s.begin(s.alice, "PUT", file, "Content-Length", "3000000")
		broken.send(body)
		_ = broken.Close()
		s.wantChunks(0)
		s.do(s.alice, "GET", file, "").fails(404, fault.NotFound)
		s.do(s.alice, "PUT", file, body, "Content-Digest", "md5=:AAAA:, "+digestOf(body)).want(201)
	})
}

func TestPaceOfUploads(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		piece := noise(5 << 10)
		slow := s.begin(s.alice, "PUT", s.files+"slow", "Content-Length", fmt.Sprint(100*len(piece)))
		for range 100 {
			s.wait(time.Second)
			slow.send(piece)
		}
		slow.answer().want(201)
		if got, err := middleware.Count(s.metrics); err != nil || got[middleware.ClassPublic].InTime != got[middleware.ClassPublic].Requests {
			t.Errorf("a slow client counts as a slow response: %v, %v", got, err)
		}
		stalled := s.begin(s.alice, "PUT", s.files+"stalled", "Content-Length", "3000000")
		stalled.send(noise(2 * mib))
		for range 11 {
			stalled.send(piece[:3<<10])
			s.wait(time.Second)
		}
		if len(stalled.response) == 0 {
			t.Fatal("a stalled upload goes on")
		}
		stalled.answer().fails(408, fault.RequestTimeout)
		s.wantChunks(1)
	})
}

func TestRunningUploadsAreLimited(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		var last *exchange
		for i := range 32 {
			last = s.begin(s.alice, "PUT", fmt.Sprint(s.files, i), "Content-Length", "1")
		}
		s.do(s.alice, "PUT", s.files+"a", "x").fails(429, fault.RateLimited)
		s.do(s.bob, "PUT", s.files+"b", "x").want(201)
		last.send("x")
		last.answer().want(201)
		s.do(s.alice, "PUT", s.files+"a", "x").want(201)
	})
}

// createUpload sends the request of tus that begins an upload.
func (s *fileStore) createUpload(token, key string, length int) fileAnswer {
	s.t.Helper()
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	return s.do(token, "POST", "/v1/uploads", "", wire.HeaderTus, wire.TusVersion, "Upload-Length", fmt.Sprint(length),
		wire.HeaderUploadMetadata, "is_final,object_id "+encode(s.id)+", key "+encode(key))
}

func appendAt(offset int, more ...string) []string {
	return append(more, wire.HeaderTus, wire.TusVersion, "Content-Type", wire.TusType, "Upload-Offset", fmt.Sprint(offset))
}

func TestResumableUploads(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		body := "%PDF-" + noise(3*mib)
		s.do("", "OPTIONS", "/v1/uploads", "").want(204, "Tus-Extension", "creation,expiration,termination")
		upload := s.createUpload(s.bob, "größe.pdf", len(body)).want(201, wire.HeaderTus, wire.TusVersion).Header.Get("Location")
		s.do(s.bob, "PATCH", upload, body[:1000], appendAt(0)...).want(204, "Upload-Offset", "1000")
		s.do(s.bob, "PATCH", upload, body[:1000], appendAt(0)...).fails(409, fault.OffsetMismatch)
		s.do(s.bob, "PATCH", upload, "x", "Upload-Offset", "1000").fails(415, fault.UnsupportedMediaType)
		s.do(s.bob, "PATCH", upload, "x", appendAt(1000, "Content-Digest", digestOf("y"))...).fails(422, fault.DigestMismatch)
		s.do(s.bob, "PATCH", upload, body, appendAt(1000)...).fails(413, fault.PayloadTooLarge)
		s.do(s.bob, "HEAD", upload, "", wire.HeaderTus, "0.2.2").want(412, "Tus-Version", wire.TusVersion)
		s.do(s.alice, "HEAD", upload, "").want(404)
		s.do(s.alice, "PATCH", upload, "x", appendAt(1000)...).fails(404, fault.NotFound)

		broken := s.begin(s.bob, "PATCH", upload, appendAt(1000, "Content-Length", fmt.Sprint(len(body)-1000))...)
		broken.send(body[1000 : 2*mib])
		_ = broken.Close()
		s.wantChunks(3)
		s.do(s.bob, "HEAD", upload, "").want(200, "Upload-Offset", fmt.Sprint(2*mib), "Upload-Length", fmt.Sprint(len(body)), "Cache-Control", "no-store")
		s.do(s.bob, "GET", s.files+"größe.pdf", "").fails(404, fault.NotFound)

		loser := s.begin(s.bob, "PATCH", upload, appendAt(2*mib, "Content-Length", "1")...)
		s.do(s.bob, "PATCH", upload, body[2*mib:], appendAt(2*mib)...).want(204)
		loser.send("x")
		loser.answer().fails(409, fault.OffsetMismatch)
		s.wantChunks(5)
		s.do(s.alice, "GET", s.files+"größe.pdf", "").want(200, wire.HeaderReprDigest, digestOf(body), "Content-Type", "application/pdf").has(body)
		s.do(s.alice, "GET", s.files+"größe.pdf", "", "Range", "bytes=990-2097160").want(206).has(body[990:2097161])
		s.createUpload(s.bob, "empty", 0).want(201)
		s.do(s.alice, "GET", s.files+"empty", "").want(200, wire.HeaderReprDigest, digestOf("")).has("")
		s.Verify()
	})
}

func TestUnfinishedUploadsAreLimited(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		var upload string
		for range 100 {
			upload = s.createUpload(s.bob, "a", 2).want(201).Header.Get("Location")
		}
		if a := s.createUpload(s.bob, "a", 2); a.member("code") != string(fault.LimitExceeded) {
			s.t.Errorf("got %s", a.body)
		}
		s.createUpload(s.alice, "a", 2).want(201)
		s.do(s.bob, "DELETE", upload, "").want(204)
		upload = s.createUpload(s.bob, "a", 2).want(201).Header.Get("Location")
		s.Clock.Advance(20*time.Hour + time.Second)
		s.do(s.bob, "PATCH", upload, "xy", appendAt(0)...).fails(404, fault.NotFound)
		s.wantChunks(0)
	})
}
