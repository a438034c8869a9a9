package config

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
)

// section is a setting with nested keys. Each getter consumes one key and records its errors; rejectUnknown then
// reports the remaining keys.
type section struct {
	name     string // "" at the top level
	values   map[string]any
	consumed []string
	home     string // of the current user
	errs     *[]error
	// warnings are for values that earlier releases accepted, which therefore must not prevent the start.
	warnings *[]string
}

// sectionFields decodes the JSON of a section. want describes a valid one.
func sectionFields(text, want string) (map[string]any, error) {
	var fields map[string]any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&fields); err != nil || fields == nil {
		return nil, invalid("not a section", want)
	}
	return fields, nil
}

func (s *section) fail(key string, err error) {
	if s.name != "" {
		key = s.name + ": " + key
	}
	*s.errs = append(*s.errs, withKey(key, err))
}

func (s *section) warn(key, format string, args ...any) {
	parts := slices.DeleteFunc([]string{s.name, key, fmt.Sprintf(format, args...)}, func(part string) bool { return part == "" })
	*s.warnings = append(*s.warnings, strings.Join(parts, ": "))
}

// has reports whether a key is written, with or without a value.
func (s *section) has(key string) bool {
	_, ok := s.values[key]
	return ok
}

// null reports whether a key is written without a value.
func (s *section) null(key string) bool { return s.has(key) && s.values[key] == nil }

// warnEmpty explains how an empty value is interpreted.
func (s *section) warnEmpty(key, consequence string) {
	s.warn(key, "the value is empty (text that begins with # needs quotes), so %s; write a value or remove the key", consequence)
}

func (s *section) take(key string) any {
	s.consumed = append(s.consumed, key)
	return s.values[key]
}

// texts returns a list of strings, which may also be written as one string with commas.
func (s *section) texts(key string) []string {
	values, ok := s.take(key).([]any)
	if !ok {
		if s.values[key] == nil {
			return nil
		}
		values = []any{s.values[key]}
	}
	var all []string
	for _, v := range values {
		switch v := v.(type) {
		case string:
			for part := range strings.SplitSeq(v, ",") {
				part = strings.TrimSpace(part)
				if part != "" {
					all = append(all, part)
				}
			}
		case json.Number:
			all = append(all, v.String())
		default:
			s.fail(key, invalid("not text", "text, or a list of text"))
			return nil
		}
	}
	return all
}

// text returns one string without surrounding spaces.
func (s *section) text(key, otherwise string) string {
	switch v := s.take(key).(type) {
	case nil:
		return otherwise
	case string:
		v = strings.TrimSpace(v)
		if v != "" {
			return v
		}
	case json.Number:
		return v.String()
	}
	s.fail(key, invalid("not text", "text on one line"))
	return ""
}

func (s *section) isOff(key string) bool { return isOff(fmt.Sprint(s.take(key))) }

// period returns 0 for off.
func (s *section) period(key string, otherwise time.Duration) time.Duration {
	value := s.take(key)
	if value == nil {
		return otherwise
	}
	p, err := ParsePeriod(fmt.Sprint(value))
	if err != nil {
		s.fail(key, err)
	}
	return time.Duration(p)
}

// rejectInlineSecret reports a secret that is written in the settings instead of a file of its own.
func (s *section) rejectInlineSecret(key, instead string) {
	if s.values[key] != nil {
		s.consumed = append(s.consumed, key)
		s.fail(key, invalid("a secret does not belong into this file", instead+", with the path of a file that only the node can read"))
	}
}

func (s *section) boolean(key string) bool {
	switch v := s.take(key).(type) {
	case nil:
		return false
	case bool:
		return v
	case string:
		switch strings.ToLower(strings.TrimSpace(v)) {
		case "true", "yes", "on":
			return true
		case "false", "no", "off":
			return false
		}
	}
	s.fail(key, invalid("neither true nor false", "one of them"))
	return false
}

func (s *section) file(key string) string {
	text, ok := s.take(key).(string)
	if s.values[key] == nil {
		return ""
	}
	path, err := parsePath(strings.TrimSpace(text), s.home)
	if !ok || err != nil {
		s.fail(key, invalid("not a path", "the path of a file"))
	}
	return path
}

// caFile returns the file with a server's CA certificates. An empty value must not fall back to the system's.
func (s *section) caFile() string {
	if s.null("ca-file") {
		s.fail("ca-file", invalid("the value is empty", "the path of a file"))
	}
	return s.file("ca-file")
}

// serverURL returns the URL of a server. Plain HTTP is allowed only to this machine, because responses could be forged
// on the network.
func (s *section) serverURL(key string) string {
	text, ok := s.take(key).(string)
	if s.values[key] == nil {
		return ""
	}
	u, err := url.Parse(strings.TrimSpace(text))
	if !ok || err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && (u.Scheme != "http" || !(Addr{Host: u.Hostname()}).isLoopback()) {
		s.fail(key, invalid(quote(text)+" is not a valid server URL", "https://..., or http://localhost..."))
		return ""
	}
	return u.String()
}

// subsections returns a list of sections, which may also be written as a single section.
func (s *section) subsections(key string) []*section {
	values, ok := s.take(key).([]any)
	if !ok && s.values[key] != nil {
		values = []any{s.values[key]}
	}
	var all []*section
	for i, v := range values {
		name := key
		if len(values) > 1 {
			name = fmt.Sprintf("%s %d", key, i+1)
		}
		if s.name != "" {
			name = s.name + ": " + name
		}
		fields, ok := v.(map[string]any)
		if !ok {
			s.fail(key, invalid("not a section", "keys below it, or a list of such"))
			continue
		}
		all = append(all, &section{name: name, values: fields, home: s.home, errs: s.errs, warnings: s.warnings})
	}
	return all
}

func (s *section) rejectUnknown() {
	for _, key := range slices.Sorted(maps.Keys(s.values)) {
		if slices.Contains(s.consumed, key) {
			continue
		}
		near, minDistance := "one of "+strings.Join(s.consumed, ", "), 3
		for _, name := range s.consumed {
			if d := editDistance(strings.ToLower(key), name); d < minDistance && 2*d <= len(key) {
				near, minDistance = name, d
			}
		}
		s.fail(key, invalid("unknown key", near))
	}
}
