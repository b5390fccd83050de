// Package bytesize formats numbers of bytes for people.
package bytesize

import "strconv"

var units = [...]string{"B", "kB", "MB", "GB", "TB"}

// Format returns n in its largest decimal unit: "999 B", "1.5 MB".
func Format(n int64) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10) + " B"
	}
	size := float64(n)
	unit := 0
	for size >= 999.95 && unit < len(units)-1 { // 999.95 would be rounded to 1000.0
		size /= 1000
		unit++
	}
	return strconv.FormatFloat(size, 'f', 1, 64) + " " + units[unit]
}
