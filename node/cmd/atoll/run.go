package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web"
)

// stopTimeout is how long a node may take to stop.
const stopTimeout = 10 * time.Second

type runCommand struct {
	Args []string `arg:"" optional:""`
}

// Run runs a node until a signal or a failure ends it. SIGTERM drains it first, SIGINT stops it without draining, and a
// second signal kills it. SIGHUP reloads its files.
func (c runCommand) Run(s streams) error {
	if wantsHelp(c.Args) {
		return usage(s, "run")
	}
	hangup := make(chan os.Signal, 1) // keeps a signal that arrives during the start
	signal.Notify(hangup, syscall.SIGHUP)
	cfg, err := config.Load(c.Args, os.Environ())
	if err != nil {
		return err
	}
	for {
		if err := runNode(s, cfg, hangup); !errors.Is(err, node.ErrRestart) {
			return err
		}
		if next, _, err := cfg.Reload(); err == nil { // the node names a bad edit itself
			cfg = next
		}
	}
}

func runNode(s streams, cfg config.Config, hangup <-chan os.Signal) error {
	level := new(slog.LevelVar)
	level.Set(cfg.Log)
	log := newLog(s.err, level)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT)
	defer stop()
	n, err := node.Start(cfg, log)
	if err != nil {
		return err
	}
	if !web.HasPage() {
		log.Warn(noPage)
	}
	background, stopBackground := context.WithCancel(context.Background())
	defer stopBackground()
	reserve := &relayReserve{relayed: n.RelayedBytes}
	go scavenge(background, reserve)
	joinBursts, inJoinBurst := n.JoinBursts()
	go tuneGC(background, joinBursts, inJoinBurst, reserve)
	n.FollowLogLevel(level)
	go reloadOn(background, hangup, n, log)
	for _, url := range urls(n.Config()) {
		_, _ = fmt.Fprintln(s.out, "open "+url)
	}

	terminate := make(chan os.Signal, 1)
	signal.Notify(terminate, syscall.SIGTERM)
	defer signal.Stop(terminate)
	go func() {
		select {
		case <-terminate:
			signal.Stop(terminate) // from here on a signal ends the process
			deadline, cancel := context.WithTimeout(ctx, admin.DefaultDrainDeadline)
			defer cancel()
			n.Drain(deadline)
		case <-ctx.Done():
		}
	}()
	if err := notifyReady(); err != nil {
		log.Warn("cannot tell systemd that the node is up", "error", err)
	}
	failure := n.Wait(ctx)
	stop()
	deadline, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if err := n.Stop(deadline); err != nil && !errors.Is(err, conference.ErrPanicked) { // that was logged when it happened
		return errors.Join(failure, fmt.Errorf("stop: %w", err))
	}
	return failure
}

// reloadOn has the node reload its files at every signal, until ctx ends.
func reloadOn(ctx context.Context, signals <-chan os.Signal, n *node.Node, log *slog.Logger) {
	for {
		select {
		case <-signals:
			log.Info("SIGHUP: reloading the settings and the files that they name")
			n.Reload()
		case <-ctx.Done():
			return
		}
	}
}

// newLog returns a logger that writes text to a terminal, and JSON otherwise.
func newLog(w io.Writer, level slog.Leveler) *slog.Logger {
	options := &slog.HandlerOptions{Level: level}
	if file, ok := w.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode()&os.ModeCharDevice != 0 {
			return slog.New(slog.NewTextHandler(w, options))
		}
	}
	options.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.Kind() == slog.KindDuration { // JSON would show bare nanoseconds
			a.Value = slog.StringValue(a.Value.Duration().String())
		}
		return a
	}
	return slog.New(slog.NewJSONHandler(w, options))
}

// urls returns the URLs of the page. Browsers allow camera and microphone only on localhost or over TLS, so a wildcard
// HTTP listener is shown as localhost.
func urls(cfg config.Config) []string {
	var all []string
	if cfg.PublicURL != "" {
		all = append(all, cfg.PublicURL+"/")
	}
	for _, l := range []struct {
		scheme string
		port   uint16
		addr   config.Addr
	}{{"http", 80, cfg.HTTP}, {"https", 443, cfg.HTTPS}} {
		if l.addr.Off || l.addr.Port == 0 {
			continue
		}
		host := cfg.Domain
		if l.scheme == "http" {
			host = "localhost"
		}
		if ip := net.ParseIP(l.addr.Host); l.addr.Host != "" && (ip == nil || !ip.IsUnspecified()) {
			host = l.addr.Host
		}
		if l.addr.Port != l.port {
			host = net.JoinHostPort(host, strconv.Itoa(int(l.addr.Port)))
		} else if net.ParseIP(host).To4() == nil && net.ParseIP(host) != nil {
			host = "[" + host + "]"
		}
		all = append(all, l.scheme+"://"+host+"/")
	}
	return all
}
