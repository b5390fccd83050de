package pathstats

const (
	longestLiteral = 128 // bytes; it also bounds the memory of a node
	sequenceDigits = 10  // of a sequential znode, and of a time in seconds
	idDigits       = 16  // of a session id; UUIDs and hashes have more
)

// isGenerated reports whether a program has made the name up, so that it needs no siblings to be folded.
func isGenerated(name string) bool {
	if len(name) > longestLiteral {
		return true
	}
	var decimal, hex int // the lengths of the runs that end here
	var hasDigit bool
	for i := range len(name) {
		switch c := name[i]; {
		case isDigit(c):
			decimal, hex, hasDigit = decimal+1, hex+1, true
		case ('a' <= c && c <= 'f') || ('A' <= c && c <= 'F'):
			decimal, hex = 0, hex+1
		case c == '-': // the groups of a UUID
			decimal = 0
		default:
			decimal, hex, hasDigit = 0, 0, false
		}
		if decimal >= sequenceDigits || (hex >= idDigits && hasDigit) {
			return true
		}
	}
	return false
}

// appendStem appends the name with each of its numbers replaced by 0: worker-7 and worker-12 have one stem.
func appendStem(stem []byte, name string) []byte {
	for i := range len(name) {
		switch {
		case !isDigit(name[i]):
			stem = append(stem, name[i])
		case i == 0 || !isDigit(name[i-1]):
			stem = append(stem, '0')
		}
	}
	return stem
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
