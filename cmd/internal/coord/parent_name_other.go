//go:build !darwin

package coord

import (
	"fmt"
	"os"
	"strings"
)

// parentName returns the program name of the parent process, or "" if it is unknown.
func parentName() string {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", os.Getppid())) // only Linux has this file
	return strings.TrimSpace(string(name))
}
