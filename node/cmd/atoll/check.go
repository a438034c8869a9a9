package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/cert"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/dns/dnszone"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/record/recordfeature"
)

// printFlag makes check print the effective settings. All its other flags are those of run.
const printFlag = "--print"

type checkCommand struct {
	Args []string `arg:"" optional:""`
}

// Run validates a configuration and the files that it names.
func (c checkCommand) Run(s streams) error {
	if wantsHelp(c.Args) {
		return usage(s, "check")
	}
	args := slices.DeleteFunc(slices.Clone(c.Args), func(arg string) bool { return arg == printFlag })
	printing := len(args) < len(c.Args)
	if len(args) == 0 && os.Getenv("ATOLL_CONFIG") == "" && exists(unitSettingsFile) {
		// With any flag, check validates that command line as run would, and run has no default file.
		args = []string{"--config", unitSettingsFile}
		_, _ = fmt.Fprintln(s.err, "atoll: note: checking "+unitSettingsFile)
	}
	cfg, err := config.Inspect(args, os.Environ(), serviceUser)
	if err != nil {
		return err
	}
	merged, err := settings.Preview(cfg)
	if err != nil {
		return err
	}
	cfg.Notes = merged.Notes
	prefix := ""
	if printing {
		if cfg.File == "" {
			cfg.Notes = append(cfg.Notes, "no settings file was read; name one with --config")
		}
		if err := cfg.Print(s.out); err != nil {
			return err
		}
		prefix = "# " // what is printed can be saved as a settings file
	}
	refused, warnings, err := checkCertificate(cfg)
	if err != nil {
		return fmt.Errorf("--tls-cert: %w", err)
	}
	if err := node.CheckData(cfg); err != nil {
		return fmt.Errorf("--data: %w", err)
	}
	if err := recordfeature.CheckFFmpeg(context.Background(), cfg, slog.New(slog.DiscardHandler)); err != nil {
		return err
	}
	if _, err := phone.LoadPrompts(&cfg); err != nil {
		return err
	}
	if cfg.GeoIP != "" {
		if _, err := country.Open(cfg.GeoIP, slog.New(slog.DiscardHandler)); err != nil {
			return fmt.Errorf("--geoip: %w", err)
		}
	}
	if cfg.Records != "" {
		domain := cfg.Domain
		if !cfg.Given("domain") {
			domain = "" // the node learns it from the cluster
		}
		_, doubts, err := dnszone.ReadFile(cfg.Records, domain)
		if err != nil {
			return fmt.Errorf("--records: %w", err)
		}
		for _, doubt := range doubts {
			warnings = append(warnings, "--records: "+cfg.Records+": "+doubt)
		}
	}
	if err := login.New(cfg.Domain, nil, slog.New(slog.DiscardHandler)).Set(cfg.Login); err != nil {
		return err
	}
	warnings = append(cfg.Warnings, warnings...)
	verdict := "the configuration is valid"
	if len(warnings) > 0 {
		verdict = "a node starts with this configuration, but it may not do what you mean: see the warnings"
	}
	for _, warning := range warnings {
		_, _ = fmt.Fprintln(s.err, "atoll: warning: "+warning)
	}
	for _, note := range cfg.Notes {
		_, _ = fmt.Fprintln(s.err, "atoll: note: "+note)
	}
	if refused != nil {
		return refused
	}
	_, err = fmt.Fprintln(s.out, prefix+verdict)
	return err
}

// checkCertificate returns why browsers would reject the certificate, and warnings about it. Without --domain the names
// are not checked, because the node learns its domain from the cluster.
func checkCertificate(cfg config.Config) (refused error, warnings []string, err error) {
	if cfg.TLSCert == "" {
		return nil, nil, nil
	}
	domain := ""
	if cfg.Given("domain") {
		domain = cfg.Domain
	}
	found, err := cert.Inspect(cfg.TLSCert, cfg.TLSKey, domain)
	for _, flaw := range found.Problems {
		refused = errors.Join(refused, fmt.Errorf("--tls-cert: clients refuse %s: %s", cfg.TLSCert, flaw))
	}
	if doctor.ExpiresSoon(time.Now(), found.NotBefore, found.NotAfter) {
		warnings = append(warnings, fmt.Sprintf("--tls-cert: %s expires soon, on %s; renew it", cfg.TLSCert, found.NotAfter.UTC().Format(time.DateOnly)))
	}
	if found.LacksNodeNames && cfg.NodeURL == nil {
		warnings = append(warnings, fmt.Sprintf("--tls-cert: %s does not cover *.%s: in a cluster, browsers connect to each node by its own name", cfg.TLSCert, domain))
	}
	return refused, warnings, err
}

// exists reports false only for a path that is known to be missing, so that other errors surface when it is opened.
func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func wantsHelp(args []string) bool {
	return slices.Contains(args, "--help") || slices.Contains(args, "-h")
}

func usage(s streams, command string) error {
	_, err := fmt.Fprintf(s.out, "Usage: atoll %s [flags]\n\n", command)
	if command == "check" {
		_, more := fmt.Fprintf(s.out, "Without settings flags and without ATOLL_CONFIG, check reads %s if it exists.\n\n"+
			"  %s\n        print the effective value and the source of each setting\n\n", unitSettingsFile, printFlag)
		err = errors.Join(err, more)
	}
	return errors.Join(err, config.WriteUsage(s.out))
}
