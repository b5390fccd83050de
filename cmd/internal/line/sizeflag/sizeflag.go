// Package sizeflag has the value of a flag that is a number of bytes.
package sizeflag

import (
	"errors"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/config"
)

// New returns a value that stores any integer in p, or one with a unit of [config.ParseSize]. Its default is initial.
func New[T int | int64](p *T, initial T) pflag.Value {
	*p = initial
	return value[T]{p}
}

type value[T int | int64] struct{ p *T }

func (v value[T]) Set(text string) error {
	n, err := strconv.ParseInt(text, 0, 64)
	if err != nil {
		n, err = parseWithUnit(text)
	}
	if err != nil || int64(T(n)) != n {
		return errors.New("not a size such as 4096, 64k or 50M")
	}
	*v.p = T(n)
	return nil
}

// parseWithUnit reads sizes beyond the limit of [config.ParseSize], too.
func parseWithUnit(text string) (int64, error) {
	suffix := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseInt(strings.TrimSuffix(text, suffix), 10, 32)
	unit, unitErr := config.ParseSize("1" + suffix)
	return n * int64(unit), errors.Join(err, unitErr)
}

func (v value[T]) String() string { return strconv.FormatInt(int64(*v.p), 10) }

func (value[T]) Type() string { return "size" }
