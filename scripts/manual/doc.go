// Package manual tests that what the manual shows is what zooctl does.
package manual
