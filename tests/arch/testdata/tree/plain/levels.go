package plain

const sinceLasting = 5 // want level

type view interface{ FeatureLevel() uint64 }

type head struct{ Format, Level uint64 }

type spec struct{ Since uint64 }

var (
	numbered = spec{Since: 12} // want level
	revision = spec{Since: 4100}
)

func direct(v view, head head) []bool {
	return []bool{
		v.FeatureLevel() >= sinceLasting, // want level
		sinceLasting > head.Format,       // want level
		head.Level < 7,                   // want level
		head.Level == 0,
	}
}

func indirect(v view, other uint64) bool {
	now := v.FeatureLevel()
	if other < sinceLasting {
		return false
	}

	return now < other // want level
}
