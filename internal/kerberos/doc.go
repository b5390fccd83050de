// Package kerberos logs a client in to ZooKeeper servers with SASL GSSAPI (RFC 4752), from a keytab or a
// ticket cache.
//
// The library has the ciphers, the tokens and the keytab format. This package reads krb5.conf and ticket
// caches, and talks to the KDC: the library refuses or misreads files that kinit accepts, allocates
// whatever a length asks for, and turns the KDC's error codes into text.
package kerberos
