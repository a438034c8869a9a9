package account

import (
	"github.com/xdg-go/scram"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// Mechanisms returns the names of the SCRAM mechanisms, strongest first. They prove a password without sending it.
func Mechanisms() []string { return []string{hashes[1].name, hashes[0].name} }

// SCRAMExchange is the server side of one SCRAM authentication.
type SCRAMExchange struct {
	file         *File
	conversation *scram.ServerConversation
}

// BeginSCRAM starts an exchange, or returns nil for an unknown mechanism. onName receives the client's user name, and
// aborts the exchange by returning an error.
func (f *File) BeginSCRAM(mechanism string, onName func(name string) error) *SCRAMExchange {
	for i, h := range hashes {
		if h.name != mechanism {
			continue
		}
		server, err := h.hash.NewServer(func(name string) (scram.StoredCredentials, error) {
			if err := onName(name); err != nil {
				return scram.StoredCredentials{}, err
			}
			return f.verifierOf(name, i), nil
		})
		if err != nil {
			return nil
		}
		return &SCRAMExchange{f, server.NewConversation()}
	}
	return nil
}

// Next processes one client message. person is set once the client is authenticated, and done reports that the exchange
// has ended.
func (c *SCRAMExchange) Next(message []byte) (response []byte, person *rights.Person, done bool) {
	text, err := c.conversation.Step(string(message))
	if err == nil && c.conversation.Done() && c.conversation.Valid() {
		person = c.file.Find(c.conversation.Username())
	}
	return []byte(text), person, err != nil || c.conversation.Done()
}
