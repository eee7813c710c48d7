package schema

import (
	"net/url"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// rootURI identifies a schema without $id. maxURI limits identifiers and references without their fragments.
const (
	rootURI = "weir:///schema"
	maxURI  = 2048
)

// resource is a document, or a subschema with its own $id.
type resource struct {
	uri     string
	root    *canon.Value
	dialect *dialect
	meta    bool
	anchors map[string]*node
	dynamic map[*node]*node
}

func (c *compiler) addResource(uri string, root *canon.Value, d *dialect) *resource {
	r := &resource{uri: uri, root: root, dialect: d, anchors: map[string]*node{}}
	c.resources[uri] = r
	return r
}

// loadMeta returns the resource of a meta-schema, or nil if there is none with this name.
func (c *compiler) loadMeta(name string) *resource {
	document := metaDocuments()[name]
	if document == nil {
		return nil
	}
	if n := c.nodes[document]; n != nil {
		return c.sources[n].resource
	}
	dialect := c.edition.dialects[metaName(member(document, "$schema").Text)]
	if dialect == nil {
		return nil
	}
	r := &resource{uri: "https://" + name, root: document, dialect: dialect, meta: true, anchors: map[string]*node{}}
	c.index(document, "/schema", r)
	return r
}

// identify registers the $id and the anchors of a subschema.
func (s *subschema) identify() {
	r := s.resource
	if named := s.keyword("$schema"); named != nil && s.edition.dialects[metaName(named.Text)] != r.dialect {
		refuse(s.at+"/$schema", "dialect", "must be %s, and the same in the whole schema%s", s.edition.expectedDialect, s.edition.hint)
	}
	if id := s.keyword(r.dialect.id); id != nil && !r.meta && !s.isOnlyRef() {
		uri, fragment := s.absolute(r.dialect.id, id.Text)
		if known := s.resources[uri]; known == nil {
			s.resource = s.addResource(uri, s.value, r.dialect)
		} else if known != r {
			refuse(s.at+"/"+r.dialect.id, "duplicate", "is the identifier of another subschema too")
		}
		if fragment != "" && fragment[0] != '/' {
			s.addAnchor(fragment)
		}
	}
	if name := s.keyword("$anchor"); name != nil {
		s.addAnchor(name.Text)
	}
	if name := s.keyword("$dynamicAnchor"); name != nil {
		s.addAnchor(name.Text)
		if s.resource.dynamic == nil {
			s.resource.dynamic = map[*node]*node{}
		}
		if s.anchors[name.Text] == nil {
			s.anchors[name.Text] = &node{}
		}
		anchor := s.anchors[name.Text]
		s.resource.dynamic[anchor], s.inPlace[anchor] = s.node, append(s.inPlace[anchor], s.node)
	}
}

func (s *subschema) addAnchor(name string) {
	if known := s.resource.anchors[name]; known != nil && known != s.node {
		refuse(s.at, "duplicate", "has the same anchor as another subschema")
	}
	s.spend(40)
	s.resource.anchors[name] = s.node
}

// absolute resolves the value of a keyword against the URI of the resource, and splits off the decoded fragment.
func (s *subschema) absolute(keyword, reference string) (uri, fragment string) {
	relative, fragment, _ := strings.Cut(reference, "#")
	fragment, err := url.PathUnescape(fragment)
	if err == nil && relative == "" {
		return s.resource.uri, fragment
	}
	s.spend(40 + len(s.resource.uri) + len(relative))
	base, baseErr := url.Parse(s.resource.uri)
	parsed, relativeErr := url.Parse(relative)
	if err != nil || baseErr != nil || relativeErr != nil || len(s.resource.uri)+len(relative) > maxURI {
		refuse(s.at+"/"+keyword, "invalid", "must be a valid URI of at most %d bytes", maxURI)
	}
	return base.ResolveReference(parsed).String(), fragment
}

// resolve returns the target of a reference, and the name of its anchor if it uses one.
func (s *subschema) resolve(keyword, reference string) (target *node, anchor string) {
	uri, fragment := s.absolute(keyword, reference)
	r := s.resource
	if uri != r.uri {
		if r = s.resources[uri]; r == nil {
			r = s.loadMeta(metaName(uri))
		}
	}
	switch {
	case r == nil:
		refuse(s.at+"/"+keyword, "external", "must point into this schema or to a meta-schema, since nothing is loaded from files or networks; copy its target into $defs")
	case fragment == "" || fragment[0] == '/':
		target = s.follow(r, fragment)
	default:
		target, anchor = r.anchors[fragment], fragment
	}
	if target == nil {
		refuse(s.at+"/"+keyword, "not-found", "points to nothing in the schema")
	}
	return target, anchor
}

// follow returns the node at a JSON Pointer, or nil. It adds a target below an unknown keyword as a schema.
func (c *compiler) follow(r *resource, pointer string) *node {
	v := r.root
	at := c.sources[c.nodes[v]].at
	for _, token := range strings.Split(pointer, "/")[1:] {
		c.spend(4 + len(v.Members)/8)
		token = canon.PointerName(token)
		if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(v.Elems) {
			v = &v.Elems[i]
		} else if v = member(v, token); v == nil {
			return nil
		}
		at += "/" + canon.Pointer(token) //nolint:perfsprint // the depth of a schema is limited
		if c.nodes[v] != nil {
			r = c.sources[c.nodes[v]].resource
		}
	}
	if n := c.nodes[v]; n != nil || r.meta {
		return n
	}
	return c.add(v, at, r)
}

func (s *subschema) references() {
	if ref := s.keyword("$ref"); ref != nil {
		s.ref, _ = s.resolve("$ref", ref.Text)
		s.applyAll(s.ref)
	}
	ref := s.keyword("$dynamicRef")
	if ref == nil {
		return
	}
	target, name := s.resolve("$dynamicRef", ref.Text)
	anchor := s.anchors[name]
	if s.sources[target].resource.dynamic[anchor] != target {
		s.applyAll(target)
		return
	}
	s.appliesInPlace(anchor)
	s.addCheck(func(e *evaluation, v *canon.Value, seen marks) bool {
		for _, entered := range e.scope {
			e.spend(1)
			if outermost := entered.dynamic[anchor]; outermost != nil {
				return e.apply(outermost, v, seen)
			}
		}
		return e.apply(target, v, seen)
	})
}
