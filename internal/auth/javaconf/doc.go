// Package javaconf reads the settings of ZooKeeper's Java clients and servers: properties files, JVM flags and
// JAAS files, in the spellings of ZooKeeper and of Kafka.
//
// A security setting is honoured or refused, since a missed key would mean a connection without TLS or without
// an identity. A refusal names the file and the line. No message contains a password.
//
// The package opens no file: the caller passes a function that does.
package javaconf
