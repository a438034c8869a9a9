package accountsync

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/ledger"
)

func TestChangesBesideAFileThatCannotBeWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := (&cluster{t: t}).add("ann bob cy")
		unlock, err := data.TryLock(n.path)
		must(t, err)
		defer unlock()
		must(t, n.mirror.Remove("bob"))
		for i := range 5 {
			time.Sleep(time.Second)
			for j := range maxHistory / 3 { // stands for as many changes
				dead := ledger.Record{Name: pseudonym("ann"), Count: 2, Changed: time.Now().UnixMilli()}
				n.mirror.state.Ledger[ledger.Key(fmt.Sprint(i, j))] = dead
			}
			must(t, n.mirror.Change("ann", func(a account.Account) (*account.Account, error) {
				a.Groups = []string{fmt.Sprint(i)}
				return &a, nil
			}))
		}
		n.start()
		n.write(file("bob cy dan"))
		if words(n.active) != "cy dan" {
			t.Errorf("the accounts are %s", words(n.active))
		}
	})
}

func TestRemovalWhileAccountsAreOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := (&cluster{t: t}).add("ann bob")
		path := n.path
		n.path = ""
		n.start()
		must(t, n.mirror.Remove("ann"))
		departure := n.mirror.Departure("ann")
		n.path = path
		n.start()
		if departure.Tenure == 0 || words(n.active) != "bob" {
			t.Errorf("after %+v the accounts are %s", departure, words(n.active))
		}
	})
}
