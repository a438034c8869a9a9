package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Regions binds rooms to regions. It is a section in the file, and JSON elsewhere.
type Regions struct {
	Rules binding.Rules // of the cluster
	Own   binding.Rules // of this node; they bind too

	text string // as JSON
}

var regionsSetting = accessor{
	get: func(c *Config) []string { return []string{c.Regions.text} },
	set: func(c *Config, values []string) []error {
		text := values[len(values)-1]
		fields, err := sectionFields(text, "rooms below it, each with name or tenant, and region")
		if err != nil {
			return []error{err}
		}
		var errs []error
		c.Regions = Regions{Rules: readBindings(&section{values: fields, errs: &errs}), text: text}
		return errs
	},
}

func readBindings(s *section) binding.Rules {
	var rules binding.Rules
	for _, one := range s.subsections("rooms") {
		patterns, regions := readPatterns(one), readRegions(one)
		one.rejectUnknown()
		if len(rules)+len(patterns) > wire.MaxBindings {
			s.fail("rooms", invalid("too many names and tenants", fmt.Sprintf("at most %d in all", wire.MaxBindings)))
			break
		}
		for _, pattern := range patterns {
			if earlier, ok := rules.Match(pattern); ok && regions != nil && !slices.Equal(earlier.Regions, regions) {
				one.fail("region", invalid(fmt.Sprintf("it never applies to %s: %s matches first", quote(pattern), quote(earlier.Pattern)), "the narrower rule first"))
			}
			rules = append(rules, wire.Binding{Pattern: pattern, Regions: regions})
		}
	}
	s.rejectUnknown()
	if len(rules) == 0 && len(*s.errs) == 0 {
		s.fail("rooms", invalid("no room is bound", "rules with name or tenant, and region"))
	}
	return rules
}

func readPatterns(s *section) []string {
	names, tenants := s.roomNames("name"), s.roomNames("tenant")
	switch {
	case len(names) == 0 && len(tenants) == 0:
		s.fail("name", invalid("it is missing", `name or tenant; name: "*" for every room`))
	case len(names) > 0 && len(tenants) > 0:
		s.fail("tenant", invalid("name is also set", "one of them; name: tenant/room for some rooms of a tenant"))
	}
	var patterns []string
	add := func(key, typed, path, want string) {
		tenant, name, found := strings.Cut(strings.TrimPrefix(path, "/"), "/")
		if !found {
			tenant, name = "", tenant
		}
		switch pattern := binding.Pattern(tenant, name); {
		case len(pattern) > wire.MaxRoom:
			s.fail(key, invalid("it is too long", fmt.Sprintf("at most %d bytes when percent-encoded", wire.MaxRoom)))
		case strings.Contains(name, "/"), strings.ContainsAny(path, "@[]?^$"), found && strings.TrimSpace(tenant) == "", strings.TrimSpace(name) == "",
			slices.Contains(strings.Split(pattern, "/"), ""):
			s.fail(key, invalid(quote(typed)+" matches no room", want))
		default:
			patterns = append(patterns, pattern)
		}
	}
	for _, name := range names {
		add("name", name, name, "room or tenant/room, with * as a wildcard")
	}
	for _, tenant := range tenants {
		add("tenant", tenant, "/"+strings.Trim(tenant, "/")+"/*", "the first part of the path, with * as a wildcard")
	}
	return patterns
}

func readRegions(s *section) []string {
	typed := s.texts("region")
	if len(typed) == 0 || len(typed) > wire.MaxBindingRegions {
		s.fail("region", invalid(fmt.Sprintf("%d regions", len(typed)), fmt.Sprintf("1 to %d of the names that nodes have as --region", wire.MaxBindingRegions)))
		return nil
	}
	var regions []string
	for _, text := range typed {
		region, err := parseRegion(text)
		if err != nil {
			s.fail("region", err)
			continue
		}
		regions = append(regions, region)
	}
	slices.Sort(regions)
	return slices.Compact(regions)
}

func (c *Config) checkRegions(report report) {
	if len(c.Regions.Rules) > 0 && !c.Given("region") {
		report("regions", "this node's region would be guessed from its address", "--region NAME as well")
	}
}
