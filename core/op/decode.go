package op

import (
	"encoding"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// source is the origin of an input. Prepared fields are accepted from the log, but not from
// callers.
type source bool

const (
	fromCaller source = false
	fromLog    source = true
)

// anyLevel stands for the newest feature level.
const anyLevel = math.MaxUint64

// decoder converts canonical JSON to a Go value and collects all problems with their locations.
type decoder struct {
	source source
	level  uint64
	exists []Exists
	// located enables JSON Pointers in items. It is off in the first pass, because most inputs are
	// valid.
	located bool
	items   []fault.Item
}

// maxItems limits the number of problems that one fault lists.
const maxItems = 20

func (d *decoder) report(at, code, detail string) {
	if len(d.items) < maxItems {
		d.items = append(d.items, fault.Item{Pointer: at, Code: code, Detail: detail})
	}
}

func (s *Shape) decode(v canon.Value, into reflect.Value, from source, level uint64, exists ...Exists) *fault.Fault {
	d := decoder{source: from, level: level, exists: exists}
	d.value(s, nil, v, into, "")
	if len(d.items) == 0 {
		return nil
	}
	d = decoder{source: from, level: level, exists: exists, located: true}
	d.value(s, nil, v, into, "")
	f := fault.New(codeOf(d.items), "%s: %s", location(d.items[0].Pointer), d.items[0].Detail)
	for _, i := range d.items {
		f = f.At(i)
	}
	return f
}

// DecodeInto checks a document by the tags of the struct that into points to, as Decode checks an input.
func DecodeInto(v canon.Value, into any) *fault.Fault {
	target := reflect.ValueOf(into).Elem()
	return shapeOf(target.Type()).decode(v, target, fromCaller, anyLevel)
}

// ParseInto is DecodeInto for a JSON text.
func ParseInto(text []byte, into any) *fault.Fault {
	v, f := canon.Parse(text)
	if f != nil {
		return f
	}
	return DecodeInto(v, into)
}

// codeOf returns the code shared by all items, or ValidationFailed.
func codeOf(items []fault.Item) fault.Code {
	for _, i := range items {
		if i.Code != items[0].Code {
			return fault.ValidationFailed
		}
	}
	switch c := fault.Code(items[0].Code); c {
	case fault.InvalidID, fault.InvalidIDType, fault.InvalidRole, fault.PayloadTooLarge:
		return c
	}
	return fault.ValidationFailed
}

// member returns the JSON Pointer of a member of the value at the given pointer.
func (d *decoder) member(at, name string) string {
	if !d.located {
		return ""
	}
	return at + "/" + canon.Pointer(name)
}

func location(pointer string) string {
	if pointer == "" {
		return "the input"
	}
	return strings.TrimPrefix(pointer, "/")
}

func (d *decoder) value(s *Shape, f *Field, v canon.Value, into reflect.Value, at string) {
	if s.Patch {
		into.Field(patchGiven).SetBool(true)
		into = into.Field(patchValue)
	}
	if s.Nullable {
		if v.Kind == canon.Null {
			if f != nil && f.Required && !s.Patch && d.source == fromCaller {
				d.report(at, "required", "must not be null") // handlers rely on required members
			}
			into.SetZero()
			return
		}
		into.Set(reflect.New(into.Type().Elem()))
		into = into.Elem()
	}
	if s.unmarshalsText && into.CanAddr() {
		if t, ok := into.Addr().Interface().(encoding.TextUnmarshaler); ok {
			d.text(t, v, at)
			return
		}
	}
	switch s.Form {
	case FormObject:
		d.object(s, v, into, at)
	case FormString:
		d.str(s, f, v, into, at)
	case FormInteger:
		d.integer(s, f, v, into, at)
	case FormBoolean:
		if d.is(v, canon.Bool, "true or false", at) {
			into.SetBool(v.Bool)
		}
	case FormArray:
		d.array(s, f, v, into, at)
	case FormMap:
		d.dict(s, v, into, at)
	case FormJSON:
		if d.is(v, canon.Object, "a JSON object", at) {
			d.json(f, v, into, at)
		}
	default:
		if s.typ == valueType {
			d.json(f, v, into, at)
			return
		}
		d.report(at, string(fault.ValidationFailed), "is not accepted")
	}
}

func (d *decoder) is(v canon.Value, kind canon.Kind, want, at string) bool {
	if v.Kind == kind {
		return true
	}
	d.report(at, string(fault.ValidationFailed), "must be "+want)
	return false
}

func (d *decoder) text(t encoding.TextUnmarshaler, v canon.Value, at string) {
	if !d.is(v, canon.String, "a string", at) {
		return
	}
	if err := t.UnmarshalText([]byte(v.Text)); err != nil {
		code, detail := fault.ValidationFailed, "invalid value"
		if f, ok := fault.Of(err); ok {
			code, detail = f.Code, f.Detail
		}
		d.report(at, string(code), detail)
	}
}

func (d *decoder) object(s *Shape, v canon.Value, into reflect.Value, at string) {
	if !d.is(v, canon.Object, "an object", at) {
		return
	}
	given := make([]bool, len(s.Fields))
	for _, m := range v.Members {
		where := d.member(at, m.Name)
		i := slices.IndexFunc(s.Fields, func(f *Field) bool { return f.Name == m.Name })
		if i < 0 || (s.Fields[i].Prepared && d.source == fromCaller) {
			d.report(where, "unknown-field", "unknown field")
			continue
		}
		given[i] = true
		if m.Value.Kind == canon.Null && s.Fields[i].nullMeansAbsent() {
			continue
		}
		d.value(s.Fields[i].Shape, s.Fields[i], m.Value, into.FieldByIndex(s.Fields[i].index), where)
	}
	for i, f := range s.Fields {
		if f.Required && !given[i] && (d.source == fromCaller || !f.Secret && f.Schema == 0) {
			d.report(d.member(at, f.Name), "required", "is required")
		}
	}
}

// nullMeansAbsent reports whether null means the same as omitting the member: it is optional, and
// null has no other meaning.
func (f *Field) nullMeansAbsent() bool {
	return f.Omit && !f.Required && !f.Patch && !f.Nullable && f.Form != FormJSON && f.Form != FormAny
}

func (d *decoder) str(s *Shape, f *Field, v canon.Value, into reflect.Value, at string) {
	if !d.is(v, canon.String, "a string", at) {
		return
	}
	text := d.stored(f, v.Text)
	if f != nil && f.Filter && text == "" && d.source == fromCaller {
		d.report(at, "empty-filter", "must not be empty; omit it to select everything")
		return
	}
	if f != nil && f.Segment && d.source == fromCaller && (text == "." || text == "..") && !d.entityExists(f, text) {
		d.report(at, string(fault.InvalidID), "must not be . or .., which cannot be part of a URL path")
		return
	}
	if s.Format == "id" && f != nil {
		prefixes := f.prefixesAt(d.level)
		id, bad := parseID(text, prefixes)
		if bad != nil {
			detail := bad.Detail
			if d.source == fromCaller && bad.Code == fault.InvalidID && prefixes[0] == urn.PrefixUser {
				detail += "; principals with a custom ID, such as alice, cannot be used here"
			}
			d.report(at, string(bad.Code), detail)
			return
		}
		d.length(f, len(id), "characters", at)
		into.SetString(string(id))
		return
	}
	if f != nil {
		d.length(f, utf8.RuneCountInString(text), "characters", at)
		if enum := f.enumAt(d.level); len(enum) > 0 && !slices.Contains(enum, text) {
			d.report(at, string(fault.ValidationFailed), "must be one of "+strings.Join(enum, ", "))
		}
	}
	into.SetString(text)
}

// parseID parses an id with one of the prefixes. Digits without a prefix take the first one.
// Without prefixes any text is accepted, because such a field holds ids of several kinds.
func parseID(text string, prefixes []string) (urn.ID, *fault.Fault) {
	if slices.Contains(prefixes, "principal") {
		return urn.ParsePrincipal(text)
	}
	if len(prefixes) == 0 {
		return urn.ID(text), nil
	}
	if prefixes[0] == urn.PrefixEvent && !urn.IsValid(urn.ID(text), prefixes...) {
		return urn.ParseEvent(text)
	}
	id, f := urn.Normalize(prefixes[0], text)
	if len(prefixes) == 1 || f == nil || f.Code != fault.InvalidIDType {
		return id, f
	}
	if id = urn.ID(text); urn.IsValid(id, prefixes...) {
		return id, nil
	}
	last := len(prefixes) - 1
	return "", fault.New(f.Code, "must be an id of type %s or %s", strings.Join(prefixes[:last], ", "), prefixes[last])
}

func (d *decoder) length(f *Field, n int, unit, at string) {
	switch {
	case f.hasMin && int64(n) < f.Min:
		d.report(at, string(fault.ValidationFailed), "must have at least "+strconv.FormatInt(f.Min, 10)+" "+unit)
	case f.Max > 0 && int64(n) > f.Max:
		d.report(at, string(fault.ValidationFailed), "must have at most "+strconv.FormatInt(f.Max, 10)+" "+unit)
	}
}

func (d *decoder) integer(s *Shape, f *Field, v canon.Value, into reflect.Value, at string) {
	if !d.is(v, canon.Number, "a whole number", at) {
		return
	}
	n, ok := whole(v.Text)
	if ok && s.Unsigned && n < 0 {
		ok = false
	}
	if ok && !s.Unsigned && into.OverflowInt(n) {
		ok = false
	}
	if ok && f != nil && ((f.hasMin && n < f.Min) || (f.Max > 0 && n > f.Max)) {
		ok = false
	}
	if !ok {
		d.report(at, string(fault.ValidationFailed), "must be a whole number"+bounds(s, f))
		return
	}
	if s.Unsigned {
		into.SetUint(uint64(n))
		return
	}
	into.SetInt(n)
}

// whole parses a JSON number as an int64 without using floating point. It accepts 3 and -0, but not
// 3.0 or 3e0.
func whole(lexeme string) (int64, bool) {
	n, err := strconv.ParseInt(lexeme, 10, 64)
	return n, err == nil
}

func bounds(s *Shape, f *Field) string {
	low, high := int64(math.MinInt64), int64(math.MaxInt64)
	if s.Unsigned {
		low = 0
	}
	if f != nil && f.hasMin {
		low = f.Min
	}
	if f != nil && f.Max > 0 {
		high = f.Max
	}
	switch {
	case low == math.MinInt64 && high == math.MaxInt64:
		return ""
	case high == math.MaxInt64:
		return " of at least " + strconv.FormatInt(low, 10)
	case low == math.MinInt64:
		return " of at most " + strconv.FormatInt(high, 10)
	}
	return " from " + strconv.FormatInt(low, 10) + " to " + strconv.FormatInt(high, 10)
}

func (d *decoder) array(s *Shape, f *Field, v canon.Value, into reflect.Value, at string) {
	if !d.is(v, canon.Array, "an array", at) {
		return
	}
	if f != nil {
		d.length(f, len(v.Elems), "items", at)
	}
	list := reflect.MakeSlice(into.Type(), len(v.Elems), len(v.Elems))
	elem := f.elem()
	for i, e := range v.Elems {
		where := ""
		if d.located {
			where = d.member(at, strconv.Itoa(i))
		}
		d.value(s.Elem, elem, e, list.Index(i), where)
	}
	into.Set(list)
}

// elem returns the field for the elements of an array.
func (f *Field) elem() *Field {
	if f == nil {
		return nil
	}
	return &Field{
		Name: f.Name, Shape: f.Elem, Enum: f.Enum, Prefixes: f.Prefixes, Earlier: f.Earlier, Widened: f.Widened, Compared: f.Compared, Names: f.Names,
	}
}

func (d *decoder) dict(s *Shape, v canon.Value, into reflect.Value, at string) {
	if !d.is(v, canon.Object, "an object", at) {
		return
	}
	m := reflect.MakeMapWithSize(into.Type(), len(v.Members))
	for _, e := range v.Members {
		p := reflect.New(into.Type().Elem()).Elem()
		d.value(s.Elem, nil, e.Value, p, d.member(at, e.Name))
		m.SetMapIndex(reflect.ValueOf(e.Name), p)
	}
	into.Set(m)
}

// json stores JSON in canonical form.
func (d *decoder) json(f *Field, v canon.Value, into reflect.Value, at string) {
	if f != nil && f.Compared && d.source == fromCaller {
		v = d.compared(f, v)
	}
	raw := v.Append(nil)
	if f != nil && f.Max > 0 && int64(len(raw)) > f.maxAt(d.level) {
		detail := "must have at most " + strconv.FormatInt(f.maxAt(d.level), 10) + " bytes in canonical form"
		if d.level < f.Widened {
			detail += " below feature level " + strconv.FormatUint(f.Widened, 10)
		}
		d.report(at, string(fault.PayloadTooLarge), detail)
		return
	}
	into.SetBytes(raw)
}

// stored returns the form in which a text is stored.
func (d *decoder) stored(f *Field, text string) string {
	if f == nil || !f.Compared || d.source != fromCaller {
		return text
	}
	form := canon.NormalizeText(text)
	if form != text && d.entityExists(f, text) {
		return text
	}
	return form
}

// entityExists reports whether text is the name of an existing entity of the kind f.Names.
func (d *decoder) entityExists(f *Field, text string) bool {
	return f.Names != "" && slices.ContainsFunc(d.exists, func(has Exists) bool { return has(f.Names, text) })
}

// compared returns v with every text in its stored form. Member names are unchanged.
func (d *decoder) compared(f *Field, v canon.Value) canon.Value {
	v.Text = d.stored(f, v.Text)
	v.Elems, v.Members = slices.Clone(v.Elems), slices.Clone(v.Members)
	for i := range v.Elems {
		v.Elems[i] = d.compared(f, v.Elems[i])
	}
	for i := range v.Members {
		v.Members[i].Value = d.compared(f, v.Members[i].Value)
	}
	return v
}
