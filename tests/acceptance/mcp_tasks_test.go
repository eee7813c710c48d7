//go:build e2e

package acceptance_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"slices"
	"strings"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
)

// toolUser calls tools as a language model does: it knows only tools/list, and has three calls for a task.
type toolUser struct {
	t       *testing.T
	session *sdk.ClientSession
	tools   []*sdk.Tool
	calls   int
}

// use calls the only tool whose description has some words. Like a model behind n8n, it sends an empty string for each
// argument that it does not need, everything else as text, and the ID of the call.
func (u *toolUser) use(words string, arguments object) (out object, more []sdk.Content) {
	u.t.Helper()
	u.calls++
	fitting := slices.DeleteFunc(slices.Clone(u.tools), func(tool *sdk.Tool) bool { return !strings.Contains(tool.Description, words) })
	if len(fitting) != 1 || u.calls > 3 {
		u.t.Fatalf("call %d: %d tools mention %q", u.calls, len(fitting), words)
	}
	sent := object{"toolCallId": "call_1"}
	for name := range fitting[0].InputSchema.(object)["properties"].(object) {
		sent[name] = ""
	}
	for name, value := range arguments {
		if _, listed := sent[name]; !listed {
			u.t.Fatalf("%s lists no argument %s", fitting[0].Name, name)
		}
		sent[name] = asText(u.t, value)
	}
	result, err := u.session.CallTool(u.t.Context(), &sdk.CallToolParams{Name: fitting[0].Name, Arguments: sent})
	if err != nil {
		u.t.Fatal(err)
	}
	text := result.Content[0].(*sdk.TextContent).Text
	if err := json.Unmarshal([]byte(text), &out); err != nil || result.IsError {
		u.t.Fatalf("%s: %v: %s", fitting[0].Name, err, text)
	}
	return out, result.Content[1:]
}

// find returns the items of a list of objects.
func (u *toolUser) find(arguments object) (items []object) {
	u.t.Helper()
	page, _ := u.use("search the objects", arguments)
	for _, item := range page["items"].([]any) {
		items = append(items, item.(object))
	}
	return items
}

func asText(t *testing.T, value any) string {
	t.Helper()
	if text, ok := value.(string); ok {
		return text
	}
	encoded, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(encoded)
}

const (
	ticketType     = "ticket"
	wantedSentence = "A sabbatical gives you ninety days of leave."
	nextSentence   = "It needs the consent of your lead."
	attachedLog    = "tray 2: paper jam\n"
)

// fillHelpDesk creates a handbook of 200 kB, nine open tickets about printers and three others. One ticket has two files.
func fillHelpDesk(t *testing.T, owner person, org string) (screenshot []byte) {
	t.Helper()
	owner.must(t, "PUT", "/v1/contracts/"+ticketType, `{"schema":{"properties":{"status":{"enum":["open","closed"]}}}}`, "Weir-Org", org)
	filler := strings.Repeat("Days of leave are planned with your team. ", 2400)
	owner.must(t, "POST", "/v1/objects", object{"type": "handbook", "data": object{"text": filler + wantedSentence + " " + nextSentence + " " + filler}}, "Weir-Org", org)
	var last any
	for _, title := range append(slices.Repeat([]string{"printer"}, 9), "scanner", "scanner", "scanner on fire") {
		last = owner.must(t, "POST", "/v1/objects", object{"type": ticketType, "data": object{"title": title, "status": "open"}}, "Weir-Org", org)["id"]
	}
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 4, 4))); err != nil {
		t.Fatal(err)
	}
	for key, content := range map[string]string{"error.log": attachedLog, "photo.png": picture.String()} {
		owner.must(t, "PUT", fmt.Sprintf("/v1/objects/%s/files/%s", last, key), content, "Content-Type", "application/octet-stream")
	}
	return picture.Bytes()
}

func TestMCPTasksTakeAtMostThreeCalls(t *testing.T) {
	shareCluster(t)
	alice := user(t, "alice")
	org, _ := alice.found(t)
	screenshot := fillHelpDesk(t, alice, org)
	alice.note(t, object{"title": "printer on fire"}) // the agent does not see personal objects
	session := officialSession(t, cluster.Nodes()[1]+"/mcp", alice.must(t, "POST", "/v1/agents", object{"name": "assistant", "org_id": org})["token"].(string))
	listed, err := session.ListTools(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	task := func(name string, solve func(t *testing.T, u *toolUser)) {
		t.Run(name, func(t *testing.T) { solve(t, &toolUser{t: t, session: session, tools: listed.Tools}) })
	}

	task("find which data exist", func(t *testing.T, u *toolUser) {
		out, _ := u.use("which data exist", nil)
		expect(t, asText(t, out["types"]), `"enum":["open","closed"]`, `"count":12,"type":"`+ticketType, `{"count":1,"type":"handbook"}`)
	})
	task("find a sentence", func(t *testing.T, u *toolUser) {
		hit := u.find(object{"search": "days of sabbatical leave"})[0]
		match := hit["match"].(object)
		around, _ := u.use("Show an object", object{"id": hit["id"], "pointer": match["pointer"], "offset": match["offset"]})
		if match["snippet"] != wantedSentence || !strings.HasPrefix(around["data"].(string), wantedSentence+" "+nextSentence) {
			t.Errorf("%v leads to %.100s", match, around["data"])
		}
	})
	for name, check := range map[string]func(out object, more []sdk.Content) bool{
		"error.log": func(out object, _ []sdk.Content) bool { return out["data"] == attachedLog },
		"photo.png": func(_ object, more []sdk.Content) bool {
			return bytes.Equal(more[0].(*sdk.ImageContent).Data, screenshot)
		},
	} {
		task("read the attachment "+name, func(t *testing.T, u *toolUser) {
			ticket := object{"id": u.find(object{"search": "fire"})[0]["id"]}
			files, _ := u.use("attached", ticket)
			expect(t, asText(t, files["items"]), `"key":"`+name+`"`)
			ticket["key"] = name
			if out, more := u.use("attached", ticket); !check(out, more) {
				t.Errorf("got %v", out)
			}
		})
	}
	task("close nine tickets", func(t *testing.T, u *toolUser) {
		var items []object
		for _, ticket := range u.find(object{"type": ticketType, "filter": "data.title = 'printer'", "fields": "data.status", "limit": 100}) {
			items = append(items, object{"id": ticket["id"], "patch": object{"status": "closed"}})
		}
		u.use("up to 100 objects", object{"items": items})
		if closed := u.find(object{"filter": "data.status = 'closed'"}); len(closed) != 9 {
			t.Errorf("%d tickets are closed", len(closed))
		}
	})
}
