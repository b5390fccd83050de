#!/bin/busybox sh
# shellcheck shell=dash
# init HOST [CHECK…] is PID 1 of a host that boot.sh has created. It sets up the host, and runs the checks of
# survey.sh in the format of scripts/internal/checklog.
[ "$0" = /init ] || { echo "this script changes the system, so run it only through 'make hosts'" && exit 1; }
set -eu
host=$1
shift

# The user has no entry in /etc/passwd, as in a container under OpenShift.
as_user='hostsim user 1000680000'
proc_options=rw
data_options=rw
mask=022
if [ "$host" = linux-3.10 ]; then
  as_user="hostsim linux-3.10 $as_user"
  proc_options=hidepid=2
  data_options=noexec,nosuid,nodev
  mask=077
fi

export PATH=/bin HOME=/home/user
/bin/busybox mkdir -p /proc /dev /tmp /home /work
/bin/busybox mount -t proc -o $proc_options proc /proc
/bin/busybox --install -s /bin
ip link set lo up

mount -t tmpfs -o mode=755 tmpfs /dev
mknod -m 666 /dev/null c 1 3
mknod -m 666 /dev/urandom c 1 9
mknod -m 666 /dev/tty c 5 0
mkdir /dev/pts /dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts /dev/pts
ln -s pts/ptmx /dev/ptmx
ln -s /proc/self/fd /dev/fd

for dir in /tmp /home /dev/shm; do
  mount -t tmpfs -o $data_options tmpfs $dir
done
mount -t tmpfs tmpfs /work

umask $mask
$as_user mkdir $HOME
$as_user zooctl cluster up </dev/null

checks=${*:-$(sed -n 's/^check_\([a-z0-9_]*\)() .*/\1/p' /survey.sh)}
for check in $checks; do
  echo "@check $check"
  code=0
  $as_user timeout -s KILL 300 sh /survey.sh "$check" </dev/null >/tmp/log 2>&1 || code=$?
  cat /tmp/log
  rm /tmp/log
  echo "@exit $code"
done

$as_user zooctl cluster down </dev/null
echo @finished

# The other hosts are PID namespaces, which end with this process.
if [ "$host" = arm64 ]; then poweroff -f; fi
