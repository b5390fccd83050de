package watch

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ErrCondition means that a condition is invalid.
var ErrCondition = errors.New("bad condition")

// Condition is a predicate on a znode or an event, such as "children>=3". See [ParseCondition].
type Condition struct {
	text               string
	field, op, operand string
	holds              func(z Znode, event Kind) bool
}

var conditionFields = map[string]func(z Znode, event Kind) string{
	"event":    func(_ Znode, k Kind) string { return string(k) },
	"path":     func(z Znode, _ Kind) string { return z.Path },
	"value":    func(z Znode, _ Kind) string { return string(z.Data) },
	"version":  func(z Znode, _ Kind) string { return strconv.Itoa(int(z.Stat.Version)) },
	"size":     func(z Znode, _ Kind) string { return strconv.Itoa(int(z.Stat.DataLength)) },
	"children": func(z Znode, _ Kind) string { return strconv.Itoa(int(z.Stat.NumChildren)) },
}

// ParseCondition parses a condition of the form FIELD OPERATOR OPERAND, such as "value=ready". The fields are
// event, path, value, version, size and children. The operators are =, !=, ~ (matches a regular expression)
// and, for numbers, <, <=, > and >=.
func ParseCondition(text string) (Condition, error) {
	bad := func(format string, args ...any) (Condition, error) {
		return Condition{}, fmt.Errorf("%w %q: %s", ErrCondition, text, fmt.Sprintf(format, args...))
	}

	at := strings.IndexAny(text, "=!~<>")
	if at < 0 {
		return bad("expected a field, an operator and a value, such as version=3 (operators: = != ~ < <= > >=)")
	}

	name := strings.TrimSpace(text[:at])
	field := conditionFields[name]
	if field == nil {
		return bad("expected event, path, value, version, size or children before %q", text[at:at+1])
	}

	op := text[at : at+1]
	if at+1 < len(text) && text[at+1] == '=' && op != "=" && op != "~" {
		op = text[at : at+2]
	}
	operand := text[at+len(op):]
	if n, err := strconv.Atoi(strings.TrimSpace(operand)); err == nil && op != "~" && isNumeric(name) {
		operand = strconv.Itoa(n)
	}

	c := Condition{text: text, field: name, op: op, operand: operand}
	switch op {
	case "=":
		c.holds = func(z Znode, k Kind) bool { return field(z, k) == operand }
	case "!=":
		c.holds = func(z Znode, k Kind) bool { return field(z, k) != operand }
	case "!":
		return bad(`unknown operator "!": use "!="`)
	case "~":
		re, err := regexp.Compile(operand)
		if err != nil {
			return bad("%v", err)
		}
		c.holds = func(z Znode, k Kind) bool { return re.MatchString(field(z, k)) }
	default:
		want, err := strconv.Atoi(strings.TrimSpace(operand))
		if err != nil {
			return bad("%q is not a number", operand)
		}
		c.holds = func(z Znode, k Kind) bool {
			have, err := strconv.Atoi(field(z, k))
			return err == nil && compareNumbers(have, op, want)
		}
	}
	return c, nil
}

func compareNumbers(a int, op string, b int) bool {
	switch op {
	case "<":
		return a < b
	case "<=":
		return a <= b
	case ">":
		return a > b
	}
	return a >= b
}

func isNumeric(field string) bool {
	return field == "version" || field == "size" || field == "children"
}

// mentionsKind reports whether the condition explicitly asks for events of kind k.
func (c Condition) mentionsKind(k Kind) bool {
	return c.field == "event" && (c.op == "=" || c.op == "~") && strings.Contains(c.operand, string(k))
}

// Check returns an error if a watch with opts can never satisfy the condition, or if the condition is
// probably a typo. The error suggests a correction.
func (c Condition) Check(opts Options) error {
	bad := func(format string, args ...any) error {
		return fmt.Errorf("%w %q: %s", ErrCondition, c.text, fmt.Sprintf(format, args...))
	}

	isEquality := c.op == "=" || c.op == "!="
	meant := strings.TrimSpace(strings.TrimPrefix(c.operand, "="))
	_, notNumber := strconv.Atoi(c.operand)
	fulfils := func(k Kind) bool { return c.holds(Znode{}, k) }

	switch {
	case isEquality && meant != c.operand && (c.operand[0] == '=' || c.operand[0] == ' '):
		return bad("unexpected %[4]q after the operator; did you mean '%[1]s%[2]s%[3]s'? To match a %[1]s that begins with that character, use ~ and a regular expression", c.field, c.op, meant, c.operand[:1])
	case isEquality && isNumeric(c.field) && notNumber != nil:
		return bad("%q is not a number", c.operand)
	case c.field == "event" && (!slices.ContainsFunc(AllKinds(), fulfils) || (isEquality && !slices.Contains(AllKinds(), Kind(c.operand)))):
		return bad("valid event kinds are created, changed, deleted, children, denied and gap")
	case c.field == "path" && !isEquality && c.op != "~":
		return bad("paths cannot be compared numerically: use =, != or ~")
	case c.field == "path" && c.op == "=" && !opts.includes(c.operand):
		return bad("that znode is not being watched; specify the absolute path of a watched znode, or add -r to watch descendants")
	}
	return nil
}

// Valued reports whether the condition tests the znode's value, which requires Options.Values.
func (c Condition) Valued() bool { return c.field == "value" }

// String returns the condition as it was written.
func (c Condition) String() string { return c.text }

// Of reports whether event e satisfies the condition. For a deletion, it tests the znode's last known state.
func (c Condition) Of(e Event) bool {
	z := Znode{e.Path, e.Stat, e.Data}
	if e.Kind == Deleted {
		z.Data = e.Before
	}
	return c.holds(z, e.Kind)
}
