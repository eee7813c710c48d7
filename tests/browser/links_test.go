//go:build e2e

package browser_test

import (
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
)

var linksPerKind = flag.Int("links", 0, "also follow this many links of each kind from each kind of screen")

// testLinks follows the links and uses the controls that the console offers to users with few rights. None may lead
// to a refusal, which would also be an entry in the audit trail.
func (g *gallery) testLinks(t *testing.T) {
	for name, u := range map[string]user{"member": g.member, "auditor": g.auditor, "owner": g.owner} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			refusals := "/v1/audit/entries?outcome=denied&order=-sequence&actor_id=" + u.id
			before := len(g.auditor.items(t, refusals))
			p := newPage(t, g.store)
			p.signInWithKey(u, "/")
			p.countCalls()
			c := crawler{page: p, gallery: g, seen: map[string]int{}, queue: []link{{Path: "/"}, {Path: "/?at=" + g.past}}}
			if u == g.auditor {
				c.queue = append(c.queue, link{Path: "/access?principal=" + g.member.id + "&at=" + g.past})
			}
			c.run()
			if after := g.auditor.items(t, refusals); len(after) != before {
				t.Errorf("the console has caused %d refusals, the last one is %v", len(after)-before, after[0])
			}
		})
	}
	t.Run("own entries", func(t *testing.T) {
		p := newPage(t, g.store)
		p.signInWithKey(g.member, "/audit?operation=key.create")
		p.waitText("tbody", "Bob Tanaka")
		if actors := slices.Compact(p.texts(".deed > bdi:first-child")); len(actors) != 1 {
			t.Errorf("the member sees entries of %q", actors)
		}
	})
}

// link is an address below the console, with the screen that offers it.
type link struct {
	Path string `json:"path"`
	// Operation is the operation of the entry, in lists of entries.
	Operation string `json:"operation"`
	from      string
}

type crawler struct {
	*page
	gallery *gallery
	queue   []link
	// seen counts addresses, kinds of links, and kinds of controls.
	seen map[string]int
	// checked is the number of requests whose status was checked.
	checked int
}

const offeredLinks = `[...document.querySelectorAll("main a, #screens a, #account a")].filter((a) => a.href.startsWith($1 + "/")).map((a) =>
	({ path: a.href.slice($1.length), operation: a.pathname.includes("/audit/") ? a.closest("tr")?.cells[1].textContent ?? "" : "" }))`

// useControl uses the first control whose kind is new on this kind of screen, and returns its description.
const useControl = `(() => {
	const used = (window.used ??= new Set());
	const nameOf = (select) => select.ariaLabel ?? select.labels[0].firstChild.textContent;
	for (const e of document.querySelectorAll("main :is(button, select option, summary), .split .opens")) {
		const kind = $1 + " " + (e.matches("option") ? nameOf(e.closest("select")) + (e.index > 0) : e.className + e.parentElement.className);
		if (used.has(kind) || e.selected || e.hidden || /^(Copy|Download|Mark|Upload|Move to)/.test(e.ariaLabel ?? e.textContent)) continue;
		used.add(kind);
		if (e.matches("option")) e.selected = true, e.dispatchEvent(new Event("change", { bubbles: true }));
		else e.click();
		return kind;
	}
	return "";
})()`

// kind returns the screen of an address, its tab, and whether it has a moment. Objects with unusual rights are kinds of their own.
func (c *crawler) kind(path string) string {
	g := c.gallery
	screen, rest, _ := strings.Cut(strings.NewReplacer(g.unshared, "unshared", g.deleted, "deleted").Replace(path), "?")
	query, _ := url.ParseQuery(rest) // the console has encoded it
	return variable.ReplaceAllString(fmt.Sprint(screen, query.Get("tab"), query.Get("object"), query.Has("at")), "")
}

func (c *crawler) run() {
	visits := 0
	for ; visits < len(c.queue); visits++ {
		l := c.queue[visits]
		c.visit(l.Path)
		c.collect(l.Path, "the link on "+l.from)
		screen, _, _ := strings.Cut(variable.ReplaceAllString(l.Path, ""), "?")
		for {
			control := eval[string](c.page, useControl, screen)
			if control == "" {
				break
			}
			c.collect(l.Path, "the control "+control)
		}
	}
	c.t.Logf("followed %d links", visits)
	if visits < 20 {
		c.t.Error("too few links were found")
	}
}

// collect checks the responses since its last call, and adds the links of the screen to the queue.
func (c *crawler) collect(path, cause string) {
	c.waitIdle()
	requests := c.requests("/v1/")
	for _, r := range requests[c.checked:] {
		if strings.HasSuffix(r.url.Path, c.gallery.deleted+"/files") {
			continue // the past does not show that the object is deleted now, and its owner is not refused
		}
		if r.status >= http.StatusBadRequest && r.status < http.StatusInternalServerError && r.status != http.StatusUnauthorized {
			c.t.Errorf("%s, after %s: %v", path, cause, r)
		}
	}
	c.checked = len(requests)
	if failures := c.texts(".failure"); len(failures) > 0 {
		c.t.Errorf("%s, after %s: %q", path, cause, failures)
	}
	for _, l := range eval[[]link](c.page, offeredLinks, c.base) {
		kind := "kind " + c.kind(l.Path)
		pair := c.kind(path) + " " + kind + l.Operation
		if c.seen[l.Path] > 0 || (c.seen[kind] > 0 && c.seen[pair] >= *linksPerKind) {
			continue
		}
		c.seen[l.Path]++
		c.seen[kind]++
		c.seen[pair]++
		l.from = path
		c.queue = append(c.queue, l)
	}
}
