// Package compat shows that what worked with a release works today: Go programs that use
// its packages, scripts that use its commands, and all that it has stored. What each release
// did and wrote is in testdata/released/COMMIT, from record.sh. 'make compat' runs the tests.
package compat
