package client_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
)

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func putOf(body io.Reader, size int64) *op.Call {
	return &op.Call{Op: blob.Put.Name, Operation: blob.Put.Operation, Input: op.JSON(`{"id":"obj_01890a5d0c1e7000a000000000000003","key":"k"}`), Body: body, BodySize: size}
}

func TestUploadsHaveNoDeadlineButEnd(t *testing.T) {
	slow := func(t *testing.T) io.Reader {
		text := iotest.OneByteReader(strings.NewReader("abc"))
		return readerFunc(func(p []byte) (int, error) {
			sleep.For(t.Context(), time.Hour)
			return text.Read(p)
		})
	}
	file := func(*testing.T) io.Reader { return strings.NewReader("abc") }
	awake := func(r *http.Request) (*http.Response, error) {
		if err := r.Context().Err(); err != nil {
			return nil, err
		}
		return created(r)
	}
	for name, test := range map[string]struct {
		body     func(*testing.T) io.Reader
		size     int64
		script   []step
		want     fault.Code
		attempts int
	}{
		"slow source":        {slow, 0, []step{awake}, "", 1},
		"one stalled server": {file, 3, []step{silent, created}, "", 2},
		"all have stalled":   {file, 3, []step{silent}, fault.OutcomeUnknown, 4},
		"all are full":       {file, 3, []step{problem(fault.New(fault.StorageFull, "full"))}, fault.StorageFull, 3},
		"short source":       {file, 4, []step{created}, fault.MalformedRequest, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &servers{script: test.script}
				_, err := open(t, s, three, client.Attempts(1000)).Run(t.Context(), putOf(test.body(t), test.size))
				if (err == nil) != (test.want == "") || err != nil && !fault.Is(err, test.want) || len(s.sent) != test.attempts {
					t.Errorf("%v after %d attempts", err, len(s.sent))
				}
			})
		})
	}
}

func TestUploadOfAPluginWaitsForItsCompilation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := open(t, &servers{script: []step{func(r *http.Request) (*http.Response, error) {
			if _, err := io.Copy(io.Discard, r.Body); err != nil {
				return nil, err
			}
			select {
			case <-r.Context().Done():
				t.Error("the client gave up before the node")
				return nil, r.Context().Err()
			case <-time.After(70 * time.Second):
				return &http.Response{StatusCode: http.StatusCreated, Body: io.NopCloser(strings.NewReader("{}"))}, nil
			}
		}}}, three)
		call := &op.Call{Op: integrations.Install.Name, Operation: integrations.Install.Operation, Input: op.JSON("{}"), Body: strings.NewReader("tar"), BodySize: 3}
		if _, err := c.Run(t.Context(), call); err != nil {
			t.Error(err)
		}
	})
}

func TestStalledDownloadLeavesItsServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := open(t, &servers{script: []step{func(r *http.Request) (*http.Response, error) {
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(readerFunc(func([]byte) (int, error) {
				<-r.Context().Done()
				return 0, r.Context().Err()
			}))}, nil
		}}}, three)
		if _, err := blob.Get.Call(t.Context(), c, blob.GetInput{ID: "obj_01890a5d0c1e7000a000000000000003", Key: "k"}); err == nil || c.Servers()[0] != "http://b:2" {
			t.Errorf("%v, and the next server is %s", err, c.Servers()[0])
		}
	})
}
