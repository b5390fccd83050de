// Package manual tests that the manual matches zooctl's behaviour.
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package manual
