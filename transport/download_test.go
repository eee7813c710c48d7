package transport_test

import (
	"fmt"
	"io"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport/wire"
)

func TestFilesComeBack(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		file, sizes := s.files+"docs/a.bin", []int{0, 1, mib, 5*mib + 1}
		for _, size := range sizes {
			body := noise(size)
			etag := s.do(s.alice, "PUT", file, body, "Content-Type", "a/b").Header.Get("ETag")
			headers := []string{
				"ETag", etag, wire.HeaderReprDigest, digestOf(body), "Content-Length", fmt.Sprint(size), "Content-Type", "a/b",
				"Content-Disposition", "attachment; filename=a.bin", "X-Content-Type-Options", "nosniff", "Content-Security-Policy", "sandbox; default-src 'none'",
			}
			s.do(s.bob, "GET", file, "").want(200, headers...).has(body)
			s.do(s.bob, "HEAD", file, "").want(200, headers...).has("")
			s.do(s.bob, "GET", file, "", "If-None-Match", etag).want(304)
		}
		for i, size := range sizes {
			s.do(s.bob, "GET", fmt.Sprint(file, "?version=", i+1), "").has(noise(size))
		}
		body := noise(5*mib + 1)
		s.do(s.bob, "GET", file, "", "Range", "bytes=1048570-3145730").want(206, "Content-Range", "bytes 1048570-3145730/5242881").has(body[1048570:3145731])
		s.do(s.bob, "GET", file, "", "Range", "bytes=-2").want(206).has(body[5*mib-1:])
		s.do(s.bob, "GET", file, "", "Range", "bytes=0-0", "If-Range", `"v1"`).want(200).has(body)
		s.do(s.bob, "GET", file, "", "Range", "bytes=9999999-").fails(416, fault.RangeNotSatisfiable)
		s.do(s.bob, "GET", file, "", "If-Match", `"v1"`).fails(412, fault.VersionConflict)
		s.do(s.bob, "GET", file+"?version=5", "").fails(404, fault.NotFound)
		s.do(s.Token("eve"), "GET", file, "", "Range", "bytes=9999999-").fails(404, fault.NotFound)
	})
}

func TestOnlyPassiveTypesAreInline(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		for contentType, disposition := range map[string]string{
			"image/png": "inline", "Text/Plain; charset=utf-8": "inline", "video/mp4": "inline", "application/pdf": "inline",
			"": "attachment", "text/html": "attachment", "image/svg+xml": "attachment", "audio/x+xml": "attachment", "image/png;a=b,text/html": "attachment",
		} {
			s.do(s.alice, "PUT", s.files+"a", "<html><script>", "Content-Type", contentType)
			s.do(s.alice, "GET", s.files+"a?inline=true", "").want(200, "Content-Disposition", disposition+"; filename=a")
		}
	})
}

func TestDamagedChunksGiveNoWrongBytes(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		body := noise(7 * mib)
		s.do(s.alice, "PUT", s.files+"a", body).want(201)
		damage := func(number int) {
			for id, chunk := range s.chunks.All() {
				if id.Number == number {
					chunk[9] ^= 1
				}
			}
		}
		damage(6)
		got, err := io.ReadAll((<-s.begin(s.alice, "GET", s.files+"a").response).Body)
		if err == nil || !strings.HasPrefix(body, string(got)) {
			t.Errorf("got %d bytes: %v", len(got), err)
		}
		damage(2)
		s.do(s.alice, "GET", s.files+"a", "").fails(503, fault.DataDamaged)
		s.do(s.alice, "GET", s.files+"a", "", "Range", "bytes=0-9").want(206).has(body[:10])
		s.do(s.alice, "PUT", s.files+"a", body).want(200)
		s.do(s.alice, "GET", s.files+"a?version=1", "").has(body)
	})
}

func TestUnsharingEndsTransfersAndLinks(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		s.do(s.bob, "PUT", s.files+"a", noise(8*mib)).want(201)
		get, put := s.link(s.bob, `{"key":"a"}`), s.link(s.bob, `{"key":"b","method":"PUT","max_bytes":9}`)
		direct, linked, other := <-s.begin(s.bob, "GET", s.files+"a").response, <-s.begin("", "GET", get).response, <-s.begin(s.alice, "GET", s.files+"a").response
		upload := s.begin(s.bob, "PUT", s.files+"c", "Content-Length", "3000000")
		upload.send(noise(2 * mib))

		s.json(s.alice, "DELETE", s.share, "")
		s.wait(time.Second)
		for name, body := range map[string]io.Reader{"with a key": direct.Body, "with a link": linked.Body} {
			if n, err := io.Copy(io.Discard, body); err == nil || n > blobfs.ChunkSize {
				t.Errorf("the download %s gave %d more bytes: %v", name, n, err)
			}
		}
		if n, err := io.Copy(io.Discard, other.Body); err != nil || n != 8*mib {
			t.Errorf("the owner got %d bytes: %v", n, err)
		}
		if len(upload.response) == 0 {
			t.Fatal("the upload goes on")
		}
		upload.answer().fails(404, fault.NotFound)
		s.do("", "GET", get, "").fails(404, fault.NotFound)
		s.do("", "PUT", put, "x").fails(404, fault.NotFound)
		s.do(s.bob, "GET", s.files+"a", "").fails(404, fault.NotFound)
		s.wantChunks(8)
	})
}

func TestLinksCarryAnyKey(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		for _, key := range []string{"a b/c d", "100%", "%2F", "why?#", `"it's"`, "报告.txt", "a+b&c=d;"} {
			put := s.link(s.bob, fmt.Sprintf(`{"key":%q,"method":"PUT","max_bytes":99}`, key))
			if got := s.do("", "PUT", put, key).want(201); got.member("created_by") != "bob" {
				t.Errorf("got %s", got.body)
			}
			s.do("", "GET", s.link(s.alice, fmt.Sprintf(`{"key":%q}`, key)), "").want(200).has(key)
			s.do(s.alice, "GET", s.files+url.PathEscape(key), "").want(200).has(key)
		}
	})
}

// A leaked keyring must not be able to make links after a rotation.
func TestRotationEndsLinks(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		s.do(s.alice, "PUT", s.files+"a", "a").want(201)
		old := s.link(s.alice, `{"key":"a"}`)
		s.json(s.Root, "POST", "/v1/cluster/keys/rotate", `{"without_backup_keys":true}`)
		s.System(keys.Announce.Operation, keys.AnnounceInput{Epoch: testkit.EpochKey(2).Epoch, Last: 1})
		s.do("", "GET", old, "").want(200)
		s.System(keys.Activate.Operation, keys.ActivateInput{Epoch: testkit.EpochKey(2).Epoch})
		s.do("", "GET", old, "").fails(401, fault.Unauthenticated)
		s.do("", "GET", s.link(s.alice, `{"key":"a"}`), "").want(200)
	})
}

func TestLinksAllowOneThing(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		s.do(s.alice, "PUT", s.files+"a", "a").want(201)
		s.do(s.alice, "PUT", s.files+"b", "b").want(201)
		key := s.json(s.Root, "POST", "/v1/principals/bob/keys", `{"name":"second"}`)
		get, put := s.link(s.bob, `{"key":"a","expires_in":60}`), s.link(key.member("token"), `{"key":"c","method":"PUT","max_bytes":3}`)
		_, token, _ := strings.Cut(get, "?link=")
		for _, row := range [][2]string{
			{"PUT", get},
			{"GET", put},
			{"GET", s.files + "b?link=" + token},
			{"GET", get + "&version=1"},
			{"GET", get + "&at=1"},
			{"GET", get[:len(get)-4]},
			{"GET", s.files + "a?link="},
			{"DELETE", get},
			{"GET", s.object + "?link=" + token},
		} {
			s.do("", row[0], row[1], "").fails(401, fault.Unauthenticated)
		}
		s.do("", "PUT", put, "four").fails(413, fault.PayloadTooLarge)
		s.do("", "PUT", put, "one").want(201)
		s.do("", "PUT", put, "two", "If-Match", "*").want(412)
		s.do("", "GET", get+"&inline=true", "").want(200).has("a")
		s.wait(time.Minute)
		s.do("", "GET", get, "").fails(401, fault.TokenExpired)
		s.json(s.Root, "DELETE", "/v1/keys/pat_"+strings.Split(key.member("token"), "_")[1], "")
		s.do("", "PUT", put, "two").want(401)
		s.wait(time.Second)
		if log := s.log.String(); strings.Contains(log, token) || !strings.Contains(log, "/files/") {
			t.Errorf("the log has a token, or no request:\n%s", log)
		}
	})
}
