// Package e2e contains the tests that span several command groups. Most of them run zooctl as a process.
package e2e
