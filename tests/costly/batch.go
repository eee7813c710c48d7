package costly

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Operation is an item of a batch, with its input in JSON.
type Operation struct{ Name, Input string }

func operation(name, format string, args ...any) Operation {
	return Operation{name, fmt.Sprintf(format, args...)}
}

// Batch is a list of operations that succeed or fail together.
type Batch []Operation

// Body returns the batch as the body of POST /v1/batch.
func (b Batch) Body() string {
	items := make([]string, len(b))
	for i, o := range b {
		items[i] = `{"op":"` + o.Name + `","input":` + o.Input + `}`
	}
	return `{"operations":[` + strings.Join(items, ",") + `]}`
}

// Send runs a batch, and returns the body of the response or the reason why it was not accepted.
type Send func(b Batch) ([]byte, error)

// result contains the members of results that later calls need.
type result struct {
	ID            string   `json:"id"`
	OwnerID       string   `json:"owner_id"`
	CreatedAt     string   `json:"created_at"`
	Items         []result `json:"items"`
	WouldRollback []string `json:"would_rollback"`
}

// setup creates records. After an error, further calls do nothing.
type setup struct {
	send Send
	err  error
}

// run sends operations as a batch, and returns the result of the first.
func (s *setup) run(operations ...Operation) result {
	if s.err != nil {
		return result{}
	}
	var response struct{ Results []result }
	body, err := s.send(operations)
	if err == nil {
		err = json.Unmarshal(body, &response)
	}
	if err != nil {
		s.err = fmt.Errorf("%s: %w", operations[0].Name, err)
		return result{}
	}
	return response.Results[0]
}

// objects creates objects in one call, in an environment unless that is empty.
func (s *setup) objects(count int, environment string) []result {
	members := `"items":[` + strings.Join(slices.Repeat([]string{`{"type":"note","data":{}}`}, count), ",") + `]`
	if environment != "" {
		members += `,"environment_id":"` + environment + `"`
	}
	return s.run(operation("object.create_many", "{%s}", members)).Items
}

// pipeline creates a scope, and in it a pipeline with the stage ready.
func (s *setup) pipeline() (scope, pipeline string) {
	scope = s.run(operation("scope.create", `{"name":"costly"}`)).ID
	return scope, s.run(operation("pipeline.create", `{"name":"costly","scope_id":%q,"stages":[{"name":"ready"}]}`, scope)).ID
}
