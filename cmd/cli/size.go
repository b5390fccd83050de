package cli

import (
	"strconv"

	"github.com/zooctl/zooctl/cmd/config"
)

// byteSize is the value of a flag that is a number of bytes: 1048575, 0xfffff, 4m.
type byteSize config.Size

// Set parses s.
func (n *byteSize) Set(s string) error {
	v, err := config.ParseSize(s)
	if err == nil {
		*n = byteSize(v)
	}
	return err
}

// String formats n, or returns "" if n is zero.
func (n *byteSize) String() string {
	if *n == 0 {
		return ""
	}
	return strconv.Itoa(int(*n))
}

// Type returns the value's type name for help.
func (n *byteSize) Type() string { return "size" }
