package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Secrets describes the keyrings of the cluster.
type Secrets struct {
	FileErr     string                                   // why the secret file is not in effect
	Nodes       map[identity.Name][]identity.Fingerprint // of the live nodes, the primary first
	KeysExposed bool                                     // holders of a removed secret may know the TLS or ACME key
}

func checkSecrets(_ time.Time, f Facts) (all []Check) {
	s := f.Secrets
	if s.FileErr != "" {
		all = append(all, Check{Status: Fail, Text: "the secret file is not applied: " + s.FileErr, Remedy: "repair the file before the node restarts"})
	}
	var nodes []string
	rotating := false
	for _, name := range slices.Sorted(maps.Keys(s.Nodes)) {
		nodes = append(nodes, fmt.Sprint(string(name), " has ", s.Nodes[name]))
		rotating = rotating || len(s.Nodes[name]) > 1
	}
	if rotating {
		all = append(all, Check{
			Status: Warn, Text: "a rotation is unfinished (the first secret signs): " + strings.Join(nodes, ", "),
			Remedy: "run atoll secret add, use and remove, each at all nodes before the next",
		})
	}
	if s.KeysExposed {
		all = append(all, Check{
			Status: Warn, Text: "the TLS and ACME keys are not replaced yet, and holders of a removed secret may know them",
			Remedy: "remove that secret at all nodes; the cluster then orders a certificate",
		})
	}
	return all
}
