package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/registry/recordings"
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

const (
	spoolFolder = "recordings-spool" // in the data folder
	// stopReserve is the part of a stop's time that an upload leaves to the webhooks and the mesh.
	stopReserve = 2 * time.Second
	// ffmpegCheckTime is how long a start waits for ffmpeg, which takes a tenth of it on an idle machine.
	ffmpegCheckTime = 2 * time.Second
	// ffmpegDoctorTime leaves the rest of the doctor's time to the store.
	ffmpegDoctorTime = 4 * time.Second
)

// CheckFFmpeg returns the reason why a node would refuse to start with its ffmpeg, or nil. It logs a check without a result.
func CheckFFmpeg(ctx context.Context, cfg config.Config, log *slog.Logger) error {
	if cfg.FFmpeg == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, ffmpegCheckTime)
	defer cancel()
	err := ffmpeg.New(ffmpeg.Config{Path: cfg.FFmpeg}).Check(ctx)
	if errors.Is(err, ffmpeg.ErrSlow) {
		log.Warn("ffmpeg is slow to start and is used unchecked; atoll doctor checks it", "ffmpeg", cfg.FFmpeg)
		return nil
	}
	return flagError("--ffmpeg", err)
}

// openRecordings opens the archive and checks ffmpeg. A node without a store gets an archive too, because DNS may lead a link to any node.
func (n *Node) openRecordings() (err error) {
	cfg := archive.Config{
		Settings: n.archiveSettings(&n.cfg), Spool: filepath.Join(n.cfg.Data, spoolFolder),
		Domain: n.cfg.Domain, Origins: recordings.OpenOrigins(n.table, n.registry),
		Self: n.name, Keyring: n.keyring, Cluster: n.cluster, Network: n.network, Guard: n.owners, Log: n.log,
		Audit: n.trail.Record, HolderOf: n.owners.HolderOf,
		Origin: func(m member.Member) string { return n.sites.Site(m).Page() },
	}
	if n.cfg.FFmpeg != "" {
		n.ffmpeg = ffmpeg.New(ffmpeg.Config{Path: n.cfg.FFmpeg, Hosts: n.cfg.StreamHosts})
		cfg.Export = render.Exporter{Tool: n.ffmpeg, Log: n.log}
	}
	cfg.OnStored = func(e archive.Entry) {
		link := n.recordings.Link(time.Now(), e.ID)
		stored := audit.Entry{Actor: audit.BySystem, Action: audit.StoreRecording, Target: audit.Party{Kind: audit.Recording, ID: e.ID}, Room: e.JID}
		if n.webhooks.Enabled() {
			stored.Detail = link.Label() + ", sent by webhook"
		}
		n.trail.Post(stored)
		n.webhooks.RecordingStored(e, link)
	}
	cfg.OnDeleted = func(e archive.Entry) {
		n.owners.Forget(e.ID)
		n.webhooks.RecordingDeleted(e)
	}
	n.recordings, err = archive.Open(cfg)
	return errors.Join(flagError("--recordings", err), CheckFFmpeg(context.Background(), n.cfg, n.log))
}

// wireRecorder connects the rooms' recorders to the archive and to ffmpeg.
func (n *Node) wireRecorder() *record.Service {
	s := &n.recorder
	s.Draining = func() bool { return n.drainer.Started() }
	s.Revoke, s.CanConvert = n.recordings.Revoke, n.ffmpeg != nil
	s.Store = recordingStore{n.recordings}
	s.Enabled = func(mode recording.Mode) bool {
		return mode == recording.File && n.recordings.Enabled() || mode == recording.Stream && n.ffmpeg.CanStream()
	}
	if n.ffmpeg != nil {
		s.Streamer = render.Streamer{Tool: n.ffmpeg}
	}
	s.Cameras = func() int { return n.current().Recordings.Cameras }
	s.OnFailure = n.webhooks.RecordingFailed
	return s
}

// recordingStore is the archive as a [record.Store].
type recordingStore struct{ *archive.Archive }

func (s recordingStore) Create(id, room string) (record.Part, error) {
	part, err := s.Archive.Create(id, room)
	if err != nil {
		return nil, err
	}
	return part, nil
}

func (s recordingStore) Link(now time.Time, id, holder string) recording.Link {
	return recording.Link(s.PersonalLink(now, id, holder))
}

func (n *Node) archiveSettings(cfg *config.Config) archive.Settings {
	r := cfg.Recordings
	return archive.Settings{
		Store: storeLocation(r), MaxAge: time.Duration(r.MaxAge), MaxBytes: int64(r.MaxSize), Adopt: r.Adopt,
		LinkLifetime: time.Duration(r.LinkLifetime), Site: n.linkOrigin(cfg),
	}
}

func storeLocation(r config.Recordings) archive.Location {
	if r.Store.Endpoint == "" {
		return archive.Location{Folder: r.Store.Folder}
	}
	return archive.Location{S3: &archive.S3{
		Endpoint: r.Store.Endpoint, Insecure: r.Store.Insecure, Bucket: r.Store.Bucket, Prefix: r.Store.Prefix,
		Region: r.S3.Region, AccessKey: string(r.S3.AccessKey), SecretKey: string(r.S3.SecretKey), SessionToken: string(r.S3.SessionToken),
		Role: archive.Role(r.S3.Role),
	}}
}

func (n *Node) linkOrigin(cfg *config.Config) string {
	return linkOrigin(cfg, n.listeners.Addr(listeners.HTTP).Port(), n.listeners.Addr(listeners.HTTPS).Port())
}

// linkOrigin returns how links begin that no browser has asked for. It names the cluster if it can, because a link outlives nodes.
func linkOrigin(cfg *config.Config, httpPort, httpsPort uint16) string {
	origin := func(scheme, host string, port, defaultPort uint16) string {
		if port == 0 || port == defaultPort {
			return scheme + "://" + host
		}
		return scheme + "://" + net.JoinHostPort(host, strconv.Itoa(int(port)))
	}
	httpsPort = publicHTTPSPort(cfg, httpsPort)
	switch local := cfg.Domain == "localhost"; {
	case cfg.PublicURL != "":
		return cfg.PublicURL
	case local && cfg.NodeURL != nil:
		return nodeURL(cfg)
	case local && httpsPort == 0:
		return origin("http", cfg.Domain, httpPort, 80)
	default: // without a port, a reverse proxy terminates TLS
		return origin("https", cfg.Domain, httpsPort, 443)
	}
}

// closeRecordings stores what it can. The rest waits in the spool for the next start, so it is no failure of the stop.
func (n *Node) closeRecordings(ctx context.Context) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-stopReserve))
		defer cancel()
	}
	if err := n.recorder.Wait(ctx); err != nil {
		n.log.Warn("recordings are left unfinished until the next start", "error", err)
	}
	_ = n.recordings.Close(ctx) // it logs what is left
}

// recordingFacts tries the store and ffmpeg for the doctor.
func (n *Node) recordingFacts(ctx context.Context) doctor.Recordings {
	text := func(err error) string {
		if err == nil {
			return ""
		}
		return err.Error()
	}
	f := doctor.Recordings{Store: n.current().Recordings.Store.String(), FFmpeg: n.cfg.FFmpeg}
	if n.ffmpeg != nil { // first, because a store that is away uses up the time
		checking, cancel := context.WithTimeout(ctx, ffmpegDoctorTime)
		err := n.ffmpeg.Check(checking)
		cancel()
		f.FFmpegErr, f.FFmpegSlow = text(err), errors.Is(err, ffmpeg.ErrSlow)
	}
	if n.recordings.Enabled() {
		f.SpoolErr, f.Waiting = text(n.recordings.Ready()), n.recordings.Stats().Waiting
		findings, err := n.recordings.Examine(ctx)
		if f.Found = storeFacts(findings); text(err) != f.SpoolErr { // it includes the spool
			f.StoreErr = text(err)
		}
	}
	if !n.recordings.Uses(storeLocation(n.current().Recordings)) {
		f.StoreErr = "this node could not open it, and keeps its previous settings for recordings"
	}
	return f
}

func storeFacts(f archive.Findings) doctor.Store {
	s := doctor.Store{
		Versioned: f.Versioned, ObjectLock: f.ObjectLock, Kept: f.Kept, NoVersions: f.NoVersions, NoUploads: f.NoUploads,
		DeniesMissing: f.DeniesMissing, Throttled: f.Throttled, Hidden: f.Hidden, Foreign: f.Foreign, Deleting: f.Deleting,
	}
	for _, u := range f.Unreadable {
		s.Unreadable = append(s.Unreadable, u.Error())
	}
	for _, u := range f.Uploads {
		s.Uploads = append(s.Uploads, u.ID)
	}
	if f.Unexamined != nil {
		s.Unexamined = f.Unexamined.Error()
	}
	return s
}
