package secretscan

import "strings"

const (
	// A text may take freeSteps at each position, and beyond these stepsPerByte on average, plus spareSteps. A step is one lookup,
	// or 64 bytes of an HMAC. Only a text that repeats itself, and secrets that do the same, need more.
	freeSteps    = 6
	stepsPerByte = 2
	spareSteps   = 1 << 14
	// maxEqual is the number of secrets with one value that a search returns.
	maxEqual = 32
	// maxDecodings is the depth to which escapes within escapes are decoded.
	maxDecodings = 3
)

// search returns the numbers of the fingerprints whose values a text contains, possibly repeated.
func (x *index) search(text string) (numbers []uint64) {
	for depth := 0; len(text) >= window; depth++ {
		numbers = x.pass(numbers, text)
		if strings.IndexByte(text, '\n') >= 0 { // base64 and hexadecimal are often wrapped
			numbers = x.pass(numbers, joinLines(text))
		}
		if depth == maxDecodings {
			break
		}
		// A value can contain what looks like the other kind of escape, so each kind is also decoded alone.
		unescaped, unquoted := decodeJSON(text), decodePercent(text)
		switch {
		case len(unquoted) == len(text) && len(unescaped) == len(text):
			return numbers
		case len(unescaped) == len(text):
			text = unquoted
		case len(unquoted) == len(text):
			text = unescaped
		default:
			numbers, text = x.pass(numbers, unquoted), unescaped
		}
	}
	return numbers
}

// pass appends the numbers of the forms that a text contains.
func (x *index) pass(numbers []uint64, text string) []uint64 {
	m := matcher{index: x, text: text, numbers: numbers}
	m.run()
	return m.numbers
}

// matcher is one pass over a text.
type matcher struct {
	*index
	text    string
	numbers []uint64
	// sums has the hash of each prefix of the text, from the first hit on; verified has the hashes whose HMAC was computed.
	sums     []uint64
	verified map[uint64]bool
	// free is the rest of freeSteps at the current position.
	free, spare int
	// steps is the work so far.
	steps int
}

// run moves the rolling hash over the text.
func (m *matcher) run() {
	text, base, leaving, filter := m.text, m.base, m.windowPower, m.filter
	if len(text) < window {
		return
	}
	m.spare = spareSteps + stepsPerByte*len(text)
	sum := m.extend(0, text[:window-1])
	for at := 0; at+window <= len(text); at++ {
		sum = (sum + uint64(text[at+window-1])) * base
		if word, mask := slot(sum, len(filter)); filter[word]&mask == mask {
			m.matchAt(at, sum)
		}
		sum -= uint64(text[at]) * leaving
	}
}

// matchAt finds the forms that begin at a position. start is the hash of the 12 bytes there.
func (m *matcher) matchAt(at int, start uint64) {
	next, ok := m.prefixes[start]
	if !ok {
		return
	}
	m.free = freeSteps
	for n, power := window, m.windowPower; ok; next, ok = m.prefixes[m.sum(at, n, power)] {
		for ; next != 0; next = m.lengths[next].next {
			if !m.spend(1) {
				return
			}
			if l := m.lengths[next]; at+int(l.n) <= len(m.text) {
				m.verify(m.text[at:at+int(l.n)], m.sum(at, int(l.n), l.power))
			}
		}
		n, power = 2*n, power*power
		if at+n > len(m.text) || !m.spend(1) {
			return
		}
	}
}

// spend reports whether the text may take n more steps, and counts them if so.
func (m *matcher) spend(n int) bool {
	if n > m.free+m.spare {
		return false
	}
	m.free, m.spare, m.steps = max(m.free-n, 0), m.spare-max(n-m.free, 0), m.steps+n
	return true
}

// sum returns the hash of n bytes at a position. power is base^n.
func (m *matcher) sum(at, n int, power uint64) uint64 {
	if m.sums == nil {
		m.sums = make([]uint64, len(m.text)+1)
		for i := range len(m.text) {
			m.sums[i+1] = (m.sums[i] + uint64(m.text[i])) * m.base
		}
	}
	return m.sums[at+n] - m.sums[at]*power
}

// verify adds the fingerprints that have a part of the text as one of their forms.
func (m *matcher) verify(part string, sum uint64) {
	next := m.wholes[sum]
	if next == 0 || m.verified[sum] || !m.spend(len(part)/64) {
		return
	}
	if m.verified == nil {
		m.verified = map[uint64]bool{}
	}
	m.verified[sum] = true
	d := m.digest(part)
	for range maxEqual {
		f := m.forms[next]
		if f.digest == d {
			m.numbers = append(m.numbers, f.number)
		}
		if next = f.next; next == 0 {
			return
		}
	}
}
