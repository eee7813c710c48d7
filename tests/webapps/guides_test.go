//go:build e2e

package webapps_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Debian has only a part of the types of Express.
const expressTypes = `
declare module "express" {
    interface Request extends Express.Request { headers: Record<string, string>; params: Record<string, string> }
    interface Response { statusCode: number; setHeader(name: string, value: string): void; end(body: string): void; json(body: unknown): void }
    type Handler = (request: Request, response: Response, next: (error?: unknown) => void) => void;
    type ErrorHandler = (error: unknown, request: Request, response: Response, next: (error?: unknown) => void) => void;
    export default function express(): { use(handler: Handler | ErrorHandler): void; get(path: string, ...handlers: Handler[]): void };
}
`

// TestTypeScriptGuides compiles the examples of the guides, and runs the first two.
func TestTypeScriptGuides(t *testing.T) {
	t.Parallel()
	p := newProject(t, 1)
	page := slices.Concat(readFile(t, "../../docs/tasks/clients/typescript.md"), readFile(t, "../../docs/tasks/clients/browser.md"))
	var files []string
	for i, example := range regexp.MustCompile("(?s)```ts\n(.*?)```").FindAllSubmatch(page, -1) {
		files = append(files, fmt.Sprintf("example%d.mts", i))
		p.write(t, files[i], string(example[1]))
	}
	p.compile(t, files...)

	if out := p.run(t, "node", "example0.mjs"); !strings.HasPrefix(out, "hello\ndraft\nobject.created obj_") {
		t.Errorf("the example prints %q", out)
	}
	p.run(t, "node", "example1.mjs")
}

// compile checks the types of some files, and writes their JavaScript beside them.
func (p *project) compile(t *testing.T, files ...string) {
	t.Helper()
	p.write(t, "express.d.ts", expressTypes)
	const tsc = "tsc --strict --target es2022 --module es2022 --moduleResolution node --skipDefaultLibCheck express.d.ts"
	p.run(t, append(strings.Fields(tsc), files...)...)
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	check(t, err)
	return content
}
