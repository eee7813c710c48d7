package search

import (
	"math/big"
	"strconv"
)

const (
	// maxExponent limits the numbers that are added, as written with one digit before the point. It bounds the digits of a sum.
	maxExponent = 400
	// averageDigits is the precision of an average, as in decimal128 of IEEE 754.
	averageDigits = 34

	// fixedDigits is the number of digits on each side of the point that machine integers hold, and fixedOne is 10^fixedDigits.
	fixedDigits = 18
	fixedOne    = 1_000_000_000_000_000_000
	// fixedLimit is the size up to which an int64 has room for one more addition.
	fixedLimit = 8 * fixedOne
)

var powersOfTen = func() (powers [fixedDigits + 1]int64) {
	powers[0] = 1
	for i := 1; i < len(powers); i++ {
		powers[i] = 10 * powers[i-1]
	}
	return powers
}()

// amount is the number whole + fraction/fixedOne + rest. Ordinary numbers and their sums have no rest.
type amount struct {
	whole, fraction int64
	rest            *decimal
}

// set sets the amount to a value, and reports whether that is a number that sums include.
func (a *amount) set(v Value) bool {
	if v.tag() != tagNumber {
		return false
	}
	*a = amount{}
	if v[1] == zero {
		return true
	}
	// The digits of a negative number are inverted, and followed by a terminator.
	encoded, flip := v[2:], byte(0)
	if v[1] == negative {
		encoded, flip = encoded[:len(encoded)-1], 0xFF
	}
	point, digits, ok := cutExponent(encoded, flip)
	if !ok || point-1 > maxExponent || point-1 < -maxExponent {
		return false
	}
	if point > fixedDigits || len(digits)-point > fixedDigits {
		a.rest = decimalOf(digits, flip, point)
		return true
	}
	before := min(max(point, 0), len(digits))
	if before > 0 {
		a.whole = integerOf(digits[:before], flip) * powersOfTen[point-before]
	}
	if before < len(digits) {
		a.fraction = integerOf(digits[before:], flip) * powersOfTen[fixedDigits-(len(digits)-point)]
	}
	if flip != 0 {
		a.whole, a.fraction = -a.whole, -a.fraction
	}
	return true
}

// cutExponent splits an encoded number without its sign, whose bytes are inverted if flip is 0xFF. It returns false if the exponent
// has more than two bytes.
func cutExponent(encoded []byte, flip byte) (exponent int, digits []byte, ok bool) {
	sign := 1
	if encoded[0]^flip < exponentBias {
		sign, flip = -1, ^flip
	}
	size := int(encoded[0] ^ flip - exponentBias)
	if size > 2 {
		return 0, nil, false
	}
	for _, c := range encoded[1 : 1+size] {
		exponent = exponent<<8 | int(c^flip)
	}
	return sign * exponent, encoded[1+size:], true
}

// integerOf returns the value of at most fixedDigits digits.
func integerOf(digits []byte, flip byte) (n int64) {
	for _, c := range digits {
		n = 10*n + int64(c^flip-'0')
	}
	return n
}

// add adds the amount of one value.
func (a *amount) add(b *amount) {
	a.whole += b.whole
	a.fraction += b.fraction
	if a.fraction > fixedLimit || a.fraction < -fixedLimit {
		a.whole += a.fraction / fixedOne
		a.fraction %= fixedOne
	}
	if a.whole > fixedLimit || a.whole < -fixedLimit {
		a.addRest(newDecimal(a.whole, 0))
		a.whole = 0
	}
	if b.rest != nil {
		a.addRest(b.rest)
	}
}

func (a *amount) addRest(d *decimal) {
	if a.rest == nil {
		a.rest = new(decimal)
	}
	a.rest.add(d)
}

// decimal returns the amount as one number.
func (a *amount) decimal() *decimal {
	d := newDecimal(a.whole, 0)
	d.add(newDecimal(a.fraction, -fixedDigits))
	if a.rest != nil {
		d.add(a.rest)
	}
	return d
}

// decimal is the number digits × 10^exponent.
type decimal struct {
	digits   big.Int
	exponent int
}

func newDecimal(digits int64, exponent int) *decimal {
	d := &decimal{exponent: exponent}
	d.digits.SetInt64(digits)
	return d
}

// decimalOf returns the number 0.digits × 10^point. If flip is 0xFF, it is negative and its digits are inverted.
func decimalOf(digits []byte, flip byte, point int) *decimal {
	d := &decimal{exponent: point - len(digits)}
	for len(digits) > 0 {
		n := min(len(digits), fixedDigits)
		d.digits.Add(shifted(&d.digits, n), big.NewInt(integerOf(digits[:n], flip)))
		digits = digits[n:]
	}
	if flip != 0 {
		d.digits.Neg(&d.digits)
	}
	return d
}

// shifted returns n × 10^places.
func shifted(n *big.Int, places int) *big.Int {
	result := new(big.Int).Set(n)
	for ; places > 0; places -= fixedDigits {
		result.Mul(result, big.NewInt(powersOfTen[min(places, fixedDigits)]))
	}
	return result
}

func (d *decimal) add(other *decimal) {
	if other.exponent < d.exponent {
		d.digits.Set(shifted(&d.digits, d.exponent-other.exponent))
		d.exponent = other.exponent
	}
	d.digits.Add(&d.digits, shifted(&other.digits, other.exponent-d.exponent))
}

// dividedBy returns the quotient with averageDigits digits, rounded half to even.
func (d *decimal) dividedBy(n uint64) *decimal {
	if d.digits.Sign() == 0 {
		return d
	}
	// The divisor has at most 20 digits, so the quotient gets more than are needed.
	const places = averageDigits + 21
	divisor := new(big.Int).SetUint64(n)
	dividend := shifted(new(big.Int).Abs(&d.digits), places)
	excess := len(new(big.Int).Quo(dividend, divisor).String()) - averageDigits
	divisor = shifted(divisor, excess)

	result := &decimal{exponent: d.exponent - places + excess}
	_, remainder := result.digits.QuoRem(dividend, divisor, new(big.Int))
	half := remainder.Lsh(remainder, 1).Cmp(divisor)
	if half > 0 || half == 0 && result.digits.Bit(0) == 1 {
		result.digits.Add(&result.digits, big.NewInt(1))
	}
	if d.digits.Sign() < 0 {
		result.digits.Neg(&result.digits)
	}
	return result
}

func (d *decimal) value() Value {
	return appendNumber(Value{tagNumber}, d.digits.String()+"e"+strconv.Itoa(d.exponent))
}
