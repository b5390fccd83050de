package recipelayout

import "strings"

// marks stand before the sequence number in the queues of locks and elections: those of zooctl, Curator and
// kazoo, and of ZooKeeper's election example ("-n_"). Each is listed before its own suffixes.
var marks = []string{"__READ__lock-", "__READ____lock__", "-lock-", "__lock__", "__rlock__", "__READ__", "__WRIT__", "-latch-", "-lease-", "-n_"}

const digits = "0123456789"

// Split returns the two parts at the end of a name: the mark of the kind of lock, and the sequence
// number. ok is false for other znodes. Every waiter parses the whole queue, for which a regular
// expression is too slow.
func Split(name string) (mark, number string, ok bool) {
	stem := strings.TrimRight(name, digits)
	number = name[len(stem):]
	if mark = markOf(stem); mark != "" && len(number) == 10 {
		return mark, number, true
	}
	stem, negative := strings.CutSuffix(stem, "-")
	if mark = markOf(stem); mark != "" && negative && (len(number) == 9 || len(number) == 10) {
		return mark, "-" + number, true
	}
	return "", "", false
}

// markOf returns the mark at the end of a name without its number, or "".
func markOf(stem string) string {
	for _, mark := range marks {
		if strings.HasSuffix(stem, mark) {
			return mark
		}
	}
	session, isWriteLock := strings.CutPrefix(stem, "x-")
	if stem == "lock-" || (isWriteLock && session != "-" && strings.TrimLeft(session, digits) == "-") {
		return stem
	}
	return ""
}

// IsReader reports whether mark is that of a shared lock.
func IsReader(mark string) bool { return strings.HasPrefix(mark, "__READ__") || mark == "__rlock__" }

// IsPermit reports whether mark is that of a semaphore.
func IsPermit(mark string) bool { return mark == "-lease-" }

// IsCandidate reports whether mark occurs in elections only.
func IsCandidate(mark string) bool { return mark == "-latch-" || mark == "-n_" }

// The folders of a semaphore, as in Curator's InterProcessSemaphoreV2.
const (
	Permits       = "leases" // a znode for each permit that is held, and one for the first waiter
	PermitWaiters = "locks"
)

// KazooWaitersSuffix names the sibling at which clients queue for kazoo's Semaphore.
const KazooWaitersSuffix = "-__lock__"

// Revoke is the data that Curator's Revoker writes to the znode of a holder, to ask for the lock.
const Revoke = "__REVOKE__"

// Asked splits the value of a client's znode into the name of the client, and whether it was asked to release the
// lock. In Curator's own znodes the request replaces the name.
func Asked(data []byte) (who string, yes bool) {
	who, yes = strings.CutSuffix(string(data), Revoke)
	return strings.TrimSuffix(who, "\n"), yes
}

// Party returns what the znodes of one client in a queue have in common: the UUID, or else the whole name. mark
// and number are those of Split.
func Party(name, mark, number string) string {
	id := strings.TrimSuffix(name, mark+number)
	id = strings.TrimPrefix(id, "_c_")
	id = strings.ReplaceAll(id, "-", "")
	if IsHex(id) {
		return id
	}
	return name
}
