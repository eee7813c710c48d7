package importplan

import (
	"context"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/datafile"
)

// Limits of one filter.
const (
	filterValues   = 200
	filterPatterns = 8
	filterBytes    = 6 << 10
)

// finder lists the objects of a type by their values at a path.
type finder struct {
	runner     op.Runner
	where      objects.Where
	objectType string
	path       []string
	ownedOnly  bool
	// also continues each filter with further conditions.
	also string
	// found is called with each object and its parsed data.
	found func(*objects.Object, canon.Value)
}

func (f *finder) subject() string { return append(search.Path{search.Data}, f.path...).String() }

func quotedLiteral(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// equalTo finds the objects that have one of some texts or numbers.
func (f *finder) equalTo(ctx context.Context, values []canon.Value) error {
	return f.inChunks(ctx, slicesx.SortUnique(literalsOf(values)), filterValues, func(some []string) string {
		return f.subject() + " IN (" + strings.Join(some, ",") + ")" + f.also
	})
}

// narrow makes equalTo also require one of some values at another path, if a filter has room for them.
func (f *finder) narrow(path []string, values []canon.Value) {
	subject := append(search.Path{search.Data}, path...).String()
	condition := " AND " + subject + " IN (" + strings.Join(slicesx.SortUnique(literalsOf(values)), ",") + ")"
	if len(f.also)+len(condition) <= filterBytes/2 {
		f.also += condition
	}
}

func literalsOf(values []canon.Value) []string {
	return slicesx.Map(values, func(v canon.Value) string {
		if v.Kind == canon.String {
			return quotedLiteral(v.Text)
		}

		return string(v.Append(nil))
	})
}

// like finds the objects that have one of some texts in any case.
func (f *finder) like(ctx context.Context, texts []string) error {
	escape := strings.NewReplacer("!", "!!", "%", "!%")

	var conditions []string
	for _, text := range texts {
		conditions = append(conditions, f.subject()+" LIKE "+quotedLiteral(escape.Replace(text))+" ESCAPE '!'")
	}

	return f.inChunks(ctx, conditions, filterPatterns, func(some []string) string { return strings.Join(some, " OR ") })
}

// inChunks runs the filters that join makes of some parts at a time. It omits a part that no filter can hold.
func (f *finder) inChunks(ctx context.Context, parts []string, most int, join func([]string) string) error {
	room := filterBytes - len(f.also)
	parts = slices.DeleteFunc(parts, func(part string) bool { return len(part) > room })
	for len(parts) > 0 {
		n := 0
		for size := 0; n < min(len(parts), most) && size+len(parts[n]) <= room; n++ {
			size += len(parts[n]) + len(" OR ")
		}

		if err := f.list(ctx, join(parts[:n])); err != nil {
			return err
		}

		parts = parts[n:]
	}

	return nil
}

// list uses a subquery, since that omits offered objects. A stranger could otherwise make an import use them.
func (f *finder) list(ctx context.Context, filter string) error {
	in := objects.ListInput{Type: f.objectType, Where: f.where, Paging: op.Paging{Limit: op.MaxLimit}}
	in.OwnedOnly = f.ownedOnly
	in.Filter = "id IN (SELECT id FROM `" + strings.ReplaceAll(f.objectType, "`", "``") + "` WHERE " + filter + ")"
	pages := func(cursor string) (op.Page[objects.Object], error) {
		in.Cursor = cursor
		return objects.List.Call(ctx, f.runner, in)
	}

	for o, err := range items(pages) {
		if err != nil {
			return err
		}

		data, _ := canon.Parse(o.Data) // null if it is erased
		isHidden := ParseHidden(o.Redacted).Covers(f.path)
		if !isHidden && search.ValueOf(datafile.ValueAt(data, f.path)).Scalar() {
			f.found(&o, data)
		}
	}

	return nil
}
