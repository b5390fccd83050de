// Package simtest runs the recipes against an embedded server in one process, on simulated time and a simulated
// network. A seed chooses what the clients do and which faults they meet. The tests of this package state what each
// recipe promises. See docs/simulator.md.
package simtest
