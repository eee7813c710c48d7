// No manual has an example for the module of weir sdk go. This program was written for the module of release 0.11.1.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"weir"
)

func main() {
	ctx := context.Background()
	store := weir.New(os.Getenv("WEIR_SERVER"), os.Getenv("WEIR_TOKEN"))

	note, err := store.Object.Create(ctx, weir.ObjectCreateInput{Type: "note", Data: map[string]any{"title": "draft"}})
	fmt.Println(string(note.Data), err)

	update := weir.ObjectUpdateInput{ID: note.ID, Data: map[string]any{"title": "final"}, Version: weir.Some(note.Version)}
	note, err = store.Object.Update(ctx, update)
	fmt.Println(note.Version, err)

	var problem *weir.Problem
	_, err = store.Object.Update(ctx, update)
	fmt.Println(errors.As(err, &problem), problem.Status, problem.Code)

	page, err := store.Object.List(ctx, weir.ObjectListInput{Type: "note"})
	fmt.Println(len(page.Items), page.HasMore, err)
}
