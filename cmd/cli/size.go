package cli

import (
	"strconv"

	"github.com/zooctl/zooctl/cmd/config"
)

// size is the value of a flag that is a number of bytes: 1048575, 0xfffff, 4m.
type size config.Size

// Set parses s.
func (n *size) Set(s string) error {
	v, err := config.ParseSize(s)
	if err == nil {
		*n = size(v)
	}
	return err
}

// String formats n, or returns "" if n is zero.
func (n *size) String() string {
	if *n == 0 {
		return ""
	}
	return strconv.Itoa(int(*n))
}

// Type returns the value's type name for help.
func (n *size) Type() string { return "size" }
