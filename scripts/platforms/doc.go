// Package platforms (not for other programs) contains end-to-end tests of behaviour that depends on the operating
// system. The tests need no external programs, so they run on Linux, macOS and Windows. The shell scripts in this
// directory emulate macOS and Windows on Linux, and select these tests by the prefix TestPlatform_.
package platforms
