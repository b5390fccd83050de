package systemd_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/internal/checklog"
)

// boot is a shell script that runs a QEMU virtual machine, with $0 as a scratch directory. The shell code in $1
// adds files to the VM's second disk. The VM's clock counts instructions (-icount), so a busy host does not cause
// timeouts in the VM. AppArmor is off because the VM lacks the tools with which Docker loads its profile.
const boot = `
guest=../../../.cache/systemd-guest
CGO_ENABLED=0 GOARCH=amd64 go build -ldflags '-s -w' -o "$0/files/" ../../../cmd/zooctl
cp assert.sh "$0/files"
(eval "$1")
/sbin/mke2fs -q -t ext4 -d "$0/files" "$0/disk" 200M
exec qemu-system-x86_64 -accel tcg -icount shift=0 -smp 1 -m 1024 -nodefaults -nic none -display none -no-reboot \
	-kernel $guest/kernel -initrd $guest/initrd -snapshot \
	-drive file=$guest/disk,format=raw,if=virtio -drive "file=$0/disk,format=raw,if=virtio" \
	-append 'root=/dev/vda rw console=ttyS0 quiet panic=-1 mitigations=off apparmor=0 cryptomgr.notests systemd.unit=checks.service systemd.mask=getty.target' \
	-serial stdio -serial "file:$0/results"`

// TestExampleUnitFilesPassTheirChecksInASystemdVM boots a virtual machine with systemd, and reports each check in
// checks.sh as a subtest.
func TestExampleUnitFilesPassTheirChecksInASystemdVM(t *testing.T) {
	testkind.Target(t, "systemd")
	runChecks(t, `cp checks.sh ../../examples/*.service "$0/files"`)
}

// TestImagesPassTheirChecksUnderDocker builds and runs both container images as the manual describes, and reports each
// check in images.sh as a subtest.
func TestImagesPassTheirChecksUnderDocker(t *testing.T) {
	testkind.Target(t, "images")
	runChecks(t, `cp images.sh "$0/files/checks.sh"
		cd ../../..
		cp Containerfile docs/guides/install.md docs/guides/server-image.md scripts/release/health-checks.sh "$0/files"
		scripts/release/image.sh "$0/files/dist" amd64 "$0/files/zooctl"
		release=478c3a99 old=$0/files/released # the first release with a server image
		mkdir "$old"
		git archive $release Containerfile LICENSE scripts/release | tar -x -C "$old"
		cp "$(CGO_ENABLED=0 scripts/e2e/compat/build.sh $release)" "$old"
		"$old/scripts/release/image.sh" "$old/dist" amd64 "$old/zooctl"`)
}

// runChecks boots the guest with the files that the shell code in stage provides.
func runChecks(t *testing.T, stage string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Minute)
	defer cancel()

	dir := t.TempDir()
	guest := exec.CommandContext(ctx, "sh", "-ec", boot, dir, stage)
	guest.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	console, err := guest.CombinedOutput()
	results, _ := os.ReadFile(filepath.Join(dir, "results")) // a missing file is reported as an unfinished run
	if err != nil || !checklog.Finished(string(results)) {
		t.Fatalf("the guest did not finish its checks: %v\n%s\n%s", err, console, results)
	}

	checklog.Report(t, string(results))
}
