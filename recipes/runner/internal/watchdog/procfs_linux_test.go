package watchdog

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestBothWaysToListChildrenFindOne(t *testing.T) {
	child := exec.Command("sleep", "1000")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer child.Wait()
	defer child.Process.Kill()
	want := []int{child.Process.Pid}
	if got := snapshotChildren()(os.Getpid()); !slices.Equal(got, want) {
		t.Errorf("a scan finds %v, want %v", got, want)
	}
	if got := Children(os.Getpid()); !slices.Equal(got, want) {
		t.Errorf("Children finds %v, want %v", got, want)
	}
}

func TestJobInAnotherControlGroupIsNotPartOfTheUnit(t *testing.T) {
	const unit = "1:cpu:/\n0::/system.slice/job.service\n"
	for groups, want := range map[string]bool{
		unit: true,
		"1:cpu:/low\n0::/system.slice/job.service/step\n": true,
		"1:cpu:/\n0::/user.slice/session-7.scope\n":       false,
		"1:cpu:/\n0::/system.slice/job.service-2.scope\n": false,
		"1:cpu:/\n0::/\n": false,
		"":                false, // a hidden process
	} {
		if got := isWithinCgroups([]byte(groups), []byte(unit)); got != want {
			t.Errorf("%q: %v", groups, got)
		}
	}
	if !isInOwnUnit(os.Getpid()) {
		t.Error("this process is outside its own unit")
	}
}

// FuzzProcessName: a process chooses its own name, which must not pass for its other fields.
func FuzzProcessName(f *testing.F) {
	for _, name := range []string{"sleep", "", "a) Z 1 1 (", "x\n)"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		parseStat([]byte(name))
		p, ok := parseStat([]byte("7 (" + name + ") S 5 6" + strings.Repeat(" 1", 45) + "\n"))
		if !ok || p.PID != 7 || p.Name != name || p.Parent != 5 || p.Group != 6 || p.isZombie {
			t.Errorf("%+v %v", p, ok)
		}
	})
}
