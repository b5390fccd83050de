package fault

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/text/duration"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// Grammar is the syntax of a fault rule, as shown in help and error messages.
const Grammar = "ACTION [OPERATION[,…]] [PATTERN] [once | at N | every N | P%]"

// SyntaxError describes why a fault rule could not be parsed.
type SyntaxError struct {
	Reason  string
	Example string // a correct rule, with the same action if that is known
}

func (e *SyntaxError) Error() string { return e.Reason }

var exampleRules = map[Action]string{
	LoseRequest: "lose-request setData /app/* every 10",
	LoseReply:   "lose-reply create /locks/** once",
	Delay:       "delay 200ms getData,exists /config/** 5%",
	Error:       "error NoAuth write /app/** once",
	Silence:     "silence 30s setData /app/state once",
	Disconnect:  "disconnect 10s getChildren /locks/* at 1",
	Expire:      "expire getChildren /locks/* once",

	SilenceAfter: "silence-after 30s create /leader at 1",
	ExpireAfter:  "expire-after getChildren /locks/* at 1",
}

// Parse parses a fault rule with the syntax in [Grammar]. Any error is a [*SyntaxError].
func Parse(text string) (*Rule, error) {
	p := parser{words: strings.Fields(text)}
	p.rule.Text = strings.Join(p.words, " ")

	for _, step := range []func() error{p.parseAction, p.parseOperations, p.parsePattern, p.parseFrequency, p.expectEnd} {
		if err := step(); err != nil {
			example, ok := exampleRules[p.rule.Action]
			if !ok {
				example = exampleRules[LoseReply]
			}
			return nil, &SyntaxError{err.Error(), example}
		}
	}
	return &p.rule, nil
}

type parser struct {
	words []string // not yet read
	rule  Rule
}

// peek returns the next word without consuming it, or "" at the end of the input.
func (p *parser) peek() string {
	if len(p.words) == 0 {
		return ""
	}
	return p.words[0]
}

func (p *parser) next() string {
	word := p.peek()
	p.words = p.words[min(1, len(p.words)):]
	return word
}

func (p *parser) parseAction() (err error) {
	r := &p.rule
	r.Action = Action(p.next())
	switch r.Action {
	case LoseRequest, LoseReply, Expire, ExpireAfter:
	case Delay, Silence, SilenceAfter, Disconnect:
		if r.Action == Disconnect && !looksLikeTime(p.peek()) {
			break
		}
		word := p.next()
		if r.Time, err = duration.Parse(word); err != nil || r.Time == 0 {
			return fmt.Errorf("%s needs a time greater than zero, got %s", r.Action, quoteWord(word))
		}
	case Error:
		r.Code, err = parseCode(p.next())
	default:
		return fmt.Errorf("the action must be lose-request, lose-reply, disconnect [TIME], delay TIME, error CODE, silence TIME, silence-after TIME, expire or expire-after, got %s", quoteWord(string(r.Action)))
	}

	r.actionText = strings.TrimSpace(strings.TrimSuffix(r.Text, strings.Join(p.words, " ")))
	return err
}

// looksLikeTime reports whether word is meant as a duration, rather than as a later part of a rule.
func looksLikeTime(word string) bool {
	return strings.IndexAny(word, "+-.0123456789") == 0 && !isFrequency(word)
}

// quoteWord quotes a word for an error message. It returns "nothing" for "", which the parser yields at the
// end of the input.
func quoteWord(word string) string {
	if word == "" {
		return "nothing"
	}
	return strconv.Quote(word)
}

// withoutSeparators removes hyphens and underscores, so that "no-node" and "NO_NODE" are accepted for
// "NoNode".
func withoutSeparators(name string) string {
	return strings.NewReplacer("-", "", "_", "").Replace(name)
}

func parseCode(word string) (wire.Code, error) {
	if n, err := strconv.ParseInt(word, 10, 32); err == nil && n < 0 {
		return wire.Code(n), nil
	}
	if code, ok := traffic.CodeByName(withoutSeparators(word)); ok {
		return code, nil
	}
	return 0, fmt.Errorf("expected an error code, got %s; use a negative number or one of %s", quoteWord(word), strings.Join(traffic.CodeNames(), ", "))
}

func isFrequency(word string) bool {
	return word == "once" || word == "at" || word == "every" || strings.HasSuffix(word, "%")
}

func (p *parser) parseOperations() error {
	if word := p.peek(); word == "" || word[0] == '/' || isFrequency(word) {
		return nil
	}

	for name := range strings.SplitSeq(p.next(), ",") {
		if _, part, ok := strings.Cut(name, ":"); ok {
			return fmt.Errorf("replace %q with %q, which also matches operations inside a multi", name, part)
		}
		if name == "" {
			return errors.New("the operation list has an empty entry; separate operations with commas and no spaces")
		}

		ops := operationsNamed(withoutSeparators(name))
		if ops == nil {
			return fmt.Errorf("unknown operation %q (a pattern must begin with /); the operations are %s", name, strings.Join(operationNames(), ", "))
		}
		p.rule.ops = append(p.rule.ops, ops...)
	}

	switch r := &p.rule; {
	case (r.Action == Error || r.Action == Expire) && slices.Contains(r.ops, wire.OpCreateSession):
		return fmt.Errorf("%s cannot be used with connect, because the session is not established yet", r.Action)
	case r.Action == Error && slices.Contains(r.ops, wire.OpPing):
		return errors.New("error cannot be used with ping, because clients ignore errors in ping replies")
	}
	return nil
}

func (p *parser) parsePattern() (err error) {
	if !strings.HasPrefix(p.peek(), "/") {
		return nil
	}

	text := p.next()
	if text != "/" && slices.Contains(strings.Split(text[1:], "/"), "") {
		return fmt.Errorf("the pattern %q has a trailing or repeated slash; use PATH/** to match all descendants of a znode", text)
	}
	if i := slices.IndexFunc(p.rule.ops, hasNoPath); i >= 0 {
		return fmt.Errorf("a pattern cannot be used with %s, because that request has no path", traffic.OpName(p.rule.ops[i]))
	}

	p.rule.patternText = text
	p.rule.pattern, err = pattern.ParsePath(text)
	return err
}

func (p *parser) parseFrequency() (err error) {
	if !isFrequency(p.peek()) {
		return nil
	}

	switch word := p.next(); word {
	case "once":
		p.rule.once = true
	case "at":
		p.rule.atMatch, err = p.parseCount(word)
	case "every":
		p.rule.everyNth, err = p.parseCount(word)
	default:
		percent, err := strconv.ParseFloat(strings.TrimSuffix(word, "%"), 64)
		p.rule.probability = percent / 100
		if err != nil || math.IsNaN(percent) || p.rule.probability <= 0 || percent > 100 {
			return fmt.Errorf("the percentage must be greater than 0 and at most 100, got %q", word)
		}
	}
	return err
}

// parseCount parses the N of "at N" or "every N".
func (p *parser) parseCount(keyword string) (int64, error) {
	word := p.next()
	n, err := strconv.ParseInt(word, 10, 64)
	switch {
	case n < 1:
		return 0, fmt.Errorf("%q must be followed by a positive integer, got %s", keyword, quoteWord(word))
	case err != nil:
		return 0, fmt.Errorf("the number %s after %q is out of range", word, keyword)
	}
	return n, nil
}

func (p *parser) expectEnd() error {
	if word := p.peek(); p.rule.pattern == nil && strings.Contains(word, "/") && word[0] != '/' {
		return fmt.Errorf("the pattern %q must begin with /", word)
	} else if word != "" {
		return fmt.Errorf("unexpected %q; a rule has the form %s", word, Grammar)
	}
	return nil
}
