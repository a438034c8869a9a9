package config

import (
	"cmp"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

// PathFunc returns the path of a file by its reference.
type PathFunc func(ref string) string

// Resolve returns the cluster settings that are in force at a node, for [Config.Inherit]. The error names values that
// cannot be used. Unmet names settings that lack another one, which edits on two sides of a partition can cause; their
// features are off.
func Resolve(cluster portable.Values, own portable.Overrides, path PathFunc) (c Config, unmet Problems, err error) {
	values, added := combine(cluster, own)
	c, problems := parseValues(values, path)
	extra, more := parseValues(added, path)
	problems = append(problems, more...)
	if problems != nil {
		return Config{}, nil, problems
	}
	if _, hasRules := added[portable.LoginRooms]; hasRules && c.Login.On {
		c.Login.OwnRules = &extra.Login.Rules
	}
	if !added[portable.LoginDormant].IsDefault() {
		a, b := c.Login.DormantAfter, extra.Login.DormantAfter
		c.Login.DormantAfter = min(cmp.Or(a, b), cmp.Or(b, a))
	}
	if c.Login.Directory != nil && seesOtherUsers(values, cluster) {
		c.Login.Directory.Recheck = 0 // its findings would apply at all nodes
	}
	c.Regions.Own = extra.Regions.Rules
	if extra.Given("store-rooms") {
		c.StoredRooms.OwnWho = extra.StoredRooms.Who
	}

	report := func(name, what, want string) { unmet = append(unmet, Problem{Where: name, What: what, Want: want}) }
	c.checkLoginMethods(report)
	c.checkACMEOptions(nil, report)
	c.checkWebhook(nil, report)
	c.checkAPIKeys(report)
	c.checkSpeech(report)
	c.checkS3(nil, report)
	c.checkRecordRules(nil, report)
	if c.ACME != "" && c.Domain == localhost {
		report("acme", "no CA issues a certificate for localhost", "--domain NAME as well")
		c.ACME = ""
	}
	if c.Webhook.Key == nil {
		c.Webhook.URL = nil
	}
	if c.Recordings.Store.Endpoint != "" && len(c.Recordings.S3.SecretKey) == 0 && c.Recordings.S3.Role == "" {
		c.Recordings.Store = Store{}
	}
	return c, unmet, nil
}

// seesOtherUsers reports whether a node's directory has other users or groups than the cluster's.
func seesOtherUsers(node, cluster portable.Values) bool {
	view := func(values portable.Values) (text string) {
		for _, d := range portable.Sections(values["login.directory"].Decode()) {
			text += portable.Encode([]any{d["base"], d["filter"], d["group-base"], d["group-filter"]})
		}
		return text
	}
	return view(cluster) != "" && view(cluster) != view(node)
}

// Locate returns the problems of [Resolve] with the places where c has their settings.
func (c *Config) Locate(problems Problems) Problems {
	problems = slices.Clone(problems)
	for i, p := range problems {
		problems[i].Where = cmp.Or(c.given[p.Where], p.Where)
	}
	return problems
}

// parseValues skips the settings that a later release has added, and a node's own, which no peer may set.
func parseValues(values portable.Values, path PathFunc) (c Config, problems Problems) {
	c = Default()
	for _, s := range settings {
		value := s.assemble(values, path)
		if value == nil {
			continue
		}
		text, isText := value.(string)
		if !isText {
			text = portable.Encode(value)
		}
		c.given[s.name] = s.name
		for _, err := range s.set(&c, s.split([]string{text})) {
			problems = append(problems, locate(err, s.name))
		}
	}
	return c, problems
}

// assemble returns a cluster setting as a file would have it: text, the keys of a section, or nil for the default.
func (s setting) assemble(values portable.Values, path PathFunc) any {
	switch v := values[s.name]; {
	case s.scope == scopeNode:
	case s.isSplit():
		fields := map[string]any{}
		for key, v := range values {
			if key != s.name && portable.Setting(key) == s.name && !v.IsDefault() {
				fields[key[len(s.name)+1:]] = mapFiles(key, v.Decode(), path)
			}
		}
		if len(fields) > 0 || !v.IsDefault() {
			return fields
		}
	case v.IsDefault():
	case s.isSection:
		return v.Decode()
	case s.placeholder == filePlaceholder:
		return path(v.Text)
	default:
		return v.Text
	}
	return nil
}

// Flatten returns the settings of a node as one file would have them. Added are the lists of rules that apply in addition.
func Flatten(cluster portable.Values, own portable.Overrides) (values, added portable.Values) {
	values, added = combine(cluster, own)
	if rules, apply := added[portable.LoginRooms]; apply && rules.IsDefault() {
		added[portable.LoginRooms] = portable.Value{Text: "[]"}
	}
	return values, added
}

// combine applies a node's overrides. Lists of rules in which the first match wins cannot be merged, so the node's own
// are returned as added.
func combine(cluster portable.Values, own portable.Overrides) (values, added portable.Values) {
	values, added = cluster.With(nil), portable.Values{}
	for key, v := range own.Values {
		s, _ := find(portable.Setting(key))
		isMethod := slices.Contains(portable.LoginMethods, key)
		switch {
		case s.scope != scopeAccess, s.name == "login" && !cluster.HasLogin():
			values[key] = v
		case own.Kept[key] && (isMethod || cluster[key].IsDefault() && s.name == "login"):
			values[key] = v
		case v.IsDefault() && !own.Kept[key]:
		case isMethod:
			values[key] = restrictMethod(cluster[key], v)
		case s.stricter == nil:
			added[key] = v
		case cluster[key].IsDefault():
			values[key] = v
		case !v.IsDefault():
			values[key] = portable.Value{Text: s.stricter(cluster[key].Text, v.Text)}
		}
	}
	if cluster.HasLogin() && !values.HasLogin() { // no method is left, which must not mean that nobody needs one
		values[portable.Login] = portable.Value{Text: "on"}
	}
	return values, added
}

// restrictMethod returns the cluster's issuers, providers or directory with the conditions that a node has set for them.
func restrictMethod(cluster, own portable.Value) portable.Value {
	entries := portable.Sections(cluster.Decode())
	if len(entries) == 0 {
		return cluster
	}
	conditions := portable.Sections(own.Decode())
	entries = slices.DeleteFunc(entries, func(entry map[string]any) bool {
		applies := func(c map[string]any) bool { return portable.Encode(c["issuer"]) == portable.Encode(entry["issuer"]) }
		if !slices.ContainsFunc(conditions, applies) {
			applies = func(c map[string]any) bool { return portable.ShareIssuer(entry, c) }
		}
		return slices.ContainsFunc(conditions, func(c map[string]any) bool { return applies(c) && !restrictEntry(entry, c) })
	})
	return portable.Value{Text: portable.Encode(entries)}
}

// restrictEntry adds a node's conditions to one entry of a login method, and reports whether one entry can hold both.
func restrictEntry(entry, own map[string]any) bool {
	for _, key := range []string{"audience", "check-sub", "require", "filter", "tenant", "base", "group-base", "group-filter", "groups-claim"} {
		ours, given := own[key]
		theirs, set := entry[key]
		ourFilter, _ := ours.(string)
		theirFilter, _ := theirs.(string)
		ourClaims, _ := ours.(map[string]any)
		theirClaims, _ := theirs.(map[string]any)
		switch {
		case !given, set && portable.Encode(ours) == portable.Encode(theirs), key == "check-sub" && ours == false:
		case !set && (key == "audience" || key == "require" || key == "check-sub" && entry["tenant"] == nil):
			entry[key] = ours
		case key == "filter" && ourFilter != "" && !set:
			entry[key] = "(&" + PersonFilter + ourFilter + ")"
		case key == "filter" && ourFilter != "" && theirFilter != "":
			entry[key] = "(&" + theirFilter + ourFilter + ")"
		case len(ourClaims) > 0 && len(theirClaims) > 0 && agree(ourClaims, theirClaims):
			maps.Copy(theirClaims, ourClaims)
		default:
			return false
		}
	}
	return true
}

// agree reports whether two sections have the same values for the keys that both have.
func agree(a, b map[string]any) bool {
	for key, value := range a {
		if other, both := b[key]; both && portable.Encode(value) != portable.Encode(other) {
			return false
		}
	}
	return true
}
