package api

import (
	"context"
	"crypto/rand"
	"math/big"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// A generated name has ten of 75 syllables, which is 62 bits. The consonants sound alike in many languages.
const (
	consonants = "bdfghklmnprstvz"
	vowels     = "aeiou"
	syllables  = 10
)

// claimTimeout bounds the wait for the nodes that may have a meeting under a name.
const claimTimeout = 8 * time.Second

// generateName returns a name such as kabo-mitu-sela-duno-fapi.
func generateName() string {
	var name []byte
	for i := range syllables {
		if i > 0 && i%2 == 0 {
			name = append(name, '-')
		}
		n, _ := rand.Int(rand.Reader, big.NewInt(int64(len(consonants)*len(vowels)))) // never fails
		name = append(name, consonants[int(n.Int64())/len(vowels)], vowels[int(n.Int64())%len(vowels)])
	}
	return string(name)
}

// claim is a name that a caller wants to take.
type claim struct {
	name        string // as in stored.Settings
	isGenerated bool
}

// parseClaim reads name or tenant/name. A name without a tenant gets the given one, and an empty name is generated.
func parseClaim(typed, tenant string) (c claim, err error) {
	typed = strings.TrimSpace(typed)
	c.isGenerated = typed == "" || strings.HasSuffix(typed, "/")
	if c.isGenerated {
		typed += generateName()
	}
	if c.name, err = localPart(typed, tenant); err != nil {
		return claim{}, err
	}
	if strings.ContainsFunc(DisplayName(c.name), unicode.IsControl) { // it was typed percent-encoded
		return claim{}, Invalid.Errorf("name: want one line of text").Because(errcode.NameInvalid)
	}
	if mapper.HidesCharacters(c.name) {
		return claim{}, Invalid.Errorf("name: it has invisible characters; type it anew").Because(errcode.NameInvalid)
	}
	if !web.IsRoomPath(stored.Settings{Name: c.name}.Path()) {
		return claim{}, Invalid.Errorf("name: the site needs this address for something else").Because(errcode.NameReserved)
	}
	return c, nil
}

// localPart returns the [stored.Settings].Name that a caller means by name or tenant/name.
func localPart(typed, tenant string) (string, error) {
	if tenant != "" && !strings.Contains(typed, "/") {
		typed = DisplayName(tenant) + "/" + typed
	}
	local, err := stored.ParseName(typed)
	if err != nil {
		return "", Invalid.Errorf("%v", err).Because(errcode.Of(err))
	}
	return local, nil
}

// permit returns why the operator's rules keep a caller from a name.
func (s *Server) permit(c Caller, name string) error {
	if c.Operator {
		return nil
	}
	settings := s.cfg.Settings()
	mayStore := c.User.IsAmong(settings.Who) && (settings.OwnWho == nil || c.User.IsAmong(settings.OwnWho))
	mayClaim := c.Decide(permit.Subject{Name: name}).MayClaim
	if mayClaim && c.User.IsForOneRoom() && !c.User.IsListed(slices.Concat(settings.Who, settings.OwnWho)) {
		asGuest := permit.Decide(s.cfg.Login, permit.Caller{}, permit.Subject{Name: name})
		mayStore = mayStore && asGuest.MayClaim
	}
	switch {
	case mayStore && mayClaim:
		return nil
	case c.User == nil && s.cfg.Login.Active() && !slices.Contains(settings.Who, rights.Nobody):
		return Forbidden.Errorf("log in to store or rename a room").Because(errcode.StoreNeedsLogin)
	case !mayStore:
		return Forbidden.Errorf("this site does not let you store or rename rooms").Because(errcode.StoreNotAllowed)
	}
	return Forbidden.Errorf("this site does not let you open and moderate a room of this name").Because(errcode.NameNotAllowed)
}

// checkVacant returns the meeting that the room with an ID keeps if it takes a name. The registry checks once more that no room holds the name.
func (s *Server) checkVacant(ctx context.Context, by Caller, id string, c claim, ticket string) (string, error) {
	if holder, isHeld := s.cfg.Registry.Named(by.Now, c.name); isHeld && holder.ID != id {
		return "", registry.ErrNameTaken
	}
	if c.isGenerated {
		return "", nil
	}
	if !by.Operator && s.cfg.Registry.IsReserved(by.Now, id, c.name) {
		return "", registry.ErrNameTaken
	}
	ctx, cancel := context.WithTimeout(ctx, claimTimeout)
	defer cancel()
	return s.cfg.CheckClaim(ctx, c.name, ticket)
}
