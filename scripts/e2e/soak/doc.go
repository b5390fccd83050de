// Package soak runs a queue, a pool, an election and stable exports together, as zooctl processes on three servers
// that fail at regular intervals. All faults are short enough for leases to survive. 'make soak-services' runs the
// test, which needs Linux.
//
// SOAK_SECONDS sets the duration. At the default of 3600, there is a fault every two minutes and an export every
// minute. Set ZOOCTL_TEST_PROGRAM to test another zooctl executable.
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package soak
