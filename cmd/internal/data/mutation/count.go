package mutation

import "strconv"

// Znodes formats a count as "1 znode" or "N znodes".
func Znodes(n int) string {
	if n == 1 {
		return "1 znode"
	}
	return strconv.Itoa(n) + " znodes"
}
