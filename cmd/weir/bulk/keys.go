package bulk

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/weir-store/weir/cmd/weir/datafile"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
)

// keyAt is the hash of the key in a line. A dry run keeps one for each row, which is all that grows with the file.
type keyAt struct {
	hash uint64
	line int
}

// findRepeatedKeys warns of rows whose key occurs in an earlier row. The store cannot see that across the batches of a dry run.
func (r *results) findRepeatedKeys(runner op.Runner, o *importOptions) error {
	keys, seed := make([]keyAt, 0, r.file.Count), maphash.MakeSeed()
	constraints := map[string]*unique.Info{}
	err := r.file.Each(func(record datafile.Record) error {
		objectType := cmp.Or(record.Type, o.objectType)
		if record.Err != nil || o.objectType != "" && objectType != o.objectType {
			return nil
		}
		c, known := constraints[objectType]
		if !known {
			page, err := unique.List.Call(r.command.Context(), runner, unique.TypeInput{Type: objectType})
			if err != nil {
				return err
			}
			if at := slices.IndexFunc(page.Items, func(c unique.Info) bool { return c.Name == o.input.Key }); at >= 0 {
				c = &page.Items[at]
			}
			constraints[objectType] = c
		}
		if key := keyOf(c, record.Data); key != nil {
			keys = append(keys, keyAt{maphash.Bytes(seed, key), record.Line})
		}
		return nil
	})
	slices.SortFunc(keys, func(a, b keyAt) int { return cmp.Or(cmp.Compare(a.hash, b.hash), a.line-b.line) })
	for i := 1; i < len(keys); i++ {
		if keys[i].hash != keys[i-1].hash {
			continue
		}
		r.RepeatedKeys++
		if r.RepeatedKeys <= maxPrinted {
			r.print(fmt.Sprintf("warning: line %d: the key %s occurs twice; the row will be merged into the object of line %d", keys[i].line, o.input.Key, keys[i-1].line))
		}
	}
	return err
}

// keyOf returns the values of data under a constraint; nil if they take no part in it.
func keyOf(c *unique.Info, data []byte) []byte {
	if c == nil {
		return nil
	}
	parsed, _ := canon.Parse(data) // the reader has parsed it
	key := canon.AppendString(nil, c.Type)
	for _, text := range c.Paths {
		path, f := search.ParsePath(text, "/paths")
		if f != nil || !path.Lookup(parsed).Scalar() {
			return nil
		}
		key = path.Lookup(parsed).AppendKey(key, c.IgnoreCase)
	}
	return key
}
