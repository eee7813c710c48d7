package files

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"testing/iotest"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/transport/wire"
)

const key = "file"

func (f *file) path() string { return "/v1/objects/" + string(f.parent) + wire.FilesSegment + key }

// digestOf returns the value of Repr-Digest for a file.
func digestOf(content []byte) string {
	sum := sha256.Sum256(content)
	return "sha-256=:" + base64.StdEncoding.EncodeToString(sum[:]) + ":"
}

// request is one HTTP request. command is the name of its operation, unless that is a query.
type request struct {
	command, method, path string
	body                  io.Reader
	header                map[string]string
}

// send makes one attempt. If the body of the response breaks off, it returns the bytes so far with the error.
func (f *file) send(ctx context.Context, node int, r request) (header http.Header, body []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, r.method, f.Cluster.Nodes[node]+r.path, r.body)
	if err != nil {
		return nil, nil, err
	}
	req.Header.Set("Authorization", "Bearer "+f.token)
	for name, value := range r.header {
		req.Header.Set(name, value)
	}
	if r.command != "" {
		req.Header.Set(wire.HeaderRequestID, history.Command(ctx, r.command))
	}
	defer func() {
		revision, _ := strconv.ParseUint(header.Get(wire.HeaderRevision), 10, 64) // 0 if absent
		history.Answered(ctx, r.command != "", revision, err)
	}()
	resp, err := (&http.Client{Transport: f.Cluster.Means.Transport}).Do(req)
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
		return nil, nil, fault.New(fault.DependencyUnavailable, "%v", err)
	} else if err != nil {
		return nil, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err = io.ReadAll(resp.Body)
	if resp.StatusCode < http.StatusMultipleChoices {
		return resp.Header, body, err
	} else if err != nil {
		return nil, nil, err
	}
	return nil, nil, wire.ReadProblem(resp.StatusCode, resp.Header, body)
}

func (f *file) put(ctx context.Context, node int, content []byte) error {
	_, _, err := f.send(ctx, node, request{"file.put", http.MethodPut, f.path(), bytes.NewReader(content), nil})
	return err
}

// abort sends bytes, and closes the connection before the end of the body.
func (f *file) abort(ctx context.Context, node int, content []byte) {
	body := io.MultiReader(bytes.NewReader(content), iotest.ErrReader(io.ErrUnexpectedEOF))
	_, _, _ = f.send(ctx, node, request{"file.put", http.MethodPut, f.path(), body, nil}) // always fails
}

func (f *file) delete(ctx context.Context, node int) error {
	_, _, err := f.send(ctx, node, request{"file.delete", http.MethodDelete, f.path(), nil, nil})
	return err
}

// beginUpload creates a resumable upload, sends its bytes up to an offset, and returns its path.
func (f *file) beginUpload(ctx context.Context, node int, content []byte, offset int) (string, error) {
	encode := base64.StdEncoding.EncodeToString
	header, _, err := f.send(ctx, node, request{"upload.create", http.MethodPost, "/v1/uploads", nil, map[string]string{
		wire.HeaderTus: wire.TusVersion, "Upload-Length": strconv.Itoa(len(content)),
		wire.HeaderUploadMetadata: fmt.Sprintf("object_id %s,key %s", encode([]byte(f.parent)), encode([]byte(key))),
	}})
	if err != nil {
		return "", err
	}
	upload := header.Get("Location")
	return upload, f.append(ctx, node, upload, content[:offset], 0)
}

func (f *file) append(ctx context.Context, node int, upload string, content []byte, offset int) error {
	_, _, err := f.send(ctx, node, request{"upload.append", http.MethodPatch, upload, bytes.NewReader(content), map[string]string{
		wire.HeaderTus: wire.TusVersion, "Content-Type": wire.TusType, "Upload-Offset": strconv.Itoa(offset),
	}})
	return err
}

// get downloads the last bytes of the file, or all if last is 0. It compares them with the upload that has the digest of the
// response, also if they break off.
func (f *file) get(ctx context.Context, node, last int) (digest string, err error) {
	r := request{method: http.MethodGet, path: f.path()}
	if last > 0 {
		r.header = map[string]string{"Range": fmt.Sprintf("bytes=-%d", last)}
	}
	header, body, err := f.send(ctx, node, r)
	if header == nil {
		return "", err
	}
	digest = header.Get(wire.HeaderReprDigest)
	content, known := f.contents.Load(digest)
	want, _ := content.([]byte)
	if last > 0 {
		want = want[max(len(want)-last, 0):]
	}
	if !known || !bytes.HasPrefix(want, body) || err == nil && len(body) < len(want) {
		return model.WrongBytes, nil
	}
	return digest, err
}
