package pathstats

const (
	maxLiteralLength = 128 // in bytes; longer names become *, which bounds the size of a trie node
	sequenceDigits   = 10  // length of a sequence number or a Unix timestamp
	idDigits         = 16  // hex digits in a session ID; UUIDs and hashes have more
)

// isGenerated reports whether name looks machine-generated. Such a name becomes * regardless of its siblings.
func isGenerated(name string) bool {
	if len(name) > maxLiteralLength {
		return true
	}

	var decimal, hex int // lengths of the current runs of decimal and hex digits
	var hasDigit bool
	for i := range len(name) {
		switch c := name[i]; {
		case isDigit(c):
			decimal++
			hex++
			hasDigit = true
		case ('a' <= c && c <= 'f') || ('A' <= c && c <= 'F'):
			decimal, hex = 0, hex+1
		case c == '-': // separates the groups of a UUID
			decimal = 0
		default:
			decimal = 0
			hex = 0
			hasDigit = false
		}

		if decimal >= sequenceDigits || (hex >= idDigits && hasDigit) {
			return true
		}
	}
	return false
}

// appendStem appends the stem of name, which is name with each run of digits replaced by 0. For example,
// worker-7 and worker-12 both have the stem worker-0.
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
