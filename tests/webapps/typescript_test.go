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
    export default function express(): { use(handler: Handler): void; get(path: string, ...handlers: Handler[]): void };
}
`

// TestTypeScript compiles the package and the examples of the guide, runs the first example, and then the tests of the client.
func TestTypeScript(t *testing.T) {
	t.Parallel()
	p := newProject(t, 3)
	page, err := os.ReadFile("../../docs/tasks/clients/typescript.md")
	check(t, err)
	p.write(t, "express.d.ts", expressTypes)
	compile := []string{"tsc", "--strict", "--target", "es2022", "--module", "es2022", "--moduleResolution", "node", "--skipDefaultLibCheck", "express.d.ts"}
	for i, example := range regexp.MustCompile("(?s)```ts\n(.*?)```").FindAllSubmatch(page, -1) {
		compile = append(compile, fmt.Sprintf("example%d.mts", i))
		p.write(t, compile[len(compile)-1], string(example[1]))
	}
	p.run(t, compile...)
	if out := p.run(t, "node", "example0.mjs"); !strings.HasPrefix(out, "hello\ndraft\nobject.created obj_") {
		t.Errorf("the example prints %q", out)
	}
	p.run(t, "node", "example1.mjs")

	leader, err := p.Leader(t.Context())
	check(t, err)
	servers := slices.Concat(p.Nodes()[leader:], p.Nodes()[:leader])
	p.env = append(p.env, "WEIR_SERVER="+strings.Join(servers, ","), fmt.Sprint("LEADER_PID=", p.PIDs()[leader]))
	p.run(t, "timeout", "300", "node", "client.test.mjs")
}
