package node

import (
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/internal/store/mirror"
)

// CheckData returns why a node would refuse to start with the files in its data folder.
func CheckData(cfg config.Config) error {
	needed := []string{"node.key", "notes.json", mirror.StateFile}
	if cfg.Secret.IsZero() {
		needed = append(needed, "secret")
	}
	if !cfg.HTTPS.Off && cfg.TLSCert == "" {
		needed = append(needed, "selfsigned.pem")
	}
	return data.Check(cfg.Data, needed...)
}
