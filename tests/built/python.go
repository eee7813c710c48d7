package built

import (
	"fmt"
	"os/exec"
	"sync"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

// python is the interpreter that Debian's packages are installed for. The python3 in the path may be another one.
const python = "/usr/bin/python3"

const findModules = `
import importlib.util, sys
names = "django flask fastapi httpx uvicorn pytest ensurepip multipart jinja2 tusclient yaml ruamel".split()
sys.exit(", ".join(name for name in names if not importlib.util.find_spec(name)) or None)
`

var missingModules = sync.OnceValues(func() ([]byte, error) { return exec.Command(python, "-c", findModules).CombinedOutput() })

// Python returns the path of a Python with Django, Flask, FastAPI, httpx, uvicorn, pytest, tuspy, PyYAML and
// ruamel.yaml. Without one, the test fails in CI and is skipped elsewhere.
func Python(tb testing.TB) string {
	tb.Helper()
	if out, err := missingModules(); err != nil {
		skip.Missing(tb, "Python's web frameworks", fmt.Errorf("%s: %w: %s", python, err, out))
	}
	return python
}
