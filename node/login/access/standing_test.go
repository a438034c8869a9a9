package access

import (
	"errors"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestStandingOfAnAccount(t *testing.T) {
	withRig(t, func(r *rig) {
		var tenure rights.Tenure
		expect := func(status rights.Status, hasLeft bool) {
			r.t.Helper()
			s := r.login.Standing("account:ann")
			wasReplaced := s.ChangedHandsAfter(time.Now().Add(-time.Minute).UnixMilli())
			if s.Status != status || (s.Tenure > tenure) != hasLeft || hasLeft && !wasReplaced {
				r.t.Fatalf("%+v after the tenure %d", s, tenure)
			}
			tenure = s.Tenure
			time.Sleep(time.Hour)
		}
		write := func(text string) {
			testfile.Write(r.t, r.login.Accounts(), text)
			r.reload()
		}
		line := func() string { return must(account.New("ann", "another", nil, "")).String() + "\n" }
		changed := line()
		write(changed)
		expect(rights.Active, false)
		marker, _, _ := account.Remove(changed, "ann")
		write(marker + line())
		expect(rights.Active, true)
		marker, _, _ = account.Remove(line(), "ann") // of a password that the node has not read
		write("# a comment\n" + marker + line())
		expect(rights.Active, true)
		if account.Rewrite(marker, nil) != "" {
			r.t.Error("a rewritten file keeps a marker")
		}
		for _, isFirst := range []bool{true, false} {
			if err := r.login.Dismiss("account:Ann"); err != nil {
				r.t.Fatal(err)
			}
			expect(rights.Left, isFirst)
		}
		write(line())
		expect(rights.Active, false)
		err := r.login.Dismiss("account:bob")
		if !errors.Is(err, accountsync.ErrNoAccount) || r.login.Standing("account:bob") != (rights.Standing{}) {
			r.t.Errorf("a name that never existed: %v, %+v", err, r.login.Standing("account:bob"))
		}
	})
}

func TestAccountIsKnownBeforeItIsInEffect(t *testing.T) {
	withRig(t, func(r *rig) {
		must(r.login.SetAccounts(""))
		if len(r.login.Known("ann")) != 1 || len(r.login.Known("bob")) != 0 {
			r.t.Errorf("ann is %q, and bob %q", r.login.Known("ann"), r.login.Known("bob"))
		}
	})
}
