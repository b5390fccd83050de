// Package javaconf parses the settings of ZooKeeper's Java clients and servers: properties files, JVM flags
// and JAAS files. It understands both ZooKeeper's and Kafka's key names.
//
// A security setting is either applied or rejected, because ignoring one could result in an unencrypted or
// unauthenticated connection. Errors include the file and line, but never a password.
//
// The package does not open files itself; the caller supplies a function that reads them.
package javaconf
