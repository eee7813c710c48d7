package archive_test

import (
	"archive/tar"
	"bytes"
	"cmp"
	"reflect"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/worker/plugin/archive"
)

var service archive.Service

// tarOf returns an archive whose members are filled with x.
func tarOf(tb testing.TB, members ...tar.Header) []byte {
	tb.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range members {
		err := w.WriteHeader(&h)
		if err == nil {
			_, err = w.Write(bytes.Repeat([]byte("x"), int(h.Size)))
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		tb.Fatal(err)
	}
	return b.Bytes()
}

// archives returns examples with the cause of their refusal; empty for none.
func archives(tb testing.TB) []struct {
	data  []byte
	cause string
} {
	tb.Helper()
	manifest, module := tar.Header{Name: "plugin.json", Size: 2}, tar.Header{Name: "plugin.wasm", Size: 600}
	valid := tarOf(tb, manifest, module)
	return []struct {
		data  []byte
		cause string
	}{
		{valid, ""},
		{tarOf(tb, tar.Header{Name: "./", Typeflag: tar.TypeDir}, tar.Header{Name: "./plugin.json", Size: integrations.MaxManifest, Format: tar.FormatPAX}), ""},
		{nil, "lacks plugin.json"},
		{tarOf(tb, manifest, tar.Header{Name: "../x"}), `"../x"`},
		{tarOf(tb, manifest, tar.Header{Name: "/plugin.wasm"}), "only plugin.json and"},
		{tarOf(tb, manifest, tar.Header{Name: "a/plugin.wasm"}), "without a folder"},
		{tarOf(tb, tar.Header{Name: "./._plugin.json"}, manifest), "COPYFILE_DISABLE"},
		{tarOf(tb, manifest, tar.Header{Name: "plugin.wasm", Typeflag: tar.TypeSymlink, Linkname: "plugin.json"}), "is a link"},
		{tarOf(tb, manifest, tar.Header{Name: "plugin.wasm", Typeflag: tar.TypeLink, Linkname: "plugin.json"}), "is a link"},
		{tarOf(tb, manifest, manifest), "twice"},
		{tarOf(tb, tar.Header{Name: "plugin.json", Size: integrations.MaxManifest + 1}), "at most 65536"},
		{valid[:1800], "ends within plugin.wasm"},
		{append(bytes.Clone(valid), 'x'), "damaged"},
		{[]byte("\x1f\x8b\x08"), "gzip"},
		{[]byte("\x00asm\x01"), "a module alone"},
	}
}

func TestUnpack(t *testing.T) {
	for i, c := range archives(t) {
		_, f := service.Unpack(c.data)
		if got := cmp.Or(f, &fault.Fault{}).Detail; (f == nil) != (c.cause == "") || !strings.Contains(got, c.cause) {
			t.Errorf("archive %d: got %q, want %q", i, got, c.cause)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	for _, c := range archives(f) {
		f.Add(c.data[:min(len(c.data), 4096)])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		files, refused := service.Unpack(data)
		if refused != nil {
			if refused.Code != fault.ValidationFailed {
				t.Fatal(refused)
			}
			return
		}
		members, _ := service.Pack(files)
		if again, refused := service.Unpack(members); refused != nil || !reflect.DeepEqual(again, files) {
			t.Fatalf("%q became %q, %v", files, again, refused)
		}
	})
}

func TestVersions(t *testing.T) {
	ascending := []string{"0.9.0", "1.0.0-beta.2", "1.0.0-beta.10", "1.0.0", "1.9.0+build", "1.10.0"}
	for i, a := range ascending {
		for j, b := range ascending {
			if !service.IsVersion(a) || service.Less(a, b) != (i < j) {
				t.Errorf("%s and %s", a, b)
			}
		}
	}
	for _, text := range []string{"", "banana", "1", "1.0", "v1.0.0", "01.0.0"} {
		if service.IsVersion(text) {
			t.Errorf("%q is accepted", text)
		}
	}
}
