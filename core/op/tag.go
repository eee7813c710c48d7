package op

import "slices"

// Tag is an entity tag: a version, and the circumstances under which the same number can stand for other data.
type Tag struct {
	Version uint64
	// Restore identifies the last restore of the cluster from a backup; 0 before the first one.
	Restore uint32
	View    TagView
}

// TagView identifies how a caller has seen an object. The zero value stands for live data without a mask.
type TagView struct {
	// Draft is a digest of the draft that was shown.
	Draft uint32 `cbor:"1,keyasint,omitempty"`
	// Mask is a digest of the redactions that were applied. It does not depend on hidden content.
	Mask uint32 `cbor:"2,keyasint,omitempty"`
}

// IsBare reports whether the tag names only a version. As a precondition, it then matches in any view.
func (t Tag) IsBare() bool { return t == Tag{Version: t.Version} }

// Viewed is an output whose tag depends on how the caller sees an object.
type Viewed interface {
	// ETagView returns the view of the output, which the caller has got in v.
	ETagView(v *View) TagView
}

// TagViewOf returns the view of the output of a query.
func TagViewOf(v *View, out any) TagView {
	if viewed, ok := out.(Viewed); ok {
		return viewed.ETagView(v)
	}

	return TagView{}
}

// Tag returns the tag of the output. Its version is 0 if the output has none.
func (r *Reply) Tag() Tag { return Tag{Version: r.Version, Restore: r.Restore, View: r.View} }

// Expect makes a command depend on one of some tags, like If-Match. The list must not be empty.
func (c *Call) Expect(tags ...Tag) {
	c.IfMatch = tags[0].Version
	c.Admitted = nil
	c.Tags = nil

	if len(tags) > 1 {
		for _, t := range tags {
			c.Admitted = append(c.Admitted, t.Version)
		}
	}

	if slices.ContainsFunc(tags, func(t Tag) bool { return !t.IsBare() }) {
		c.Tags = tags
	}
}

// Views returns the views in which the precondition accepts the version IfMatch; nil if it accepts any.
func (c *Call) Views() (views []TagView) {
	for _, t := range c.Tags {
		if t.Version != c.IfMatch {
			continue
		}

		if t.IsBare() {
			return nil
		}

		views = append(views, t.View)
	}

	return views
}
