// Package kerberos logs a client in to ZooKeeper servers with SASL GSSAPI (RFC 4752), from a keytab or a
// ticket cache.
//
// The library has the ciphers, the tokens and the keytab format. This package reads krb5.conf and ticket
// caches, and talks to the KDC. The library's client cannot read common krb5.conf files, nor caches of type
// KEYRING and KCM. It asks no primary KDC, gets no referral from MIT's KDC, and turns the KDC's error codes
// into text.
package kerberos
