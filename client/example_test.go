package client_test

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/client/files"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
)

// Connect to a store, create an object and read it.
func Example() {
	store := startStore() // a store in this process, with the users alice and bob
	defer store.Stop()
	ctx := context.Background()

	// For a cluster, list the addresses of all nodes.
	c, err := client.New([]string{store.URL}, store.AliceToken)
	if err != nil {
		panic(err)
	}
	defer c.Close()

	note, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "note", Data: op.JSON(`{"title":"draft"}`)})
	if err != nil {
		panic(err)
	}

	stored, err := objects.Get.Call(ctx, c, objects.GetInput{ID: note.ID})
	if err != nil {
		panic(err)
	}

	fmt.Printf("version %d: %s\n", stored.Version, stored.Data)
	// Output: version 1: {"title":"draft"}
}

// Share an object with another user, and revoke the access.
func Example_share() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()
	alice := store.Alice
	bob := store.Bob

	note, err := objects.Create.Call(ctx, alice, objects.CreateInput{Type: "note", Data: op.JSON(`{"title":"plan"}`)})
	if err != nil {
		panic(err)
	}

	// Objects are shared into a scope, whose members can then read them.
	team, err := tenancy.Create.Call(ctx, alice, tenancy.CreateInput{Name: "team"})
	if err != nil {
		panic(err)
	}

	_, err = tenancy.Add.Call(ctx, alice, tenancy.AddInput{ID: team.ID, PrincipalID: "bob", Role: tenancy.Viewer})
	if err != nil {
		panic(err)
	}

	_, err = tenancy.Project.Call(ctx, alice, tenancy.ProjectInput{ID: team.ID, ObjectID: note.ID, Level: "read"})
	if err != nil {
		panic(err)
	}

	shared, err := objects.Get.Call(ctx, bob, objects.GetInput{ID: note.ID})
	if err != nil {
		panic(err)
	}
	fmt.Printf("Bob reads %s\n", shared.Data)

	_, err = tenancy.Remove.Call(ctx, alice, tenancy.RemoveInput{ID: team.ID, PrincipalID: "bob"})
	if err != nil {
		panic(err)
	}

	// An object that the caller cannot read looks like a missing one.
	_, err = objects.Get.Call(ctx, bob, objects.GetInput{ID: note.ID})
	fmt.Println("not found:", fault.Is(err, fault.NotFound))
	// Output:
	// Bob reads {"title":"plan"}
	// not found: true
}

// Undo a change. The rollback adds a version, so the history keeps the mistake.
func Example_undo() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()
	c := store.Alice

	quote, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "quote", Data: op.JSON(`{"price":100}`)})
	if err != nil {
		panic(err)
	}
	before := strconv.FormatUint(c.Revision(), 10)

	_, err = objects.Patch.Call(ctx, c, objects.PatchInput{ID: quote.ID, Patch: op.JSON(`{"price":1}`)})
	if err != nil {
		panic(err)
	}

	_, err = temporal.Create.Call(ctx, c, temporal.CreateInput{Target: string(quote.ID), At: before})
	if err != nil {
		panic(err)
	}

	restored, err := objects.Get.Call(ctx, c, objects.GetInput{ID: quote.ID})
	if err != nil {
		panic(err)
	}

	fmt.Printf("version %d: %s\n", restored.Version, restored.Data)
	// Output: version 3: {"price":100}
}

// Attach a file to an object, and download it.
func Example_files() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()
	c := store.Alice

	invoice, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "invoice", Data: op.JSON(`{}`)})
	if err != nil {
		panic(err)
	}

	content := strings.NewReader("Paid in full.") // or an *os.File
	source := files.Source{Bytes: content, Size: content.Size()}
	_, err = files.Upload(ctx, c, blob.PutInput{ID: invoice.ID, Key: "receipt.txt"}, source)
	if err != nil {
		panic(err)
	}

	download, err := files.Open(ctx, c, blob.GetInput{ID: invoice.ID, Key: "receipt.txt"})
	if err != nil {
		panic(err)
	}
	defer func() { _ = download.Close() }()

	text, err := io.ReadAll(download) // fails unless the bytes match their digest
	if err != nil {
		panic(err)
	}

	fmt.Println(string(text))
	// Output: Paid in full.
}

// Query objects by their data, and iterate over all pages of the result.
func ExamplePages() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()
	c := store.Alice

	for _, data := range []string{`{"total":250}`, `{"total":40}`, `{"total":900}`} {
		_, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "invoice", Data: op.JSON(data)})
		if err != nil {
			panic(err)
		}
	}

	query := objects.ListInput{Type: "invoice", Where: objects.Where{Filter: "data.total > 100"}, Order: "-data.total"}
	for invoice, err := range client.Pages(ctx, c, objects.List, query) {
		if err != nil {
			panic(err)
		}

		fmt.Printf("%s\n", invoice.Data)
	}
	// Output:
	// {"total":900}
	// {"total":250}
}

// Receive the changes of an object as they happen.
func ExampleFollow() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()
	c := store.Alice

	note, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "note", Data: op.JSON(`{"title":"draft"}`)})
	if err != nil {
		panic(err)
	}

	_, err = objects.Patch.Call(ctx, c, objects.PatchInput{ID: note.ID, Patch: op.JSON(`{"title":"final"}`)})
	if err != nil {
		panic(err)
	}

	// Without Since, the stream has only new events.
	stream := events.StreamInput{Filter: events.Filter{TargetID: note.ID, Since: note.CreatedAt}}
	for message, err := range client.Follow(ctx, c, events.Stream, stream) {
		if err != nil {
			panic(err)
		}

		fmt.Println(message.Item.Type, "by", message.Item.ActorID)
		if message.Item.Version == 2 {
			break // the loop would wait for the next change
		}
	}
	// Output:
	// object.created by alice
	// object.updated by alice
}

// Update an object only if it has not changed since it was read.
func ExampleClient_IfMatch() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()
	c := store.Alice

	note, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "note", Data: op.JSON(`{"title":"draft"}`)})
	if err != nil {
		panic(err)
	}

	// Both updates are based on version 1.
	for _, data := range []string{`{"title":"mine"}`, `{"title":"yours"}`} {
		change := objects.UpdateInput{ID: note.ID, Data: op.JSON(data)}
		updated, err := objects.Update.Call(ctx, c.IfMatch(note.Version), change)

		switch {
		case fault.Is(err, fault.VersionConflict):
			fmt.Println("conflict: read the note again")
		case err != nil:
			panic(err)
		default:
			fmt.Println("saved as version", updated.Version)
		}
	}
	// Output:
	// saved as version 2
	// conflict: read the note again
}

// Read an object as it was before a change. At does the same for a time.
func ExampleClient_AtRevision() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()
	c := store.Alice

	note, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "note", Data: op.JSON(`{"title":"draft"}`)})
	if err != nil {
		panic(err)
	}
	created := c.Revision()

	_, err = objects.Patch.Call(ctx, c, objects.PatchInput{ID: note.ID, Patch: op.JSON(`{"title":"final"}`)})
	if err != nil {
		panic(err)
	}

	old, err := objects.Get.Call(ctx, c.AtRevision(created), objects.GetInput{ID: note.ID})
	if err != nil {
		panic(err)
	}

	fmt.Printf("%s\n", old.Data)
	// Output: {"title":"draft"}
}

// Repeat a command safely, for example after the program has crashed.
func ExampleClient_WithIdempotencyKey() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()

	// Store the key before the first attempt, or derive it from the job.
	once := store.Alice.WithIdempotencyKey("order-6f1c2b9e-4d7a-4c55-9a0e-3b8d1f27c640")
	order := objects.CreateInput{Type: "order", Data: op.JSON(`{"item":"lamp"}`)}

	first, err := objects.Create.Call(ctx, once, order)
	if err != nil {
		panic(err)
	}

	second, err := objects.Create.Call(ctx, once, order)
	if err != nil {
		panic(err)
	}

	fmt.Println("same order:", first.ID == second.ID)
	// Output: same order: true
}

// Run several commands in one transaction: all of them take effect, or none.
func ExampleClient_Run_batch() {
	store := startStore()
	defer store.Stop()
	ctx := context.Background()
	c := store.Alice

	lamp, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "product", Data: op.JSON(`{"stock":1}`)})
	if err != nil {
		panic(err)
	}

	take := fmt.Sprintf(`{"id":%q, "if":"data.stock >= 1", "add":{"data.stock":-1}}`, lamp.ID)
	sale := []op.Item{
		{Op: objects.Create.Name, Input: op.JSON(`{"type":"order", "data":{"item":"lamp"}}`)},
		{Op: objects.Modify.Name, Input: op.JSON(take)},
	}

	for range 2 {
		_, err := c.Run(ctx, &op.Call{Items: sale})

		switch {
		case fault.Is(err, fault.PreconditionFailed):
			fmt.Println("out of stock")
		case err != nil:
			panic(err)
		default:
			fmt.Println("sold")
		}
	}

	orders, err := objects.List.Call(ctx, c, objects.ListInput{Type: "order"})
	if err != nil {
		panic(err)
	}

	fmt.Println("orders:", len(orders.Items))
	// Output:
	// sold
	// out of stock
	// orders: 1
}
