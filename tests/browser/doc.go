// Package browser tests the web console in Chromium, against nodes that run as processes.
//
// The tests run only with a flag:
//
//	go test -tags e2e ./tests/browser -browser
//
// If a test fails, the logs of the nodes and a screenshot of each tab are kept, and the last line contains their path.
package browser
