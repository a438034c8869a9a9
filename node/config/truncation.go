package config

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// harmlessKeys are the keys of a login method whose absence admits nobody extra.
var harmlessKeys = []string{
	"secret-file", "key-file", "keys", "key-files", "without-room", "password-file", "start-tls", "name", "mail", "client-secret-file", "scopes", "callback",
}

// topKey matches the keys at the top level of a file.
var topKey = regexp.MustCompile(`(?m)^[a-z][\w-]*`)

// endMarkerHint is the remedy for a change that looks like a truncated file.
const endMarkerHint = `; if the file is complete, end it with the line "..."`

// Truncation returns why the file of next may be cut off, or "". Truncated YAML is usually still valid, and a value that
// has lost its end may admit more users. So a file must be known to be complete before it may shorten its last value or
// drop an override: it has an end marker, or still ends like the earlier one. Own has the keys of the overrides.
//
// If the file is harmless but may still be growing, the earlier text remains the baseline for the next call.
func Truncation(earlier, next portable.Source, own []string) (why, baseline string) {
	before, after := settingLines(earlier.Text), settingLines(next.Text)
	switch {
	case !next.HasFile, len(before) == 0, hasEndMarker(next.Text), sameEnding(earlier.Text, next.Text):
		return "", next.Text
	case len(after) == 0:
		return "the settings file is empty" + endMarkerHint, ""
	}
	last := after[len(after)-1]
	unterminated := strings.HasSuffix(earlier.Text, "\n") && !strings.HasSuffix(next.Text, "\n")
	lostEnd := count(after, before[len(before)-1]) < count(before, before[len(before)-1])
	endsEarly := lostEnd && (unterminated || slices.Contains(before, last))
	switch {
	case endsInMidLine(earlier.Text, next.Text), strings.HasSuffix(last, ":") && lostEnd,
		endsEarly && !slices.Contains(before, last) && (len(after) < len(before) || hasEndMarker(earlier.Text)):
		why = "the last line is incomplete"
	case endsEarly, lostEnd && (len(after) < len(before) || hasEndMarker(earlier.Text)):
		why = cmp.Or(loosened(earlier, next), shortened(earlier, next, own))
	default:
		why = loosened(earlier, next)
	}
	switch {
	case why != "":
		return why + endMarkerHint, ""
	case endsEarly && len(after) < len(before):
		return "", earlier.Text
	}
	return "", next.Text
}

func count(lines []string, line string) int {
	return len(slices.DeleteFunc(slices.Clone(lines), func(other string) bool { return other != line }))
}

// shortened names what is gone from the last setting of next, or an override that stood after it.
func shortened(earlier, next portable.Source, own []string) string {
	before, after := topKey.FindAllString(earlier.Text, -1), append([]string{""}, topKey.FindAllString(next.Text, -1)...)
	last := after[len(after)-1]
	tail := before[max(0, slices.Index(before, last)):]
	for i, pair := range [][2]portable.Values{{earlier.Values, next.Values}, {earlier.Local, next.Local}} {
		for _, key := range pair[0].Differing(nil).Keys() {
			top := []string{portable.Setting(key), localSection}[i]
			now, stays := pair[1][key]
			isLast := top == last || last == ""
			if stays && isLast && !now.IsDefault() && strings.Count(now.Text, ",") < strings.Count(pair[0][key].Text, ",") ||
				!stays && isLast && slices.Contains(portable.LoginMethods, key) && pair[1].HasLogin() ||
				!stays && slices.Contains(own, key) && (slices.Contains(tail, top) || !slices.Contains(before, top)) {
				return "the file ends earlier than before, and " + key + " is missing or shorter"
			}
		}
	}
	return ""
}

// MayBeComplete reports whether nothing but a missing end speaks against a file.
func MayBeComplete(earlier, text string) bool {
	return !hasEndMarker(earlier) && (!strings.HasSuffix(earlier, "\n") || !endsInMidLine(earlier, text))
}

// loosened describes how the rules of next admit more by omitting something, or returns "".
func loosened(earlier, next portable.Source) string {
	for _, pair := range [][2]portable.Values{{earlier.Values, next.Values}, {earlier.Local, next.Local}} {
		// No file is needed for the rules, and both have been validated.
		was, _ := parseValues(pair[0], func(ref string) string { return ref })
		now, _ := parseValues(pair[0].With(pair[1].Differing(nil)), func(ref string) string { return ref })
		if why := was.Login.loosenedBy(now.Login); why != "" {
			return why
		}
		for _, rule := range was.Regions.Rules {
			if _, bound := now.Regions.Rules.Match(rule.Pattern); !bound {
				return quote(rule.Pattern) + " is bound to no region"
			}
		}
	}
	return ""
}

// TruncatedFile returns why a file that the settings name may be cut off, or "". The beginning of a secret could be
// guessed.
func TruncatedFile(earlier, next portable.Source) string {
	before, after := portable.Files(earlier.Values, earlier.Local), portable.Files(next.Values, next.Local)
	for _, path := range slices.Sorted(maps.Keys(next.Paths)) {
		was, now := essence(before[earlier.Paths[path]]), essence(after[next.Paths[path]])
		rest, isPrefix := strings.CutPrefix(was, now)
		if isPrefix && rest != "" && rest[0] != '\n' || len(now) < minSecretBytes && len(was) >= minSecretBytes {
			return path + " has become shorter and may be cut off; if it is complete, restart the node or run atoll settings apply"
		}
	}
	return ""
}

// settingLines returns the lines of a file that are neither empty nor comments.
func settingLines(text string) []string {
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines
}

// hasEndMarker reports whether a text is JSON or has YAML's document end marker. Neither survives truncation.
func hasEndMarker(text string) bool {
	lines := settingLines(text)
	return len(lines) > 0 && (lines[0][0] == '{' || lines[len(lines)-1] == "...")
}

// endsInMidLine reports whether text ends with the beginning of a line of the earlier text.
func endsInMidLine(earlier, text string) bool {
	last := strings.TrimSpace(text[strings.LastIndexByte(text, '\n')+1:])
	lines := settingLines(earlier)
	return last != "" && !slices.Contains(lines, last) &&
		slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, last) })
}

// sameEnding reports whether text ends with lines that the earlier text has at its end and nowhere else.
func sameEnding(earlier, text string) bool {
	before, after := settingLines(earlier), settingLines(text)
	shared := 0
	for shared < min(len(before), len(after)) && before[len(before)-1-shared] == after[len(after)-1-shared] {
		shared++
	}
	join := func(lines []string) string { return "\n" + strings.Join(lines, "\n") + "\n" }
	all, ending := join(before), join(before[len(before)-shared:])
	return shared > 0 && strings.Index(all, ending) == len(all)-len(ending)
}

// loosenedBy describes how next admits more users by omitting something, or returns "".
func (l Login) loosenedBy(next Login) string {
	before, _ := sectionFields(l.text, "")
	after, _ := sectionFields(next.text, "")
	for method := range after {
		if method == "rooms" {
			continue
		}
		for _, now := range portable.Sections(after[method]) {
			was := slices.DeleteFunc(portable.Sections(before[method]), func(was map[string]any) bool {
				return fmt.Sprint(was["issuer"]) != fmt.Sprint(now["issuer"])
			})
			if len(was) > 0 && !slices.ContainsFunc(was, func(was map[string]any) bool { return lostKey(was, now, harmlessKeys) == "" }) {
				return fmt.Sprintf("%s has no %s any more", method, lostKey(was[0], now, harmlessKeys))
			}
		}
	}
	if lostKey(before["rooms"], after["rooms"], nil) != "" {
		return widenedRule(l.Rules, next.Rules)
	}
	return ""
}

// lostKey returns the path of a key that occurs less often in after than in before, or "".
func lostKey(before, after any, ignored []string) string {
	counts := map[string]int{}
	countKeys(counts, "", before, 1)
	countKeys(counts, "", after, -1)
	lost := ""
	for key, count := range counts {
		if count > 0 && !slices.Contains(ignored, key) && (lost == "" || key < lost) {
			lost = key
		}
	}
	return lost
}

func countKeys(counts map[string]int, prefix string, value any, step int) {
	for _, fields := range portable.Sections(value) {
		for key, below := range fields {
			if below != nil {
				counts[prefix+key] += step
				countKeys(counts, prefix+key+".", below, step)
			}
		}
	}
}

// widenedRule names rooms in which somebody gains a right, or returns "". It evaluates a room of every earlier rule for
// those whom a default can admit: a guest, a user without groups, and the groups of the last rule, which may be
// incomplete.
func widenedRule(before, after rights.Rules) string {
	people := []*rights.Person{nil, {}}
	if len(after) > 0 {
		last := after[len(after)-1]
		for _, group := range last.Grantees() {
			people = append(people, &rights.Person{Groups: []string{group}})
		}
	}
	var patterns []string
	for _, rule := range before {
		patterns = append(patterns, rule.Rooms...)
	}
	for _, pattern := range append(patterns, "*") {
		room := strings.ReplaceAll(pattern, "*", "~")
		if tenant, name, ok := strings.Cut(room, "/"); ok {
			room = "[" + tenant + "]" + name
		}
		for _, p := range people {
			if gainsRight(before.Of(p, room), after.Of(p, room)) {
				return fmt.Sprintf("a rule for %s is missing or incomplete", quote(pattern))
			}
		}
	}
	return ""
}

func gainsRight(was, now rights.Rights) bool {
	getsIn := now.Open && !was.Open || now.Enter && !was.Enter || was.NoTelephone && !now.NoTelephone
	moderates := now.Host && !was.Host || was.Follower && !now.Follower
	return getsIn || moderates || mayRecord(now) && !mayRecord(was)
}

// mayRecord reports whether somebody with these rights can come to record, also by being made a moderator.
func mayRecord(r rights.Rights) bool { return r.Enter && (r.Record == nil || *r.Record) }
