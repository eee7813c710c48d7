package wire

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// The routes of the OpenFeature Remote Evaluation Protocol (OFREP), and the operation that they call.
const (
	OFREPFlagsPath = "/v1/scopes/{id}/ofrep/v1/evaluate/flags"
	OFREPFlagPath  = OFREPFlagsPath + "/{key}"
	OFREPOperation = "flag.evaluate"
)

// OFREPCode is the member of a problem with the error code of OFREP.
const OFREPCode = "errorCode"

// DecodeOFREP returns the targeting key in the body of a request, or an empty text. It ignores all other members.
func DecodeOFREP(body []byte) (targetingKey string, _ *fault.Fault) {
	if len(body) == 0 {
		return "", nil
	}
	request, f := canon.Parse(body)
	if f == nil && request.Kind != canon.Object {
		f = fault.New(fault.MalformedRequest, "the body must be a JSON object with the field context")
	}
	if f != nil {
		return "", f.With(OFREPCode, "PARSE_ERROR")
	}
	context, _ := request.Get("context")
	key, _ := context.Get("targetingKey")
	switch {
	case context.Kind != canon.Null && context.Kind != canon.Object:
		f = fault.Invalid("/context", "must be an object")
	case key.Kind != canon.Null && key.Kind != canon.String, len([]rune(key.Text)) > MaxTargetingKey:
		f = fault.Invalid("/context/targetingKey", "must be a string of at most 1,024 characters")
	default:
		return key.Text, nil
	}
	return "", f.With(OFREPCode, "INVALID_CONTEXT")
}

// MaxTargetingKey is the limit of flag.evaluate for the characters of a targeting key.
const MaxTargetingKey = 1024
