// This plugin of Weir posts each of its events to a chat.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
)

func main() {
	log.SetFlags(0)
	node := json.NewDecoder(os.Stdin)
	var in struct {
		Config struct{ URL string }
		Event  struct {
			ID, Type   string
			ActorID    string `json:"actor_id"`
			TargetType string `json:"target_type"`
			TargetID   string `json:"target_id"`
		}
	}
	check(node.Decode(&in))
	e := in.Event
	message, err := json.Marshal(map[string]string{"text": fmt.Sprintf("%s: %s %s by %s", e.Type, e.TargetType, e.TargetID, e.ActorID)})
	check(err)

	// A request is one line. The node replaces {{token}} by the secret. A run can be repeated, so the chat gets a key to detect that.
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{"http": map[string]any{
		"method": "POST", "url": in.Config.URL, "body": string(message),
		"headers": map[string]string{"Authorization": "Bearer {{token}}", "Content-Type": "application/json", "Idempotency-Key": e.ID},
	}}))

	// The result is the response of the chat, or a problem document, which has a code. After a failure, the node runs the hook again.
	var result struct {
		Status       int
		Code, Detail string
	}
	check(node.Decode(&result))
	switch {
	case result.Code != "":
		log.Fatalf("the request failed with %s: %s", result.Code, result.Detail)
	case result.Status/100 != 2:
		log.Fatalf("the chat answered with status %d", result.Status)
	}
	log.Printf("posted %s", e.ID)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
