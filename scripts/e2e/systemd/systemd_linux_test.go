package systemd_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// boot is a shell script that runs a QEMU virtual machine, with $0 as a scratch directory. The VM's clock counts
// instructions (-icount), so a busy host does not cause timeouts in the VM.
const boot = `
guest=../../../.cache/systemd-guest
CGO_ENABLED=0 GOARCH=amd64 go build -o "$0/files/" ../../../cmd/zooctl
cp checks.sh ../../examples/*.service "$0/files"
/sbin/mke2fs -q -t ext4 -d "$0/files" "$0/disk" 200M
exec qemu-system-x86_64 -accel tcg -icount shift=0 -smp 1 -m 1024 -nodefaults -nic none -display none -no-reboot \
	-kernel $guest/kernel -initrd $guest/initrd -snapshot \
	-drive file=$guest/disk,format=raw,if=virtio -drive "file=$0/disk,format=raw,if=virtio" \
	-append 'root=/dev/vda rw console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests systemd.unit=checks.service systemd.mask=getty.target' \
	-serial stdio -serial "file:$0/results"`

// TestExampleUnitFilesPassTheirChecksInASystemdVM boots a virtual machine with systemd, and reports each check in
// checks.sh as a subtest.
func TestExampleUnitFilesPassTheirChecksInASystemdVM(t *testing.T) {
	testkind.Target(t, "systemd")
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Minute)
	defer cancel()
	dir := t.TempDir()
	guest := exec.CommandContext(ctx, "sh", "-ec", boot, dir)
	guest.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	console, err := guest.CombinedOutput()
	results, _ := os.ReadFile(filepath.Join(dir, "results")) // a missing file is reported as an unfinished run
	if err != nil || !strings.Contains(string(results), "@finished") {
		t.Fatalf("the guest did not finish its checks: %v\n%s\n%s", err, console, results)
	}
	checks := regexp.MustCompile(`(?s)@check (\w+)(.*?)@exit (\d+)`).FindAllStringSubmatch(string(results), -1)
	if len(checks) == 0 {
		t.Fatalf("the guest ran no checks:\n%s", results)
	}
	for _, check := range checks {
		name, output, code := check[1], check[2], check[3]
		t.Run(name, func(t *testing.T) {
			if code != "0" {
				t.Errorf("exit code %s, want 0:%s", code, output)
			}
		})
	}
}
