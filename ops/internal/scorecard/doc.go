// Package scorecard tests how the client connects, against modelled servers in simulated time. It is a
// separate package because it replaces the network and the clock of the whole process.
//
// To print the scores, run 'go test -v -run Scorecard' in this directory.
package scorecard
