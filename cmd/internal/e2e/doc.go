// Package e2e contains the tests that run zooctl as a process and span several command groups.
package e2e
