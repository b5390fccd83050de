// Package systemd tests the units in scripts/examples under real systemd, in a Debian guest that QEMU emulates.
// The guest has no network device. 'make systemd' builds the guest and runs the test.
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package systemd
