// Package kdctest gives tests a Kerberos realm on MIT's KDC, which listens on loopback. Nothing reads the
// system's configuration or asks DNS for a KDC.
package kdctest
