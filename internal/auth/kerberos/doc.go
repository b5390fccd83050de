// Package kerberos authenticates a client to ZooKeeper servers with SASL GSSAPI (RFC 4752), using a keytab or
// a ticket cache.
//
// A third-party Kerberos library provides the ciphers, the GSSAPI tokens and the keytab format. This package
// reads krb5.conf and ticket caches and talks to the KDC itself, because the library's client falls short.
// That client cannot read common krb5.conf files or KEYRING and KCM caches, does not fall back to the primary
// KDC, gets no referrals from MIT's KDC, and reduces KDC error codes to text.
package kerberos
