//go:build e2e

package browser_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/weir-store/weir/tests/built"
)

var enabled = flag.Bool("browser", false, "run the tests of the console in Chromium")

// patience is the time limit of every wait. It is reached only by tests that fail.
const patience = 45 * time.Second

// plainHost is a name that Chromium resolves to loopback, but does not treat as a secure context.
const plainHost = "weir.test"

var (
	// dir contains the program, the data and logs of all nodes, and screenshots.
	dir string
	// binary is the weir program.
	binary string
	// chromium is the context of the browser process. It is nil if the tests are skipped.
	chromium context.Context
	// skipReason explains why chromium is nil.
	skipReason = "the tests in Chromium run only with -browser"
)

func TestMain(m *testing.M) {
	flag.Parse()
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// run builds the program, starts the browser and runs the tests.
func run(m *testing.M) (code int, err error) {
	if !*enabled {
		return m.Run(), nil
	}
	path, err := findChromium()
	if err != nil {
		if os.Getenv("CI") != "" {
			return 1, err
		}
		skipReason = err.Error()
		fmt.Println("skipped:", skipReason)
		return m.Run(), nil
	}
	if dir, err = os.MkdirTemp("", "weir-browser-"); err != nil {
		return 1, err
	}
	defer func() {
		if code != 0 || err != nil {
			fmt.Fprintln(os.Stderr, "logs and screenshots are kept in", dir)
			return
		}
		err = os.RemoveAll(dir)
	}()
	if binary, err = built.Weir(dir); err != nil {
		return 1, err
	}
	allocator, stop := chromedp.NewExecAllocator(context.Background(), chromiumOptions(path)...)
	defer stop()
	browser, cancel := chromedp.NewContext(allocator)
	defer cancel()
	if err := chromedp.Do(browser); err != nil {
		return 1, fmt.Errorf("start Chromium: %w", err)
	}
	chromium = browser
	return m.Run(), closeWorld()
}

func findChromium() (string, error) {
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errors.New("no browser found; install the package chromium")
}

func chromiumOptions(path string) []chromedp.ExecAllocatorOption {
	options := append(chromedp.DefaultExecAllocatorOptions[:], // they disable background networking
		chromedp.ExecPath(path), chromedp.WindowSize(1280, 900), chromedp.DisableGPU,
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("disable-component-update", true),
		// Each window would otherwise start processes for the toolbar, which cost more than the console.
		chromedp.Flag("disable-features", "Translate,InitialWebUI,WebUIReloadButton,WebUIOmniboxPopup,WebUIOmniboxAimPopup,"+
			"WebUIOmniboxFullPopup,PreloadTopChromeWebUI,SpareRendererForSitePerProcess"),
		chromedp.Flag("disable-gpu-rasterization", true), chromedp.Flag("disable-software-rasterizer", true),
		chromedp.Flag("host-resolver-rules", "MAP "+plainHost+" 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	return options
}

// needBrowser skips a test unless Chromium runs.
func needBrowser(tb testing.TB) {
	tb.Helper()
	if chromium == nil {
		tb.Skip(skipReason)
	}
}

// eventually polls a condition, and reports whether it held within the time limit.
func eventually(holds func() bool) bool {
	deadline := time.Now().Add(patience)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !holds() {
		if (<-tick.C).After(deadline) {
			return false
		}
	}
	return true
}

// until waits for a condition, and ends the test if it does not hold in time.
func until(tb testing.TB, what string, holds func() bool) {
	tb.Helper()
	if !eventually(holds) {
		tb.Fatalf("timed out waiting for %s", what)
	}
}
