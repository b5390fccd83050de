// Package hosts (not for other programs) checks zooctl's main promises on Linux hosts that differ from a developer's
// machine: an emulated arm64 machine, an imitation of Linux 3.10, and a system that has only BusyBox. 'make hosts'
// runs the tests.
//
// The nightly survey checks locks, jobs, workers, logins, the shell and local clusters on each host:
//
//   - arm64 is Debian 12's kernel under QEMU. The GitHub workflow has a separate job for real hardware.
//   - Linux 3.10, as in RHEL 7, is a current kernel that rejects the newer system calls. It also has hidepid=2 and
//     noexec directories.
//   - The BusyBox system runs directly, as a user without a name.
//
// No test runs on a real old kernel, or under gVisor, qemu-user, WSL 1 or Rosetta.
//
// boot.sh creates a host, init.sh is the host's first process, and survey.sh contains the checks. No host has a route
// to the outside.
package hosts
