package edit

import (
	"math/big"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// tooLong describes a number beyond canon.MaxNumber.
const tooLong = "has more than 64 characters when it is written without an exponent"

// decimal is the number units × 10^-scale. The scale is the number of digits after the point.
type decimal struct {
	units *big.Int
	scale int
}

// parseDecimal returns the value of a JSON number, or false if it is too long without an exponent.
func parseDecimal(text string) (decimal, bool) {
	n, ok := canon.ParseScientific(text)
	if !ok || n.Exponent > canon.MaxNumber || n.Exponent < -canon.MaxNumber {
		return decimal{}, false
	}
	units, _ := new(big.Int).SetString("0"+n.Digits, 10) // they are digits
	if n.Negative {
		units.Neg(units)
	}
	d := decimal{units, -n.Exponent}.withScale(max(-n.Exponent, 0))
	return d, len(d.String()) <= canon.MaxNumber
}

// withScale returns the same number with a scale that is not smaller.
func (d decimal) withScale(scale int) decimal {
	if scale == d.scale {
		return d
	}
	factor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale-d.scale)), nil)
	return decimal{factor.Mul(factor, d.units), scale}
}

func (d decimal) negated() decimal { return decimal{new(big.Int).Neg(d.units), d.scale} }

// plus returns the sum, with the larger of the two scales.
func (d decimal) plus(other decimal) decimal {
	scale := max(d.scale, other.scale)
	return decimal{new(big.Int).Add(d.withScale(scale).units, other.withScale(scale).units), scale}
}

// String returns the number in JSON, without an exponent. It omits the zeros at the end of the fraction only if the text would
// otherwise be too long.
func (d decimal) String() string {
	text := d.units.String()
	if d.scale == 0 {
		return text
	}
	digits, negative := strings.CutPrefix(text, "-")
	digits = strings.Repeat("0", max(d.scale+1-len(digits), 0)) + digits
	point := len(digits) - d.scale
	text = digits[:point] + "." + digits[point:]
	if negative {
		text = "-" + text
	}
	if len(text) > canon.MaxNumber {
		return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	return text
}
