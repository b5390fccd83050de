// Package everyday tests that jobs finish: every command that runs a child, with default flags, many
// processes, and waits and jobs of many seconds. 'make everyday' runs it. ZOOCTL_TEST_PROGRAM names
// another zooctl to test, such as a release.
package everyday
