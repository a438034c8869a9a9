package settings

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/override"
)

// Preview returns the configuration that a node would have if it read own now, by the cluster's settings in its data
// folder. It changes nothing, and returns own if the caller finds no settings there.
func Preview(own config.Config) (config.Config, error) {
	st := peekState(own.Data)
	if !st.Version.Exists() {
		return own, nil
	}
	source := own.Source()
	st.Accounts = cmp.Or(own.Login.Accounts, st.Accounts)
	next, changes, _ := st.reread(source, reading{Occasion: override.Occasion{Governs: true}, complete: true}) // fails only for a truncated file
	values := st.Version.Values.With(changes)
	if own.Given("domain") {
		values = withDomain(values, source.Values)
	}
	resolved, unmet, err := config.Resolve(values, next.Overrides(values), func(ref string) string {
		if path, isOwn := source.PathOf(ref); isOwn {
			return path
		}
		return st.path(own.Data, ref)
	})
	if err == nil && unmet != nil {
		err = own.Locate(unmet)
	}
	if err != nil {
		return own, err
	}
	if _, _, err := st.reread(source, reading{}); err != nil {
		own.Notes = append(own.Notes, "a running node would refuse this change, because "+err.Error())
	}
	for _, warning := range resolved.Warnings {
		if name, _, _ := strings.Cut(warning, ": not used"); own.Given(name) && !slices.ContainsFunc(own.Warnings, func(w string) bool { return strings.HasSuffix(w, warning) }) {
			own.Warnings = append(own.Warnings, warning)
		}
	}
	if inherited := values.Differing(source.Values).Keys(); len(inherited) > 0 {
		own.Notes = append(own.Notes, "the cluster has other values for "+strings.Join(inherited, ", ")+"; see atoll settings show")
	}
	own.Domain = cmp.Or(values[portable.Domain].Text, own.Domain)
	return own.Inherit(&resolved), nil
}

// InheritedAccounts returns the accounts file of the node that has a data folder, or "" if its cluster has no accounts.
func InheritedAccounts(folder string) string {
	st := peekState(folder)
	if st.Version.Values["login.accounts"].IsDefault() {
		return ""
	}
	return st.path(folder, config.AccountsRef)
}

// HasVersion reports whether a data folder has held the cluster's settings, and so a table.
func HasVersion(folder string) bool { return peekState(folder).Version.Exists() }

// peekState returns the zero state if the node has not run yet, or if the caller may not read its folder.
func peekState(folder string) (st state) {
	contents, _ := os.ReadFile(filepath.Join(folder, config.StateFile))
	if json.Unmarshal(contents, &st) != nil {
		return state{}
	}
	return st
}
