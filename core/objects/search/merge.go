package search

import "slices"

// Merge returns the next update that keeps the blocks of a table few and their dead rows a minority, or nil. Blocks of similar sizes
// are merged, as in an LSM tree, so each row is copied a few times. The table may lack spare columns afterwards. spend is as Filling.Spend.
func (t *Table) Merge(spend func(cost int)) *Update {
	const slack = 32
	for i := len(t.parts) - 1; i >= 0; i-- {
		if i > 0 && belongTogether(&t.parts[i-1], &t.parts[i]) {
			return join(t.parts[i-1:i+1], spend)
		}
		if p := &t.parts[i]; len(p.ids) > 2*p.live+slack {
			return join(t.parts[i:i+1], spend)
		}
	}
	return nil
}

func belongTogether(older, newer *part) bool {
	const ratio, tiny = 3, 16
	return older.live <= max(ratio*newer.live, tiny) && older.live+newer.live <= BlockRows && older.content+newer.content <= blockContent &&
		(older.sizes == nil) == (newer.sizes == nil) && (older.words == nil) == (newer.words == nil)
}

// Purge returns the next update that removes the dead rows of some sorted objects, with their values and words, or nil.
func (t *Table) Purge(ids []ID, spend func(cost int)) *Update {
	for i := range t.parts {
		if p := &t.parts[i]; slices.ContainsFunc(p.rowsOf(ids), p.isDead) {
			return join(t.parts[i:i+1], spend)
		}
	}
	return nil
}

// Has reports whether the table has a row, live or dead, for one of some sorted objects.
func (t *Table) Has(ids []ID) bool {
	return slices.ContainsFunc(t.parts, func(p part) bool { return len(p.rowsOf(ids)) > 0 })
}

// origin is a row of one of the parts that are joined.
type origin struct{ part, row int }

// join returns the update that replaces some parts by one with their live rows.
func join(from []part, spend func(cost int)) *Update {
	var origins []origin
	for i := range from {
		for row := range from[i].ids {
			if !from[i].isDead(row) {
				origins = append(origins, origin{i, row})
			}
		}
	}
	slices.SortFunc(origins, func(a, b origin) int { return compareIDs(from[a.part].ids[a.row], from[b.part].ids[b.row]) })
	b := &block{ids: make([]ID, len(origins))}
	if from[0].sizes != nil {
		b.sizes = make([]uint16, len(origins))
	}
	for row, o := range origins {
		b.ids[row] = from[o.part].ids[o.row]
		if b.sizes != nil {
			b.sizes[row] = from[o.part].sizes[o.row]
		}
	}
	b.joinColumns(from, origins, spend)
	for _, x := range from[0].indexes {
		if !slices.ContainsFunc(x.order.columns, func(k columnKey) bool { return b.column(&k).gaps > 0 }) {
			spend(1 + len(origins)/rowsPerObject)
			b.indexes = append(b.indexes, newIndex(b, x.order))
		}
	}
	if from[0].words != nil {
		spend(1 + len(origins)/rowsPerObject)
		b.joinWords(from, origins)
	}
	return &Update{old: slices.Clone(from), new: []part{newPart(b)}}
}

// joinColumns adds the columns that any of the parts has. The rows of the other parts get gaps.
func (b *block) joinColumns(from []part, origins []origin, spend func(cost int)) {
	b.named = !slices.ContainsFunc(from, func(p part) bool { return !p.named })
	var done []name
	spare := 0
	for _, p := range from {
		for i, known := range p.columns {
			if slices.Contains(done, p.names[i]) {
				continue
			}
			done = append(done, p.names[i])
			if known.spare && spare == maxSpareColumns {
				b.named = false
				continue
			}
			spend(len(origins) / cellsPerObject)
			c := joinColumn(from, origins, &columnKey{name: p.names[i], top: known.top})
			if c.spare && c.top != (name{}) && c.isNull() && b.named { // the name may be content of a row that is left out
				continue
			}
			if c.spare {
				spare++
			}
			b.addColumn(p.names[i], c)
		}
	}
}

func joinColumn(from []part, origins []origin, k *columnKey) *column {
	builder, columns := columnBuilder{top: k.top}, make([]*column, len(from))
	for i := range from {
		columns[i] = from[i].column(k)
		builder.spare = builder.spare || columns[i].spare
	}
	for _, o := range origins {
		builder.add(columns[o.part].at(o.row))
	}
	return builder.build()
}

func (b *block) joinWords(from []part, origins []origin) {
	readers := make([]segmentReader, len(from))
	for i := range from {
		readers[i] = segmentReader{segment: from[i].words, rows: slices.Repeat([]int32{-1}, len(from[i].ids))}
	}
	for row, o := range origins {
		readers[o.part].rows[o.row] = int32(row)
	}
	b.words = joinSegments(readers)
}
