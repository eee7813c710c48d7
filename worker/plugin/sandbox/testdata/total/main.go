// This plugin refuses items with a negative total. As an after-hook it sleeps, makes a request and logs the reply.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

func main() {
	var input struct {
		Hook  string
		Items []struct{ Data struct{ Total float64 } }
	}
	in := bufio.NewReader(os.Stdin)
	line, _ := in.ReadBytes('\n')
	if err := json.Unmarshal(line, &input); err != nil {
		panic(err)
	}
	if input.Hook == "object.created" {
		time.Sleep(5 * time.Millisecond)
		fmt.Println(`{"call":"object.get"}`)
		reply, _ := in.ReadString('\n')
		fmt.Fprint(os.Stderr, reply, len(os.Args), len(os.Environ()))
		return
	}
	refuse := []map[string]any{}
	for i, item := range input.Items {
		if item.Data.Total < 0 {
			refuse = append(refuse, map[string]any{"index": i, "reason": "negative"})
		}
	}
	json.NewEncoder(os.Stdout).Encode(map[string]any{"refuse": refuse})
}
