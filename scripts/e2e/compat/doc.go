// Package compat tests backward compatibility with earlier releases. It covers Go programs that import a
// release's packages, scripts that use its commands, test suites that use its fixtures, the data that it
// stored, and running it alongside the current build on one ensemble. 'make compat' runs the tests.
//
// A release's scripts, help, manual and executable come from the git history. testdata/released contains each
// release's data and the newest release's API, both written by record.sh, and the lists of intentional
// changes. The idioms directory contains typical user commands. Add a case there when a regression escapes
// the tests.
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package compat
