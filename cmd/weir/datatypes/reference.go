package datatypes

import (
	"net/url"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// resolver finds the targets of the references in a document, which can bundle several schemas with their own $id.
type resolver struct {
	// idKeyword is $id, or id in draft-04.
	idKeyword string
	// named has the schemas with an ID or an anchor.
	named      map[location]*node
	references map[*node]location
}

// location is an absolute URL, with its fragment decoded.
type location struct{ resource, fragment string }

func locationOf(u *url.URL) location {
	resource, _, _ := strings.Cut(u.String(), "#")
	return location{resource, u.Fragment}
}

// resolveReferences sets the field referenced in all schemas of a document.
func resolveReferences(root *node) {
	r := resolver{idKeyword: "$id", references: map[*node]location{}}
	if strings.Contains(root.get("$schema").text(), "draft-04") {
		r.idKeyword = "id"
	}

	base := &url.URL{Scheme: "schema", Host: "model", Path: "/"}
	r.named = map[location]*node{locationOf(base): root}
	r.collect(root, base)

	for n, to := range r.references {
		n.referenced = r.find(to)
	}
}

func (r resolver) collect(n *node, base *url.URL) {
	if id := n.get(r.idKeyword).text(); id != "" {
		if own, err := base.Parse(id); err == nil {
			r.name(locationOf(own), n)
			own.Fragment = ""
			base = own
		}
	}

	if anchor := n.get("$anchor").text(); anchor != "" {
		r.name(location{locationOf(base).resource, anchor}, n)
	}

	if n.hasAny("$ref") {
		if to, err := base.Parse(n.get("$ref").text()); err == nil {
			r.references[n] = locationOf(to)
		}
	}

	for _, child := range n.children {
		r.collect(child, base)
	}
}

func (r resolver) name(at location, n *node) {
	if r.named[at] == nil {
		r.named[at] = n
	}
}

func (r resolver) find(at location) *node {
	if !strings.HasPrefix(at.fragment, "/") {
		return r.named[at]
	}

	target := r.named[location{resource: at.resource}]
	for _, token := range strings.Split(at.fragment, "/")[1:] {
		target = target.get(canon.PointerName(token))
	}

	return target
}
