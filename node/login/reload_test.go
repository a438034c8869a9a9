package login

import "testing"

// TestNewSettingsKeepTheMergedAccounts has the file still hold an account that the cluster has removed.
func TestNewSettingsKeepTheMergedAccounts(t *testing.T) {
	s, settings := withDirectory(t)
	_, pass := s.SessionToken(plain(t, s, "boss", "of the file").Person)
	if changed, err := s.SetAccounts(""); !changed || err != nil {
		t.Fatal(changed, err)
	}
	set(t, s, settings)
	if _, ok := s.VerifySessionToken(pass); ok {
		t.Error("the removed account is back")
	}
}
