package cli

import (
	"strconv"

	"github.com/zooctl/zooctl/cmd/internal/config"
)

// byteSize is the value of a flag that is a number of bytes: 1048575, 0xfffff, 4m.
type byteSize config.Size

// Set parses s.
func (b *byteSize) Set(s string) error {
	v, err := config.ParseSize(s)
	if err == nil {
		*b = byteSize(v)
	}
	return err
}

// String formats b, or returns "" if b is zero.
func (b *byteSize) String() string {
	if *b == 0 {
		return ""
	}
	return strconv.Itoa(int(*b))
}

// Type returns the value's type name for help.
func (b *byteSize) Type() string { return "size" }
