// Package sample generates example calls of operations for curl, Go and the command line, for
// documentation and help texts.
package sample

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// Sample is a call in one language.
type Sample struct {
	Language string `json:"lang"`
	Label    string `json:"label"`
	Source   string `json:"source"`
}

// Of returns the samples of a route. Like the command line, they take server and token from
// WEIR_SERVER and WEIR_TOKEN. It panics if the example does not match the route.
func Of(route *wire.Route) []Sample {
	o := route.Operation
	input, err := op.Marshal(o.Example)
	if err != nil {
		panic("sample: " + o.Name + ": " + err.Error())
	}
	target, body, f := route.Encode(input)
	if f != nil {
		panic("sample: " + o.Name + ": " + f.Error())
	}
	curl := []string{Curl(route.Method, target, string(body), o.Signed || o.Open && o.Kind != op.KindCommand)}
	headers, _ := route.EncodeHeaders(input) // Encode has parsed it
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		curl = append(curl, "-H", Quote(name+": "+headers.Get(name)))
	}
	switch {
	case o.Intake == nil:
	case wire.HasPackage(o):
		curl = append(curl, "--data-binary", "@check-total.tar")
	default:
		curl = append(curl, "--data-binary", "@hello.txt")
	}
	all := []Sample{{"Shell", "curl", strings.Join(curl, " ")}, {"Go", "Go", call(o, string(input))}}
	if o.Kind != op.KindStream || o.Feed != nil {
		all = append(all, Sample{"Shell", "weir", Line(o)})
	}
	return all
}

// Curl returns a request with curl; public operations need no token.
func Curl(method, target, body string, open bool) string {
	words := []string{"curl"}
	if method != "GET" {
		words = append(words, "-X", method)
	}
	words = append(words, `"$WEIR_SERVER"`+Quote(target))
	if !open {
		words = append(words, `-H "Authorization: Bearer $WEIR_TOKEN"`)
	}
	if body != "" {
		words = append(words, "-H 'Content-Type: application/json' -d", Quote(body))
	}
	return strings.Join(words, " ")
}

// call returns a Go call by operation name. Typed calls use the method Call of the operation's
// variable instead.
func call(o *op.Operation, input string) string {
	text := "`" + input + "`"
	if strings.Contains(input, "`") {
		text = strconv.Quote(input)
	}
	return "store, err := client.New([]string{os.Getenv(\"WEIR_SERVER\")}, os.Getenv(\"WEIR_TOKEN\"))\n" +
		"// ...\n" +
		"o, _ := op.NewCatalog(core.Sets()...).Lookup(" + strconv.Quote(o.Name) + ")\n" +
		"reply, err := store.Run(ctx, &op.Call{Op: o.Name, Operation: o, Input: op.JSON(" + text + ")})"
}
