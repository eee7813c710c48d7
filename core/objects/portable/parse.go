package portable

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ParseInput states what the content of a file does not determine. Its members are the flags of weir import.
type ParseInput struct {
	Type          string `json:"type,omitempty" op:"query,max=128" doc:"the type of the objects; for a package, the only type to read"`
	Key           string `json:"key,omitempty" op:"query,max=64" doc:"a unique constraint of the type; the file must have its paths"`
	ScopeID       urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"the scope into which the objects will be shared"`
	EnvironmentID urn.ID `json:"environment_id,omitempty" op:"query,id=env" doc:"the environment in which the objects will be created"`
	Columns       string `json:"columns,omitempty" op:"query,max=32768" doc:"one NAME=PATH:KIND per line; #3 names the third column; the kinds are text, number, boolean, json, date-dmy, date-mdy and skip"`
	Separator     string `json:"separator,omitempty" op:"query,max=8" doc:"the separator of the cells, such as ; or tab; detected if absent"`
	Encoding      string `json:"encoding,omitempty" op:"query,max=64" doc:"the encoding of a file without a byte-order mark; UTF-8, else Windows-1252, if absent"`
	Decimal       string `json:"decimal,omitempty" op:"query,max=8" doc:"the decimal mark of the numbers: a comma or a period"`
	HeaderLine    int    `json:"header_line,omitempty" op:"query,min=0,max=1000000" doc:"the line with the names of the columns; detected if absent"`

	Sheet        string `json:"sheet,omitempty" op:"query,max=128" doc:"the name or the position of a sheet in a workbook"`
	TimeZone     string `json:"time_zone,omitempty" op:"query,max=64" doc:"the zone of times without an offset, or UTC"`
	MatchColumns bool   `json:"match_columns,omitempty" op:"query" doc:"give columns the declared fields they resemble"`
	References   string `json:"references,omitempty" op:"query,max=4096" doc:"one PATH=KEY per line, for targets by key"`
	op.Buffered
}

// ParsedColumn is a column of a table.
type ParsedColumn struct {
	Position int    `json:"position" doc:"the position in the header, from 1"`
	Name     string `json:"name" doc:"the name in the header"`
	Path     string `json:"path" doc:"the field that gets the cells, such as address.city"`
	Pointer  string `json:"pointer" doc:"the JSON Pointer of that field in the errors of an item of object.import"`
	Kind     string `json:"kind" doc:"text, number, boolean, json, date-dmy, date-mdy or skip"`
	Source   string `json:"source" doc:"where the kind comes from: option, contract, objects or cells"`
	Example  string `json:"example" doc:"the beginning of the first cell that is not empty"`
	// TargetKeys is a pointer, so that programs can compare columns.
	TargetKeys *[]string `json:"target_keys,omitempty" doc:"for a reference without IDs: the unique keys of its targets"`
}

// ParsedRow is an item for Import, or the reason why a row is not one.
type ParsedRow struct {
	Line    int    `json:"line" doc:"the line in which the row begins"`
	Type    string `json:"type,omitempty" doc:"in a package: the type of the object"`
	Data    string `json:"data,omitempty" doc:"the content as a JSON text, so that numbers keep their digits in every client; absent with error"`
	Reason  string `json:"reason,omitempty" doc:"in a package: the original author and time"`
	Error   string `json:"error,omitempty" doc:"why the row cannot be imported"`
	Warning string `json:"warning,omitempty" doc:"with key: why the row may miss its object, if the import creates one"`
	Repeats int    `json:"repeats,omitempty" doc:"with key: the line of an earlier row with the same values, into whose object this one is merged"`

	Links *RowLinks `json:"links,omitempty" doc:"how to import a row that refers to other rows; absent for others"`
}

// RowLinks describes a row whose data have placeholders for the IDs of the objects of other rows.
type RowLinks struct {
	Round   int            `json:"round" doc:"send the row after all in lower rounds; rows without links have round 0"`
	Targets map[string]int `json:"targets" doc:"the index in rows for each text in data that stands for an ID"`
	First   string         `json:"first,omitempty" doc:"in a cycle: the data to import in place of data"`
	Patch   string         `json:"patch,omitempty" doc:"in a cycle: the merge patch to send after all rounds"`
}

// Parsed is the output of Parse.
type Parsed struct {
	Format   string         `json:"format" doc:"csv, xlsx, json or package"`
	Encoding string         `json:"encoding" doc:"the encoding in which the file was read"`
	Columns  []ParsedColumn `json:"columns" doc:"the columns of a table"`
	OrgID    urn.ID         `json:"org_id,omitempty" doc:"the organization that the objects will get; absent for personal objects, and if only the key names it"`
	Keys     []string       `json:"keys" doc:"the active unique constraints of the type, which can be the key of the import"`
	Notes    []string       `json:"notes" doc:"what was guessed or skipped, for the user to check"`
	Rows     []ParsedRow    `json:"rows" doc:"all rows, in the order of the file"`

	Sheets   []string          `json:"sheets,omitempty" doc:"the sheets of a workbook"`
	Sheet    string            `json:"sheet,omitempty" doc:"the sheet that was read"`
	Findings []op.GuardFinding `json:"findings,omitempty" doc:"likely mistakes, such as column-similar; absent if none"`
}

// MaxFileBytes is the size of the largest file for Parse, before and after decompression.
const MaxFileBytes = 32 << 20

// Parse reads a file on a node, for clients that do not have the code of weir import.
var Parse = op.NewComposite(Ops, op.Spec[ParseInput, Parsed]{
	Name:    "parse",
	Schema:  2,
	Summary: "Read a CSV, XLSX or JSON file as weir import does, and return its columns and rows.",
	Doc: "The body is the file, which may be compressed with gzip. Nothing is stored; send the rows to object.import. The kinds of the columns come from " +
		"the contracts and objects that you can read. A file can have 32 MiB, 100,000 rows of 1 MiB, and 1,000 columns, and its rows 64 MiB as JSON. " +
		"A workbook can have 32 MiB when it is unpacked. " +
		"An error about a column that lacks a usable name has its position in the field column. " +
		"An error about one of several sheets lists them in the field sheets.",
	Route:   "POST /v1/objects/parse",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.ValidationFailed, fault.PayloadTooLarge, fault.NotFound},
	Cost:    20,
	Example: ParseInput{Type: "note"},
	Result: Parsed{
		Format: "csv", Encoding: "UTF-8", Keys: []string{}, Notes: []string{},
		Columns: []ParsedColumn{{Position: 1, Name: "title", Path: "title", Pointer: "/data/title", Kind: "text", Source: "cells", Example: "draft"}},
		Rows:    []ParsedRow{{Line: 2, Data: `{"title":"draft"}`}},
	},
}, MaxFileBytes)
