package download

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"mime"
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// The content security policies of files. Neither allows scripts, forms or requests to other origins.
const (
	strictPolicy = "sandbox; default-src 'none'"
	// mediaPolicy is for inline audio and video. A browser shows them in a page of its own, whose player requests the same URL again.
	// That request fails from the opaque origin of a plain sandbox.
	mediaPolicy = "sandbox allow-same-origin; default-src 'none'; media-src 'self'"
)

// headersOf returns the headers that describe a file, and keep browsers from running it.
func headersOf(d *op.Download, embeddable bool) http.Header {
	disposition, contentType := "attachment", d.ContentType
	if name := mediaType(d.ContentType); d.Inline && (isMedia(name) || slices.Contains(passiveTypes, name)) {
		disposition, contentType = "inline", cmp.Or(playableTypes[name], contentType)
	}
	sum, _ := hex.DecodeString(d.SHA256) // the gateway has written it
	h := policyHeaders(d, embeddable)
	h.Set("Content-Type", contentType)
	h.Set("Content-Disposition", disposition+"; "+filenameParameters(d.Name))
	h.Set(wire.HeaderReprDigest, "sha-256=:"+base64.StdEncoding.EncodeToString(sum)+":")
	if d.Outdated {
		h.Set(wire.HeaderOutdated, "true")
	}

	return h
}

// policyHeaders returns the headers that differ from the security headers of other responses. A 304 has them too, since its headers
// replace the ones that a cache has stored.
func policyHeaders(d *op.Download, embeddable bool) http.Header {
	h := http.Header{"Content-Security-Policy": {strictPolicy}}
	if d.Inline && isMedia(mediaType(d.ContentType)) {
		h.Set("Content-Security-Policy", mediaPolicy)
	}
	if embeddable { // pages of other sites embed it, and no cookie counts
		h.Set("Cross-Origin-Resource-Policy", "cross-origin")
		h.Set("Referrer-Policy", "no-referrer")
	}
	return h
}

// passiveTypes are the media types besides audio and video that browsers show without running code in them.
var passiveTypes = []string{
	"image/png", "image/apng", "image/jpeg", "image/gif", "image/webp", "image/avif", "image/bmp", "image/tiff", "image/x-icon",
	"image/vnd.microsoft.icon", "text/plain", "application/pdf",
}

// playableTypes replaces names of formats that Chromium plays only under another name. An upload without a type can get audio/wave.
var playableTypes = map[string]string{"audio/wave": "audio/wav", "audio/vnd.wave": "audio/wav", "audio/x-flac": "audio/flac"}

// isMedia reports whether the result of mediaType is audio or video.
func isMedia(name string) bool {
	return strings.HasPrefix(name, "audio/") || strings.HasPrefix(name, "video/") || name == "application/ogg"
}

// mediaType returns a content type without its parameters, or "" if a browser could take it for another one. Browsers use the last type
// of a list, and treat each type with +xml as a document. A comma without a second type is common, as in codecs=vp8,opus.
func mediaType(contentType string) string {
	name, parameters, _ := strings.Cut(contentType, ";")
	name, _, err := mime.ParseMediaType(name)
	_, afterComma, _ := strings.Cut(parameters, ",")
	if err != nil || strings.Contains(name, "+") || strings.Contains(afterComma, "/") {
		return ""
	}
	return name
}

// filenameParameters returns the parameters of Content-Disposition for the name of a file, as RFC 6266 advises in its appendix D:
// filename has only characters that all clients take literally, and filename* follows with the exact name if that has others.
func filenameParameters(name string) string {
	encoded := canon.PercentEncode(name, "")
	if encoded == name && name != "" {
		return "filename=" + name
	}
	fallback := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' || strings.ContainsRune(`"\%?`, r) { // browsers decode %41 and =?utf-8?q?a?=
			return '_'
		}
		return r
	}, name)
	if fallback == name {
		return `filename="` + name + `"`
	}
	return `filename="` + fallback + `"; filename*=UTF-8''` + encoded
}
