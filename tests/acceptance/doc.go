// Package acceptance tests the guarantees of Weir on real nodes over plain HTTP. It contains
// only tests and does not import the tested packages: it runs three processes of the built
// program, sends requests and checks the responses.
package acceptance
