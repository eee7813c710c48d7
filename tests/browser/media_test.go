//go:build e2e

package browser_test

import (
	"encoding/base64"
	byteorder "encoding/binary"
	"strings"
	"testing"
)

// silence returns a WAV file with a second of 8-bit samples at 8 kHz.
func silence() string {
	const samples = 8000
	b := byteorder.LittleEndian.AppendUint32([]byte("RIFF"), 36+samples)
	b = append(b, "WAVEfmt "...)
	// The size of the format; PCM and one channel; samples and bytes in a second; one byte and 8 bits in a sample.
	for _, word := range []uint32{16, 1 | 1<<16, samples, samples, 1 | 8<<16} {
		b = byteorder.LittleEndian.AppendUint32(b, word)
	}
	b = byteorder.LittleEndian.AppendUint32(append(b, "data"...), samples)
	return string(b) + strings.Repeat("\x80", samples)
}

// recordVideo yields a short WebM video in base64.
const recordVideo = `new Promise((resolve) => {
	const canvas = document.createElement("canvas"), pen = canvas.getContext("2d"), chunks = [];
	const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: "video/webm;codecs=vp8" });
	const drawing = setInterval(() => {
		pen.fillStyle = pen.fillStyle === "#ff0000" ? "#0000ff" : "#ff0000";
		pen.fillRect(0, 0, canvas.width, canvas.height);
	}, 20);
	recorder.ondataavailable = (event) => {
		if (event.data.size > 0 && chunks.push(event.data) === 4) recorder.stop();
	};
	recorder.onstop = async () => {
		clearInterval(drawing);
		resolve(btoa(String.fromCharCode(...new Uint8Array(await new Blob(chunks).arrayBuffer()))));
	};
	recorder.start(100);
})`

func TestInlineMediaPlay(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Melody Reed")
	parent := u.create(t, "/v1/objects", object{"type": "note", "data": object{}})
	anonymous, signedIn := newPage(t, w.store), newPage(t, w.store)
	signedIn.signIn(u, "/")
	video, err := base64.StdEncoding.DecodeString(eval[string](anonymous, recordVideo))
	if err != nil {
		t.Fatal(err)
	}
	u.put(t, parent, "audio", "", silence())
	u.put(t, parent, "video", "video/webm;codecs=vp8,opus", string(video))
	u.put(t, parent, "page", "video/webm", "<!DOCTYPE html><script>window.ran = true</script>")

	for _, key := range []string{"audio", "video", "page"} {
		link := u.must(t, "POST", "/v1/objects/"+parent+"/file-links", object{"key": key})["url"].(string)
		paths := map[*page]string{signedIn: filePath(parent, key) + "?inline=true", anonymous: strings.TrimPrefix(link, u.node) + "&inline=true"}
		for p, path := range paths {
			if shown, ran := p.openFile(path); !shown || ran {
				t.Fatalf("%s: shown: %t, its script ran: %t", key, shown, ran)
			}
			if key != "page" {
				p.wait(`document.querySelector("video").readyState >= HTMLMediaElement.HAVE_CURRENT_DATA`)
				p.wait(`((v) => { v.muted = true; v.play(); return v.played.length > 0 && v.played.end(0) > 0; })(document.querySelector("video"))`)
			}
		}
	}
}
