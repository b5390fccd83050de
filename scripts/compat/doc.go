// Package compat shows that what worked with a release works today: Go programs that use its
// packages, scripts that use its commands, all that it has stored, and its program beside today's
// on one ensemble. 'make compat' runs the tests.
//
// The scripts, help, manual and program of a release come from the repository's history. testdata/released
// has the rest: from record.sh the data of each release and the API of the newest, and the lists of what has
// changed on purpose. The folder idioms has what users type; a break that no test has found adds to it.
package compat
