package search

import (
	"bytes"
	"hash/crc32"
	"math/bits"
)

// maxProbes bounds the work for a text, even if a user has chosen texts with equal checksums.
const maxProbes = 16

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// dictionary numbers texts while a block is built. It allocates nothing for each text, and is several times as fast as a map.
// Among many texts with equal checksums, a text can get several numbers.
type dictionary struct {
	// texts are the texts in the order of their numbers, and ends has the position after each.
	texts []byte
	ends  []uint32
	// slots is a hash table. A slot has the checksum of a text in its upper half, and the number plus 1 in its lower half.
	slots []uint64
}

func (d *dictionary) len() int { return len(d.ends) }

func (d *dictionary) text(number int) []byte {
	if number == 0 {
		return d.texts[:d.ends[0]]
	}
	return d.texts[d.ends[number-1]:d.ends[number]]
}

// add returns the number of a text, which is len() if the text is new.
func (d *dictionary) add(text []byte) int {
	if 2*len(d.ends) >= len(d.slots) {
		d.grow()
	}
	sum := crc32.Checksum(text, castagnoli)
	for probe, i := 0, d.home(sum); probe < maxProbes; probe, i = probe+1, (i+1)&(len(d.slots)-1) {
		slot := d.slots[i]
		if slot == 0 {
			d.slots[i] = uint64(sum)<<32 | uint64(len(d.ends)+1)
			break
		}
		if number := int(uint32(slot)) - 1; slot>>32 == uint64(sum) && bytes.Equal(d.text(number), text) {
			return number
		}
	}
	d.texts = append(d.texts, text...)
	d.ends = append(d.ends, uint32(len(d.texts)))
	return len(d.ends) - 1
}

// home returns the first slot to look at.
func (d *dictionary) home(sum uint32) int {
	const golden = 0x9E3779B1
	return int(sum * golden >> bits.LeadingZeros32(uint32(len(d.slots)-1)))
}

func (d *dictionary) grow() {
	old := d.slots
	d.slots = make([]uint64, max(4*len(old), 8))
	for _, slot := range old {
		if slot == 0 {
			continue
		}
		for probe, i := 0, d.home(uint32(slot>>32)); probe < maxProbes; probe, i = probe+1, (i+1)&(len(d.slots)-1) {
			if d.slots[i] == 0 {
				d.slots[i] = slot
				break
			}
		}
	}
}
