package config

import (
	"errors"
	"strconv"
	"strings"
)

// Size is a number of bytes whose text form is parsed by [ParseSize].
type Size int

// maxSize is the size limit of a frame in ZooKeeper's protocol.
const maxSize = 1<<31 - 1

var errSize = errors.New("not a number of bytes such as 1048575, 0xfffff, 512k or 4m")

// ParseSize parses a positive byte count. Like jute.maxbuffer in Java, it accepts decimal and hexadecimal
// numbers. A decimal number may also have the suffix k, m or g, for powers of 1024.
func ParseSize(s string) (Size, error) {
	base, unit := 16, int64(1)
	digits, isHex := strings.CutPrefix(strings.ToLower(s), "0x")
	if !isHex {
		base = 10
		digits = strings.TrimRight(s, "kKmMgG")
		switch strings.ToLower(s[len(digits):]) {
		case "":
		case "k":
			unit = 1 << 10
		case "m":
			unit = 1 << 20
		case "g":
			unit = 1 << 30
		default:
			return 0, errSize
		}
	}

	n, err := strconv.ParseUint(digits, base, 31)
	if err != nil || n == 0 || int64(n) > maxSize/unit {
		return 0, errSize
	}
	return Size(int64(n) * unit), nil
}

// UnmarshalText parses text with [ParseSize].
func (s *Size) UnmarshalText(text []byte) error {
	v, err := ParseSize(string(text))
	*s = v
	return err
}
