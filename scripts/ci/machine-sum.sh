#!/usr/bin/env bash
# Prints a checksum of the inputs of tests that Go's test cache does not see, because they lie outside the module or
# only reach a child process: the installed programs, the kernel, the user, and the settings of Go and of the tests.
set -u
export LC_ALL=C
IFS=: read -ra directories <<<"$PATH"

# shellcheck disable=SC2010 # only ls prints the times of files in the same way on every system
{
  uname -a
  id
  env | grep -E '^(ZOOCTL_TEST_|GO|TZ=)' | sort

  # Tests never run an installed zooctl. Debian's list of packages also stands for libraries, such as PyYAML.
  ls -lLn "${directories[@]}" /usr/bin /usr/sbin /var/lib/dpkg/status 2>/dev/null | grep -vE '^total | zooctl$'
} | cksum | cut -d' ' -f1
