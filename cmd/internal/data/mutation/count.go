package mutation

import "strconv"

// Znodes words a number of znodes for a question or a message.
func Znodes(n int) string {
	if n == 1 {
		return "1 znode"
	}
	return strconv.Itoa(n) + " znodes"
}
