// Command serve is the driver that drivers_test.go describes, for the module of weir sdk go. It prints its port.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"reflect"
	"strings"
	"sync"

	"weir"
)

type object = map[string]any

type call struct {
	Client struct {
		ID, Server, Token string
		Options           struct {
			Attempts      int
			WaitForLimits *bool  `json:"wait_for_limits"`
			ForwardedFor  string `json:"forwarded_for"`
		}
	}
	Derive         [][2]string
	Op             string
	Input          map[string]json.RawMessage
	IfMatch        json.RawMessage `json:"if_match"`
	IdempotencyKey json.RawMessage `json:"idempotency_key"`
}

var clients sync.Map

func clientOf(c *call) *weir.Client {
	client, options := weir.New(c.Client.Server, c.Client.Token), c.Client.Options
	if options.Attempts > 0 {
		client.Attempts = options.Attempts
	}
	client.NoLimitWaits = options.WaitForLimits != nil && !*options.WaitForLimits
	client.ForwardedFor = options.ForwardedFor
	kept, _ := clients.LoadOrStore(c.Client.ID, client)
	return kept.(*weir.Client)
}

// sameName reports whether a name in Go stands for one in JSON.
func sameName(inJSON string) func(string) bool {
	return func(inGo string) bool { return strings.EqualFold(inGo, strings.ReplaceAll(inJSON, "_", "")) }
}

func methodOf(client *weir.Client, op string) reflect.Value {
	noun, verb, _ := strings.Cut(op, ".")
	operations := reflect.ValueOf(client).Elem().FieldByNameFunc(sameName(noun))
	for i := range operations.NumMethod() {
		if sameName(verb)(operations.Type().Method(i).Name) {
			return operations.Method(i)
		}
	}
	panic("no method for " + op)
}

func run(ctx context.Context, c *call) (any, error) {
	client := clientOf(c)
	for _, step := range c.Derive { // InBranch is its only derivation
		client = client.InBranch(step[1])
	}
	switch c.Op {
	case "batch":
		var commands []weir.Command
		if err := json.Unmarshal(c.Input["operations"], &commands); err != nil {
			return nil, err
		}
		return client.Batch(ctx, commands, "")
	case "rewrite":
		read, err := client.Object.Get(ctx, weir.ObjectGetInput{ID: strings.Trim(string(c.Input["id"]), `"`)})
		if err != nil {
			return nil, err
		}
		return client.Object.Update(ctx, weir.ObjectUpdateInput{ID: read.ID, Data: read.Data})
	}
	method := methodOf(client, c.Op)
	in := reflect.New(method.Type().In(1)).Elem()
	c.Input["if_match"], c.Input["idempotency_key"] = c.IfMatch, c.IdempotencyKey
	for name, value := range c.Input {
		if value == nil {
			continue
		}
		field := in.FieldByNameFunc(sameName(name))
		if !field.IsValid() {
			return nil, errors.New("no field for " + name)
		}
		if err := json.Unmarshal(value, field.Addr().Interface()); err != nil {
			return nil, err
		}
	}
	results := method.Call([]reflect.Value{reflect.ValueOf(ctx), in})
	err, _ := results[len(results)-1].Interface().(error)
	return results[0].Interface(), err
}

func outcome(output any, err error) object {
	var problem *weir.Problem
	var unreachable *weir.UnreachableError
	switch {
	case err == nil:
		return object{"output": output}
	case errors.As(err, &unreachable):
		return object{"unknown": true}
	case !errors.As(err, &problem):
		return object{"error": err.Error()}
	}
	var pointers []string
	for _, item := range problem.Errors {
		pointers = append(pointers, item.Pointer)
	}
	return object{"problem": object{
		"status": problem.Status, "code": problem.Code, "detail": problem.Detail, "retry_after": problem.RetryAfter, "pointers": pointers,
	}}
}

func main() {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	log.Fatal(http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var c call
		if err := json.NewDecoder(r.Body).Decode(&c); err != nil {
			panic(err)
		}
		json.NewEncoder(w).Encode(outcome(run(r.Context(), &c)))
	})))
}
