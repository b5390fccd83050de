// Package manual (not for other programs) tests that the manual matches zooctl's behaviour.
package manual
