// Package systemd (not for other programs) tests the units in scripts/examples under real systemd, in a Debian guest
// that QEMU emulates. It tests the container images under Docker in the same guest, which has no network device.
// 'make systemd' and 'make images' build the guest and run one test each.
package systemd
