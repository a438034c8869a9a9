// Package access runs login at a node. It applies changed login settings, keeps the accounts in step with the cluster, and serves
// /api/v1/session and the HTTP conference request, by which a client learns in advance whether it may join. node/login makes the decisions.
package access

import (
	"context"
	"errors"
	"log/slog"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/login/openid"
	"github.com/atoll-mesh/atoll/node/web"
)

// Config connects a [Service] to its node.
type Config struct {
	Login    *login.Service
	Settings config.Login
	Records  *accountsync.Records
	Folder   accountsync.Folder
	IsAlone  bool // see [accountsync.Config]
	// OnAccountsChange is called when changed accounts have taken effect.
	OnAccountsChange func()
	Audit            audit.Func
	Log              *slog.Logger
}

// FileWatcher calls reload when one of the files changes.
type FileWatcher interface {
	AddFunc(reload func(), paths func() []string)
}

// Service keeps a login service up to date. It is safe for concurrent use.
type Service struct {
	cfg      Config
	login    *login.Service
	accounts *accountsync.Mirror
}

// Open restores the cluster's accounts as the node last knew them, and applies the settings. If it knew any accounts, a broken accounts file does
// not prevent the start.
func Open(cfg Config) (*Service, error) {
	s := &Service{cfg: cfg, login: cfg.Login}
	var err error
	s.accounts, err = accountsync.Open(accountsync.Config{
		Path: s.login.Accounts, Records: cfg.Records, Folder: cfg.Folder, IsAlone: cfg.IsAlone,
		Apply: s.applyAccounts, OnPasswordEnd: s.login.PasswordEnded, Audit: cfg.Audit, Log: cfg.Log,
	})
	s.login.SetLedger(s.accounts)
	if err == nil && s.accounts.HasAccounts() {
		s.login.ExpectAccounts()
	}
	return s, errors.Join(err, s.login.Set(cfg.Settings))
}

// Accounts returns the mirror that replicates the accounts.
func (s *Service) Accounts() *accountsync.Mirror { return s.accounts }

// WatchAccounts puts the merged accounts into effect, and again whenever the file changes. Call it before the first client is served.
func (s *Service) WatchAccounts(files FileWatcher) {
	files.AddFunc(s.accounts.Reload, func() []string { return []string{s.login.Accounts()} })
	s.accounts.Reload()
}

func (s *Service) applyAccounts(text string) {
	changed, err := s.login.SetAccounts(text)
	if err != nil {
		s.cfg.Log.Warn("the accounts stay as they were", "error", err)
	}
	if changed {
		s.cfg.OnAccountsChange()
		s.cfg.Log.Info("changed accounts are in effect")
	}
}

// Set replaces the login settings. After an error the previous ones stay in effect.
func (s *Service) Set(settings config.Login) error {
	previousAccounts := s.login.Accounts()
	if previousAccounts == "" && s.accounts.HasAccounts() {
		s.login.ExpectAccounts()
	}
	if err := s.login.Set(settings); err != nil {
		return err
	}
	for _, warning := range settings.Warnings {
		s.cfg.Log.Warn("configuration", "warning", "login: "+warning)
	}
	if settings.Accounts != previousAccounts {
		s.accounts.Reload()
	}
	return nil
}

// Methods returns the login methods that the page offers, or nil if login is off.
func (s *Service) Methods() *web.Login {
	if !s.login.Active() {
		return nil
	}
	methods := &web.Login{Passwords: s.login.Passwords()}
	for _, p := range s.login.Providers() {
		methods.OpenID = append(methods.OpenID, web.OpenID{Name: p.Name, URL: openid.Root + p.Path})
	}
	return methods
}

// Facts returns the problems with the login settings and the results of probing the login servers, for the doctor.
func (s *Service) Facts(ctx context.Context) (facts []login.Probe) {
	warn := func(kind, name, problem, remedy string) {
		facts = append(facts, login.Probe{Kind: kind, Server: name, Err: problem, Remedy: remedy, Inconclusive: true})
	}
	for _, warning := range s.login.Warnings() {
		warn("section", "login", warning, "correct the settings; `atoll login test` shows what a user gets")
	}
	if err := s.accounts.FileError(); err != nil {
		warn("accounts file", s.login.Accounts(), "changes to it are not in effect: "+err.Error(), "correct the file, or move it away to have the node write it again")
	}
	if err := s.accounts.SaveError(); err != nil {
		facts = append(facts, login.Probe{
			Kind: "accounts", Server: s.login.Accounts(), Err: "changes are in effect, but not fully saved: " + err.Error(),
			Remedy: "free space on the disk of --data; the node keeps trying",
		})
	}
	return append(facts, s.login.Probe(ctx)...)
}
