// Package fleet (not for other programs) tests the long-running commands on several hosts while the network, DNS or
// the ensemble fails. Each fault runs in its own namespaces, which have no outside route. 'make fleet' runs the
// tests.
//
// Set ZOOCTL_TEST_PROGRAM to test another zooctl executable, and ZOOCTL_TEST_LOGS to a directory that should
// receive the commands' logs.
package fleet
