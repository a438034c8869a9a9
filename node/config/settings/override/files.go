package override

import (
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

// accountKeys are the keys of a login method that say whose secret one of its files holds.
var accountKeys = []string{"issuer", "servers", "bind", "client-id"}

// onlyFilesChanged reports whether two readings of a value differ in nothing but the contents of its files.
func onlyFilesChanged(before, now portable.Value, oldRefs, newRefs map[string]string) bool {
	if before.IsDefault() || withoutRefs(before) != withoutRefs(now) {
		return false
	}
	for path, ref := range newRefs {
		if old := oldRefs[path]; old != ref && before.Files[old] != nil && now.Files[ref] != nil {
			return true
		}
	}
	return false
}

func withoutRefs(v portable.Value) string {
	for ref := range v.Files {
		v.Text = strings.ReplaceAll(v.Text, ref, "file")
	}
	return v.Text
}

// rebase puts the files that have changed from before to now into the cluster's value. The rest of the node's may be stale.
func rebase(before, now, cluster portable.Value) portable.Value {
	was, is := portable.Sections(before.Decode()), portable.Sections(now.Decode())
	switch {
	case cluster.IsDefault():
		return cluster
	case len(is) == 0: // the value is one file
		return now
	}
	value := cluster.Decode()
	current, rebased := portable.Sections(cluster.Decode()), portable.Sections(value)
	for i, own := range was {
		for key, ref := range own {
			if portable.Encode(ref) == portable.Encode(is[i][key]) {
				continue
			}
			for _, j := range usersOf(own, key, current, before) {
				rebased[j][key] = is[i][key]
			}
		}
	}
	result := portable.Value{Text: portable.Encode(value), Files: portable.Files(portable.Values{"now": now, "cluster": cluster})}
	maps.DeleteFunc(result.Files, func(ref string, _ []byte) bool { return !strings.Contains(result.Text, ref) })
	return result
}

// usersOf returns the indexes of the cluster's entries that a file of one of the node's belongs to: those of its issuer that
// have this file, or else those of the same account whose file came from another node.
func usersOf(own map[string]any, key string, cluster []map[string]any, before portable.Value) []int {
	var same, replaced []int
	for i, entry := range cluster {
		ref, hasFile := entry[key].(string)
		differs := func(key string) bool { return portable.Encode(entry[key]) != portable.Encode(own[key]) }
		switch {
		case !hasFile || !portable.ShareIssuer(own, entry) || differs("account"): // a trunk has an account in place of an issuer
		case !differs(key):
			same = append(same, i)
		case before.Files[ref] == nil && !slices.ContainsFunc(accountKeys, differs):
			replaced = append(replaced, i)
		}
	}
	if len(same) > 0 {
		return same
	}
	return replaced
}
