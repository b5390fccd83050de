package mutation

import "strconv"

// FormatZnodeCount formats a count as "1 znode" or "N znodes".
func FormatZnodeCount(n int) string {
	if n == 1 {
		return "1 znode"
	}
	return strconv.Itoa(n) + " znodes"
}
