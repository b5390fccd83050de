package spec

import (
	"errors"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/config"
)

// Size returns a flag value that stores a byte count in p. It accepts any integer, or a number with one of
// [config.ParseSize]'s units. The default is initial.
func Size[T int | int64](p *T, initial T) pflag.Value {
	*p = initial
	return sizeValue[T]{p}
}

type sizeValue[T int | int64] struct{ p *T }

func (v sizeValue[T]) Set(text string) error {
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

// parseWithUnit parses a size with a unit suffix, allowing larger values than [config.ParseSize] does.
func parseWithUnit(text string) (int64, error) {
	suffix := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseInt(strings.TrimSuffix(text, suffix), 10, 32)
	unit, unitErr := config.ParseSize("1" + suffix)
	return n * int64(unit), errors.Join(err, unitErr)
}

func (v sizeValue[T]) String() string { return strconv.FormatInt(int64(*v.p), 10) }

func (sizeValue[T]) Type() string { return "size" }
