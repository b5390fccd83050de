// Package hosts checks zooctl's main promises on Linux hosts that differ from a developer's machine: an emulated arm64
// machine, an imitation of Linux 3.10, and a system that has only BusyBox. 'make hosts' runs the tests.
//
// boot.sh creates a host, init.sh is the host's first process, and survey.sh contains the checks. No host has a route
// to the outside.
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package hosts
