package unixcompat

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/ops/find"
)

// FilterByType adds find(1)'s -type test to f. A znode with children counts as a directory, and any other as
// a file.
func FilterByType(f *find.Filter, letter string) error {
	switch letter {
	case "d":
		return f.Children(">0")
	case "f":
		return f.Children("=0")
	}
	return fmt.Errorf("expected d for a znode with children or f for one without, got %q", letter)
}

// FilterByMtime adds find(1)'s -mtime test to f. The age is rounded down to whole days.
func FilterByMtime(f *find.Filter, text string) error {
	sign, days, err := parseCount(text)
	if sign != "-" {
		requireAge(f, sign, 24*60*(days+int64(len(sign))))
	}
	if sign != "+" {
		f.ModifiedAfter(minutesAgo(24 * 60 * (days + 1 - int64(len(sign)))))
	}
	return err
}

// FilterByMmin adds find(1)'s -mmin test to f. If text has no sign, the age is rounded up to whole minutes.
func FilterByMmin(f *find.Filter, text string) error {
	sign, minutes, err := parseCount(text)
	if sign != "-" {
		requireAge(f, sign, minutes-1+int64(len(sign)))
	}
	if sign != "+" {
		f.ModifiedAfter(minutesAgo(minutes))
	}
	return err
}

// requireAge adds the lower limit of an age test. A test such as -mtime 0 selects the newest znodes, so its lower limit
// is no minimum age.
func requireAge(f *find.Filter, sign string, minutes int64) {
	if sign == "" && minutes <= 0 {
		f.NotModifiedSince(minutesAgo(minutes))
	} else {
		f.ModifiedBefore(minutesAgo(minutes))
	}
}

func minutesAgo(n int64) time.Time {
	return time.Unix(time.Now().Unix()-60*n, int64(time.Now().Nanosecond()))
}

var sizeUnits = map[string]int64{"c": 1, "w": 2, "b": 512, "": 512, "k": 1 << 10, "M": 1 << 20, "G": 1 << 30}

// FilterBySize adds find(1)'s -size test to f. Like find, it rounds the size of a value up to whole units before it
// compares:
//
//	2k   1025 to 2048 bytes
//	+2k  more than 2048 bytes
//	-2k  at most 1024 bytes
func FilterBySize(f *find.Filter, text string) error {
	number := strings.TrimRight(text, "cwbkMG")
	unit, known := sizeUnits[text[len(number):]]
	sign, n, err := parseCount(number)

	switch {
	case err != nil || !known:
		return fmt.Errorf("invalid size %q: -size takes +N, -N or N followed by c (bytes), k or M; --size takes a comparison such as '>10k'", text)
	case sign == "+":
		return f.Size(fmt.Sprint(">", n*unit))
	case sign == "-":
		return f.Size(fmt.Sprint("<=", (n-1)*unit))
	}
	return cmp.Or(f.Size(fmt.Sprint(">", (n-1)*unit)), f.Size(fmt.Sprint("<=", n*unit)))
}

// parseCount parses a numeric argument of find(1): +N means more than N, -N less than N, and N exactly N.
func parseCount(text string) (sign string, n int64, err error) {
	digits := strings.TrimLeft(text, "+-")
	sign = text[:len(text)-len(digits)]
	n, err = strconv.ParseInt(digits, 10, 32)
	if err != nil || len(sign) > 1 {
		return "", 0, fmt.Errorf("expected a whole number as +N, -N or N, got %q; for other time formats, use --older or --newer", text)
	}
	return sign, n, nil
}
