package config

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// machinesSection is the key of the file below which a node's own settings stand by the name of its machine, so that
// one file serves machines with different addresses.
const machinesSection = "machines"

// isPerMachine reports whether a setting may stand below a machine's name.
func (s setting) isPerMachine() bool {
	return s.scope == scopeNode && !s.isSecret && s.name != "machine"
}

// readMachines parses the section machines. Its settings get the prefix "machines/NAME/". It validates the values of
// every machine, so that one check of the file holds for all.
func (a assignments) readMachines(file string, section *ast.MappingValueNode) Problems {
	machines, problems := pairsBelow(file, section, "names of machines below it")
	for _, machine := range machines {
		name, _ := scalar(machine.Key)
		below, more := pairsBelow(file, machine, "settings below it, such as advertise: 192.0.2.7")
		problems = append(problems, more...)
		own := assignments{}
		for _, pair := range below {
			key, _ := scalar(pair.Key)
			if s, isKnown := find(key); isKnown && !s.isPerMachine() || key == localSection || key == machinesSection {
				problems = append(problems, Problem{Where: position(file, pair.Key) + ": " + key, What: "it cannot differ by machine", Want: "it at the top level"})
				continue
			}
			problems = append(problems, own.read(file, pair)...)
		}
		for _, key := range slices.Sorted(maps.Keys(own)) {
			s, _ := find(key)
			scratch := Default()
			scratch.home = "/" // another machine's is unknown
			for _, err := range s.set(&scratch, s.split(own[key].values)) {
				problems = append(problems, locate(err, own[key].where))
			}
			a[machinePrefix(name)+key] = own[key]
		}
	}
	return problems
}

func machinePrefix(name string) string { return machinesSection + "/" + strings.ToLower(name) + "/" }

// selectMachine puts the settings of this machine in place of those at the top level of the file. It returns the
// machine's name if the file lists only others.
func (a assignments) selectMachine(flags, variables assignments) (unlisted string) {
	name, _ := os.Hostname() // without one, no entry matches
	if given, ok := pick("machine", flags, variables, a); ok {
		name = cmp.Or(textfile.Value(given.values[len(given.values)-1]), name)
	}
	var hasOwn, hasAny bool
	for _, key := range slices.Collect(maps.Keys(a)) {
		hasAny = hasAny || strings.HasPrefix(key, machinesSection+"/")
		if setting, isOwn := strings.CutPrefix(key, machinePrefix(name)); isOwn {
			a[setting], hasOwn = a[key], true
		}
	}
	if hasAny && !hasOwn {
		return name
	}
	return ""
}
