package znode

import (
	"errors"
	"strconv"

	"github.com/spf13/cobra"
)

// clientAddressHelp is the help text on the requirements for looking up client addresses.
const clientAddressHelp = `To look up client addresses, zooctl needs servers that allow the
four-letter word cons, or --admin-port and an enabled AdminServer.`

// adminPort is the value of --admin-port. Zero means that no AdminServer is queried.
type adminPort int

func (p *adminPort) register(cmd *cobra.Command) {
	cmd.Flags().Var(p, "admin-port", "also look up client addresses through the AdminServers on port `N`, usually 8080")
}

// Set implements pflag.Value.
func (p *adminPort) Set(s string) error {
	n, err := strconv.ParseUint(s, 10, 16)
	if err != nil || n == 0 {
		return errors.New("not a port number between 1 and 65535")
	}
	*p = adminPort(n)
	return nil
}

// String formats p. It returns "" if the port is not set.
func (p *adminPort) String() string {
	if *p == 0 {
		return ""
	}
	return strconv.Itoa(int(*p))
}

// Type returns the type name shown in help.
func (p *adminPort) Type() string { return "port" }
