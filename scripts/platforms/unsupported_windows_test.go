package platforms

import "testing"

// "lock hold" is not supported on Windows. Its error must suggest WSL instead of reporting the missing --pid flag.
func TestPlatform_UnsupportedCommandSuggestsWSL(t *testing.T) {
	u := newUser(t, 0)
	u.assertContains(u.run(69, "", "lock", "hold", "/l"), "WSL")
}

// zooctl cannot execute a .ps1 file directly. The error must tell the user to name the interpreter.
func TestPlatform_PowerShellScriptNeedsExplicitInterpreter(t *testing.T) {
	u := newUser(t, 0)
	u.write("test.ps1", "Write-Output hello\r\n")
	u.assertContains(u.run(126, "", "cluster", "run", "-n", "1", "--", `.\test.ps1`), "put its interpreter before it")
}
