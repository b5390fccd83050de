// Package everyday (not for other programs) tests that jobs complete under realistic conditions. It exercises every
// command that runs a child process, with default flags, many processes, and waits and jobs that last many seconds.
// 'make test-default-flags' runs the tests. Set ZOOCTL_TEST_PROGRAM to test another zooctl executable, such as a
// release.
package everyday
