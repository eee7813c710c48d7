package openapi

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

func bytesSchema() object { return object{"type": "string", "contentMediaType": op.BytesType} }

// transferParameters returns the parameters of uploads and downloads: the members in headers, and the token of a link.
func (b *builder) transferParameters(route *wire.Route) (list []object) {
	o := route.Operation
	var pairs []string
	for _, f := range route.Header {
		schema := object{"type": "string"}
		if f.Form == op.FormInteger {
			schema = b.schema(f.Shape, f, o.Noun, true)
		}
		if f.Form == op.FormJSON {
			schema["contentMediaType"] = wire.JSONType
		}
		p := header(f.Header, f.Doc, schema)
		switch f.Header {
		case "Content-Type": // OpenAPI describes it with the body
		case wire.HeaderUploadMetadata:
			pairs = append(pairs, f.Name+" ("+f.Doc+")")
		default:
			p["required"], p["x-member"] = f.Required, f.Name
			list = append(list, p)
		}
	}
	if pairs != nil {
		list = append(list, required(header(wire.HeaderUploadMetadata, "pairs of a name and a value in base64, separated by commas: "+strings.Join(pairs, ", "), object{"type": "string"})))
	}
	if o.Tus {
		list = append(list, header(wire.HeaderTus, "the version of the protocol", object{"type": "string", "enum": []string{wire.TusVersion}}))
	} else if (o.Download || o.Intake != nil) && !wire.HasPackage(o) && !o.Composite {
		list = append(list, query(wire.ParamLink, "the token from file.link, which replaces all credentials", object{"type": "string"}))
	}
	return list
}

// describeDownload sets the responses with the bytes of a file.
func describeDownload(all object, o *op.Operation) {
	for status, doc := range map[string]string{"200": o.Summary, "206": "The bytes that Range asks for."} {
		headers := answerHeaders(o, false)
		headers[wire.HeaderReprDigest] = object{"description": "the SHA-256 of the whole file, as in RFC 9530", "schema": object{"type": "string"}}
		headers[wire.HeaderOutdated] = object{
			"description": "true for a copy of which the partner has a newer version", "schema": object{"type": "string"},
		}

		headers["Content-Disposition"] = object{"description": "attachment or inline, with the name of the file", "schema": object{"type": "string"}}
		all[status] = object{"description": doc, "headers": headers, "content": object{"*/*": object{"schema": bytesSchema()}}}
	}
}

// describeTus adds the headers of an upload to the successful response. An intake responds with nothing else.
func (b *builder) describeTus(all object, o *op.Operation) {
	if o.Status == http.StatusNoContent {
		delete(all, "200")
	}
	headers := all[strconv.Itoa(max(o.Status, http.StatusOK))].(object)["headers"].(object)
	for _, f := range o.Output.Fields {
		schema := object{"type": "string"}
		if f.Form == op.FormInteger {
			schema = b.schema(f.Shape, f, o.Noun, false)
		}
		if f.Header != "" {
			headers[f.Header] = object{"description": f.Doc, "schema": schema}
		}
	}
}
