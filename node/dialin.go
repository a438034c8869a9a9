package node

import (
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/web"
)

func (n *Node) pins() pin.Book {
	return pin.Book{Keys: n.keyring.Keys(pin.KeyPurpose), Stored: n.registry.Named}
}

// dialIn returns what people are told about calling a room.
func (n *Node) dialIn(cfg *config.Config) web.DialIn {
	if len(cfg.Telephone.Trunks) == 0 {
		return web.DialIn{}
	}
	return web.DialIn{Numbers: cfg.Telephone.Numbers, PIN: func(name string) string { return n.pins().Of(time.Now(), name) }}
}
