package backupsource

import (
	"fmt"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/blobfs"
)

// Module is the module of a plugin, or the package of a version of a listing.
type Module struct {
	// ID is the plugin or the listing, and Name describes the module in messages.
	ID     urn.ID
	Name   string
	Plugin bool
}

// Modules returns the modules of a state by their references in the file store.
func Modules(v state.View) map[string]Module {
	modules := map[string]Module{}
	for p := range integrations.All(v) {
		if p.Ref != "" {
			modules[p.Ref] = Module{ID: p.ID, Name: fmt.Sprintf("the module of the plugin %s (%s)", p.Name, p.ID), Plugin: true}
		}
	}
	for x := range marketplace.Releases(v) {
		if l, ok := marketplace.Find(v, x.ListingID); ok {
			modules[x.Ref] = Module{ID: l.ID, Name: fmt.Sprintf("version %s of the listing %s (%s)", x.Version, l.Name, l.ID)}
		}
	}
	return modules
}

// Holders returns the IDs of the files, uploads, plugins, listings and objects with cold versions that need some chunks, sorted.
// It reads whole tables.
func Holders(v state.View, chunks backup.ChunkSet) []urn.ID {
	refs := map[string]bool{}
	for part := range chunks {
		if ref := blob.RefOfPart(v, part); ref != "" {
			refs[ref] = true
		}
	}
	ids, named := map[urn.ID]bool{}, map[string]bool{}
	add := func(ref string, id urn.ID) {
		if refs[ref] {
			ids[id], named[ref] = true, true
		}
	}
	for ref, id := range blob.Refs(v) {
		add(ref, id)
	}
	for ref, module := range Modules(v) {
		add(ref, module.ID)
	}
	if len(named) < len(refs) { // the rest are packs
		for x := range objects.AllVersions(v) {
			if cold := x.Body.Cold; cold != nil && chunks[blobfs.PartID(cold.Part)] != 0 {
				ids[x.ObjectID] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(ids))
}
