package shellquote

import "runtime"

// ShellCommand returns the command that runs a line in the system's shell: sh, or cmd.exe on Windows.
func ShellCommand(line string) []string {
	if runtime.GOOS == "windows" {
		return []string{"cmd.exe", "/d", "/s", "/c", line}
	}
	return []string{"sh", "-c", line}
}
