package platforms

import "testing"

// TestSystemLockHoldPointsToWSLBeforeItAsksForAProcess checks that 'lock hold' suggests WSL instead of reporting the
// missing --pid flag.
func TestSystemLockHoldPointsToWSLBeforeItAsksForAProcess(t *testing.T) {
	u := newUser(t, 0)
	u.assertContains(u.run(69, "", "lock", "hold", "/l"), "WSL")
}

// TestSystemAScriptIsSaidToNeedItsInterpreter checks the hint for a PowerShell script that is run without an
// interpreter.
func TestSystemAScriptIsSaidToNeedItsInterpreter(t *testing.T) {
	u := newUser(t, 0)
	u.write("test.ps1", "Write-Output hello\r\n")
	u.assertContains(u.run(126, "", "cluster", "run", "-n", "1", "--", `.\test.ps1`), "put its interpreter before it")
}
