package op

import (
	"encoding"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Form is the JSON type of a value.
type Form uint8

// JSON types. FormJSON is an object with arbitrary members.
const (
	FormObject Form = iota
	FormString
	FormInteger
	FormBoolean
	FormArray
	FormMap
	FormJSON
	FormAny
)

// Shape describes the JSON encoding of a type. Shapes are built once from the Go types of inputs
// and outputs. Operations share them, so they must not be modified.
type Shape struct {
	Form Form
	// Name is the name of the type in API documents; it may be empty.
	Name string
	// Format is the format of a string: id, time or empty.
	Format string
	// Nullable reports whether null is allowed.
	Nullable bool
	// Patch reports whether null and absence differ; see Patch.
	Patch bool
	// Unsigned reports whether an integer must not be negative.
	Unsigned bool
	Fields   []*Field
	Elem     *Shape
	// Columns is the result of Tabular. Table is the result of Listed, or else equal to Columns. Empty means all members.
	Columns, Table []string
	typ            reflect.Type
	// unmarshalsText reports whether the value, without its pointer or Patch, decodes itself from a string.
	unmarshalsText bool
}

// Tabular is implemented by rows of lists with more members than a table can show. Columns returns
// the JSON names of those that the command line shows by default; -o wide shows all. They are also
// the header of an empty list in CSV, so released ones must not change.
//
// A narrow terminal omits the last columns first, but never the first one, name, status and lifecycle.
// NAME! is never omitted either, NAME? appears only if an item has a value for it, and NAME.* stands
// for all members of a member. X_name stands for the IDs in X or X_id, of which the name is enough.
// NAME!=VALUE is never omitted if an item has another value.
type Tabular interface{ Columns() []string }

// Listed is like Tabular, and takes precedence, but has no effect on CSV. So its columns can change.
type Listed interface{ TableColumns() []string }

// Destructive is implemented by inputs of commands that destroy data although their verbs do not show it, so that the
// command line asks for confirmation. Destroys gets the verb, since operations can share an input.
type Destructive interface{ Destroys(verb string) bool }

// Hints declare how the command line treats a member. The forms of the console have the same defaults. They have no effect on the API.
type Hints struct {
	// Words is set for a list of texts without commas, so that one flag can have several.
	Words bool
	// Clear is the help of the flag that sends an empty list; without it, the list has no such flag.
	Clear string
	// Past is set for times and revisions in the past: a duration counts back from now.
	Past bool
	// Selects is set for a principal that selects records: an unknown one selects none, without an error.
	Selects bool
	// Verbatim is set for a secret that keeps its last line end if it has several lines, which OpenSSH requires of a key.
	Verbatim bool
	// On is set for a boolean that is true without its flag. The API leaves it off for programs that are older than the member.
	On bool
	// Default is the value of a text without its flag, as a user would write it. The API has no such default.
	Default string
	// Pairs is set for a JSON object whose flag can also be repeated as PATH=VALUE. It is the kind of the value: a number, or an item of a list.
	Pairs string

	// Completes is the kind of the values that a shell offers: object_type, event_type or cluster_role. Suggest lists the values instead.
	Completes string
	Suggest   []string

	// Brief names the member that stands for this object, or for each object of this list, in a cell of a table.
	Brief string
	// Identifies is set for the member that stands for an entity without id and name.
	Identifies bool
	// Rows is set for a list that is printed like the items of a page.
	Rows bool
	// Title and Show are the heading and the columns of a list that is printed below the items of a page.
	Title string
	Show  []string
	// Section names a member of this object. If it is present, the object is printed as a section and not in one line.
	Section string
}

// Field is a member of an object.
type Field struct {
	Name, Doc string
	*Shape
	// Required members must be present in inputs. Omit reports whether outputs omit the member when
	// it is empty.
	Required, Omit bool
	// Path and Query are the position of the member in an HTTP request. All others are in the body.
	Path, Query bool
	// Header is the HTTP header that carries the member, if any. Several members of tus share Upload-Metadata.
	Header string
	// Whole members are the complete request body, such as a patch.
	Whole bool
	// Prepared members are set by the node that receives the call; callers may not send them.
	// Secret members are never logged. Personal members are secret members that forms may show to
	// the person who enters them, such as an e-mail address.
	Prepared, Secret, Personal bool
	// Unlogged members only concern the node that receives the call, so they need no feature level.
	Unlogged bool
	// Content members become a part of an object. A cluster that seals content keeps them out of the log; see Conceal.
	Content bool
	// Ordered members are JSON whose order of names has a meaning. Clients do not sort them; see Received.
	Ordered bool
	// Compared texts are compared with the texts of other calls, so they are converted by
	// canon.NormalizeText. Names is the kind of entity that the text names, if any. Earlier
	// releases stored names unconverted, so the name of an existing entity is left unchanged.
	Compared bool
	Names    string
	// Segment texts become part of URL paths, so "." and ".." are rejected.
	Segment bool
	// Filter members select by a text. Callers must omit them to select everything: an empty text
	// is rejected. Optional strings in the query of a read are filters unless they are Blank, for
	// which an empty value means the same as none.
	Filter, Blank bool
	// PerPage members of a list apply to one page, and do not select what the list has. Its cursors and its count ignore them.
	PerPage bool
	// Min and Max limit the value of integers, the length of strings in characters, of arrays in
	// items, and of JSON in canonical bytes. A Max of 0 means no limit.
	Min, Max int64
	hasMin   bool
	// Schema is the schema version of the operation that added the member or made it required. Log
	// entries with an earlier schema may omit it. 0 means the first version.
	Schema uint64
	// Since is the feature level from which the member may be sent, if it is newer than the
	// command. Below it, a node may run a binary that does not know the schema.
	Since uint64
	// Only is the verb of the operation that has the member, if several operations share the type.
	Only string
	// Enum lists the allowed strings.
	Enum []string
	// Prefixes lists the allowed id prefixes; "principal" accepts every form of principal id.
	Prefixes []string
	// TakesID is set for a text that can be an ID, and ScopeMembers names the members of JSON that have IDs of
	// scopes. Like an ID, they can refer to an earlier result of a batch.
	TakesID      bool
	ScopeMembers []string
	// Earlier replaces Prefixes or Enum below the feature level Widened, since a node may then run a binary that rejects the other kinds.
	// EarlierMax replaces the Max of JSON in the same way.
	Earlier    []string
	EarlierMax int64
	Widened    uint64
	Hints      Hints
	index      []int
}

// prefixesAt returns the id prefixes that the field allows at a feature level.
func (f *Field) prefixesAt(level uint64) []string {
	if level < f.Widened {
		return f.Earlier
	}
	return f.Prefixes
}

// enumAt returns the strings that the field allows at a feature level; nil for all.
func (f *Field) enumAt(level uint64) []string {
	if f.Enum != nil && level < f.Widened {
		return f.Earlier
	}
	return f.Enum
}

// maxAt returns the bytes of JSON that the field allows at a feature level.
func (f *Field) maxAt(level uint64) int64 {
	if level < f.Widened {
		return f.EarlierMax
	}
	return f.Max
}

// DependsOnLevel reports whether a member at any depth allows more kinds of IDs, more strings or more bytes at a later feature level.
func (s *Shape) DependsOnLevel() bool {
	return slices.ContainsFunc(s.Fields, func(f *Field) bool { return f.Widened > 0 || f.DependsOnLevel() }) || s.Elem != nil && s.Elem.DependsOnLevel()
}

var (
	idType   = reflect.TypeFor[urn.ID]()
	timeType = reflect.TypeFor[state.Time]()
	jsonType = reflect.TypeFor[JSON]()
	rawType  = reflect.TypeFor[Raw]()
	textType = reflect.TypeFor[encoding.TextUnmarshaler]()
)

// schemaNames replaces Go names by released schema names, which must not change.
var schemaNames = strings.NewReplacer("PermissionInfo", "Registered")

// shapes contains the *Shape of each reflect.Type that was needed so far.
var shapes sync.Map

// shapeOf returns the shape of a type. It panics if the type has no JSON encoding.
func shapeOf(t reflect.Type) *Shape {
	s, ok := shapes.Load(t)
	if !ok {
		s, _ = shapes.LoadOrStore(t, newShape(t))
	}
	return s.(*Shape)
}

func newShape(t reflect.Type) *Shape {
	if t.Kind() == reflect.Pointer {
		s := *shapeOf(t.Elem())
		s.Nullable, s.typ = true, t
		return &s
	}
	if reflect.PointerTo(t).Implements(patchType) {
		s := *shapeOf(t.Field(patchValue).Type)
		s.Patch, s.typ = true, t
		return &s
	}
	s := &Shape{Name: schemaNames.Replace(t.Name()), typ: t}
	s.unmarshalsText = t != idType && t != jsonType && reflect.PointerTo(t).Implements(textType)
	switch {
	case t == idType:
		s.Form, s.Format = FormString, "id"
	case t == timeType:
		s.Form, s.Format = FormString, "time"
	case t == jsonType:
		s.Form = FormJSON
	case t == rawType, t == valueType, t == sealedValueType:
		s.Form = FormAny
	case s.unmarshalsText:
		s.Form = FormString
	default:
		s.structure(t)
	}
	return s
}

// inputOf returns the shape of an input type, without the members of other verbs.
func inputOf(t reflect.Type, verb string) *Shape {
	return shapeOf(t).without(func(f *Field) bool { return f.Only != "" && f.Only != verb })
}

// without returns a shape without the members for which omit is true.
func (s *Shape) without(omit func(*Field) bool) *Shape {
	if !slices.ContainsFunc(s.Fields, omit) {
		return s
	}
	rest := *s
	rest.Fields = slices.DeleteFunc(slices.Clone(s.Fields), omit)
	return &rest
}

func (s *Shape) structure(t reflect.Type) {
	switch t.Kind() {
	case reflect.String:
		s.Form = FormString
	case reflect.Bool:
		s.Form = FormBoolean
	case reflect.Int, reflect.Int64, reflect.Int32:
		s.Form = FormInteger
	case reflect.Uint, reflect.Uint64, reflect.Uint32, reflect.Uint16, reflect.Uint8:
		s.Form, s.Unsigned = FormInteger, true
	case reflect.Slice:
		s.Form = FormArray
		// Levels are checked for the members of the input itself only.
		s.Elem = shapeOf(t.Elem()).without(func(f *Field) bool { return f.Since > 0 })
	case reflect.Map:
		s.Form, s.Elem = FormMap, shapeOf(t.Elem())
	case reflect.Interface:
		s.Form = FormAny
	case reflect.Struct:
		s.Form = FormObject
		s.Fields = fieldsOf(t, nil)
		if row, ok := reflect.Zero(t).Interface().(Tabular); ok {
			s.Columns, s.Table = row.Columns(), row.Columns()
		}
		if row, ok := reflect.Zero(t).Interface().(Listed); ok {
			s.Table = row.TableColumns()
		}
	default:
		panic(fmt.Sprintf("op: type %s is not supported in inputs and outputs", t))
	}
}

// fieldsOf returns the members of a struct. index is nil, unless the struct is embedded in another one or included in it.
func fieldsOf(t reflect.Type, index []int) []*Field {
	var fields []*Field
	for i := range t.NumField() {
		f := t.Field(i)
		at := append(append([]int(nil), index...), i)
		if f.Anonymous && f.Tag.Get("json") == "" {
			fields = append(fields, fieldsOf(f.Type, at)...)
			continue
		}

		name, rest, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" {
			continue
		}
		if name == "" {
			panic(fmt.Sprintf("op: %s.%s has no json name", t, f.Name))
		}

		shape := memberShape(&f, index != nil)
		if shape == nil || isOnlyForData(t, &f) {
			continue
		}

		field := &Field{Name: name, Doc: f.Tag.Get("doc"), Shape: shape, Omit: strings.Contains(rest, "omitempty") || strings.Contains(rest, "omitzero"), index: at}
		field.options(f.Tag.Get("op"))
		if field.Patch && (field.Path || field.Query || !field.Omit) {
			panic("op: the Patch field " + name + " must be in the body and have omitzero")
		}
		fields = append(fields, field)
	}
	return fields
}

// flagOptions are the options of the op tag that have no value.
var flagOptions = map[string]func(*Field){
	"":         func(*Field) {},
	"required": func(f *Field) { f.Required = true },
	"path":     func(f *Field) { f.Path, f.Required = true, true },
	"query":    func(f *Field) { f.Query = true },
	"whole":    func(f *Field) { f.Whole = true },
	"prepared": func(f *Field) { f.Prepared = true },
	"secret":   func(f *Field) { f.Secret = true },
	"personal": func(f *Field) { f.Secret, f.Personal = true, true },
	"unlogged": func(f *Field) { f.Unlogged = true },
	"segment":  func(f *Field) { f.Segment = true },
	"filter":   func(f *Field) { f.Filter = true },
	"blank":    func(f *Field) { f.Blank = true },
	"content":  func(f *Field) { f.Content = true },
	"ordered":  func(f *Field) { f.Ordered = true },
	"perpage":  func(f *Field) { f.PerPage = true },
	"takesid":  func(f *Field) { f.TakesID = true },
	"included": func(*Field) {}, // see memberShape
	"ofdata":   func(*Field) {}, // see isOnlyForData

	"words":      func(f *Field) { f.Hints.Words = true },
	"past":       func(f *Field) { f.Hints.Past = true },
	"selects":    func(f *Field) { f.Hints.Selects = true },
	"verbatim":   func(f *Field) { f.Hints.Verbatim = true },
	"on":         func(f *Field) { f.Hints.On = true },
	"identifies": func(f *Field) { f.Hints.Identifies = true },
	"rows":       func(f *Field) { f.Hints.Rows = true },
}

// options parses the op tag: required, path, query, header=Name, whole, prepared, secret, personal, unlogged, content,
// ordered, compared[=entity], segment, filter, blank, perpage, included, min=n, max=n[KiB], schema=n, since=n,
// only=verb, enum=a|b (enum=permission lists all permissions), id=prefix|prefix, below=level:a|b (prefixes or enum) or
// below=level:nKiB, takesid, scopes=a|b. The options for Hints are words, clear=help, past, selects, verbatim, on,
// default=text, pairs=number|item, completes=kind, suggest=a|b, brief=member, identifies, rows, title=heading,
// show=a|b and section=member.
func (f *Field) options(tag string) {
	for o := range strings.SplitSeq(tag, ",") {
		word, value, _ := strings.Cut(o, "=")
		if set, ok := flagOptions[word]; ok {
			set(f)
			continue
		}

		switch word {
		case "compared":
			f.Compared, f.Names = true, value
		case "min":
			f.Min, f.hasMin = size(value), true
		case "max":
			f.Max = size(value)
		case "schema":
			f.Schema = uint64(size(value))
		case "since":
			f.Since = uint64(size(value))
		case "header":
			f.Header = value
		case "only":
			f.Only = value
		case "enum":
			f.Enum = strings.Split(value, "|")
			if value == "permission" {
				f.Enum = slicesx.Strings(Permissions())
			}
		case "id":
			f.Prefixes = strings.Split(value, "|")
		case "scopes":
			f.ScopeMembers = strings.Split(value, "|")
		case "below":
			level, earlier, _ := strings.Cut(value, ":")
			f.Widened = uint64(size(level))
			if strings.HasSuffix(earlier, "KiB") {
				f.EarlierMax = size(earlier)
			} else {
				f.Earlier = strings.Split(earlier, "|")
			}
		default:
			f.setHint(word, value)
		}
	}
}

// setHint sets an option for Hints that has a value.
func (f *Field) setHint(word, value string) {
	switch word {
	case "clear":
		f.Hints.Clear = value
	case "default":
		f.Hints.Default = value
	case "pairs":
		f.Hints.Pairs = value
	case "completes":
		f.Hints.Completes = value
	case "suggest":
		f.Hints.Suggest = strings.Split(value, "|")
	case "brief":
		f.Hints.Brief = value
	case "title":
		f.Hints.Title = value
	case "show":
		f.Hints.Show = strings.Split(value, "|")
	case "section":
		f.Hints.Section = value
	default:
		panic("op: unknown option " + word + " of field " + f.Name)
	}
}

func size(text string) int64 {
	unit := int64(1)
	if t, ok := strings.CutSuffix(text, "KiB"); ok {
		text, unit = t, 1024
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic("op: invalid number in the op tag: " + text)
	}
	return n * unit
}

// Row returns the shape of the items if the shape is a page of a list, and otherwise the shape itself.
func (s *Shape) Row() *Shape {
	if f, ok := s.Field("items"); ok && f.Form == FormArray {
		return f.Elem
	}
	return s
}

// withFilters returns a copy of the input of a read, with Filter set on its optional strings. Without a body, all members are in the
// query.
func (s *Shape) withFilters(bodyless bool) *Shape {
	input := *s
	input.Fields = slices.Clone(s.Fields)
	for i, f := range s.Fields {
		if f.Form == FormString && !f.Required && !f.Blank && !f.Prepared && (f.Query || bodyless) {
			filter := *f
			filter.Filter = true
			input.Fields[i] = &filter
		}
	}
	return &input
}

// Field returns the member with the given name.
func (s *Shape) Field(name string) (*Field, bool) {
	for _, f := range s.Fields {
		if f.Name == name {
			return f, true
		}
	}
	return nil, false
}

// leaks returns the name of a secret field that is not empty, if there is one.
func (s *Shape) leaks(v reflect.Value) (string, bool) {
	for _, f := range s.Fields {
		if f.Secret && !v.FieldByIndex(f.index).IsZero() {
			return f.Name, true
		}
	}
	return "", false
}
