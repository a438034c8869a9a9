package login

import "testing"

// The file still holds an account that the cluster has removed.
func TestNewSettingsKeepTheMergedAccounts(t *testing.T) {
	s, settings := withDirectory(t)
	_, session := s.SessionToken(plain(t, s, "boss", "of the file").Person)
	if changed, err := s.SetAccounts(""); !changed || err != nil {
		t.Fatal(changed, err)
	}
	set(t, s, settings)
	if _, ok := s.VerifySessionToken(session); ok {
		t.Error("the removed account is back")
	}
}
