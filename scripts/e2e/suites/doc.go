// Package suites (not for other programs) runs the unmodified test suites of the kazoo and go-zookeeper clients
// against the embedded ensemble. Both suites start servers from an Apache ZooKeeper distribution, and are given the
// directory written by 'zooctl server shim' instead.
//
// The table in docs/reference/embedded-server.md lists the tests that do not pass; all others must. An unexpected pass is also
// an error, so that the table stays accurate. Failed tests are retried a few times, because some have races
// of their own.
//
// 'make test-client-suites' runs them. Set ZOOCTL_TEST_CLIENT_SUITES=required where .cache/suites contains
// Python with the packages in requirements.txt. With ZOOCTL_TEST_ENGINE=apache, and ZOOKEEPER_HOME set to a
// directory with a distribution's jars, the suites run on Apache ZooKeeper and are checked against its column
// in the table.
//
// The package also runs Telegraf's parsers on zooctl's output.
package suites
