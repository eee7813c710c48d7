package search

// Work is counted in units of about 3 ns. BenchmarkHostile has the slowest known input for each kind of work.
const (
	// workPerVisit is for looking at a row, workPerKey for an ID from the state, and workPerObject for reading an object.
	workPerVisit  = 16
	workPerKey    = 128
	workPerObject = 6 << 10
	// workPerByte is for parsing JSON, and workPerElement for visiting an element of a list or a word.
	workPerByte    = 4
	workPerElement = 12
	// workPerValue is for encoding and sorting an element.
	workPerValue = 160
	// workPerLookup is for finding a group.
	workPerLookup = 16
	// workPerCopy is for finding the copy of a partner's object.
	workPerCopy = 1 << 10
	// workPerTime is for reading a time.
	workPerTime = 64
	// workPerCharacter is for a character that is not ASCII, and workPerNewCharacter for its first occurrence.
	workPerCharacter    = 24
	workPerNewCharacter = 512

	// workPerYield is the work after which a run lets other calls compute.
	workPerYield = 32 << 10
	// workPerPage is the work after which a page in the order of IDs ends early, so that such a list never reaches the deadline.
	workPerPage = 2 << 30
	// optionalWork is the work that a run has for all calls of Try.
	optionalWork = 384 << 20
)

// The work of a step: for reading its target from the state, and for Finder.Find.
const (
	WorkPerObject = workPerObject
	WorkPerFind   = workPerKey
)

// WorkPerMaskCost is the work for one unit of redaction.Ways.Cost.
const WorkPerMaskCost = 10

// Only patterns and Options.Collect can be refused, because only their work can be many times the size of the values. A run may
// do maxExcess of it, and more for each object and for each byte that they get.
const (
	maxExcess     = 32 << 20
	excessPerRow  = 512
	excessPerRead = 24 << 10
	excessPerByte = 8
)

// meter counts the work of a run.
type meter struct {
	// spent is all work. excess is the work that can be refused, less the allowance for it.
	spent, excess int
	// exhausted reports that an object was not evaluated because of a limit.
	exhausted bool
}

// spendExcess counts work that can be refused.
func (m *meter) spendExcess(work int) {
	m.spent += work
	m.excess += work
}
