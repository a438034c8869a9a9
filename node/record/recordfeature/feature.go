// Package recordfeature adds recordings and live streams to a node. It connects the recorder to the archive and to
// ffmpeg, and the archive to the owners, the audit trail and the webhooks. It provides a [*Service].
//
// Its checks tell whether the store, the spool and ffmpeg work, and what is unreadable, foreign or not deleted.
package recordfeature

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/operator"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/capture"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/recordings"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/node/webhook"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

const (
	spoolFolder = "recordings-spool" // in the data folder
	// stopReserve is the part of a stop's time that an upload leaves to the webhooks and the mesh.
	stopReserve = 2 * time.Second
)

// Service holds the parts of recording at one node.
type Service struct {
	Archive  *archive.Archive // the cluster's recordings, also if this node has no store
	Recorder *record.Service

	env    *feature.Env
	owners *recordings.Owners
	ffmpeg *ffmpeg.Tool // nil without --ffmpeg
}

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	s := &Service{env: env, owners: feature.Lookup[*recordings.Owners](env)}
	s.owners.SetPolicy(recordings.Policy{Login: env.Login, MustRecord: s.mustRecord})
	cfg := env.Config()
	if cfg.FFmpeg != "" {
		s.ffmpeg = ffmpeg.New(ffmpeg.Config{Path: cfg.FFmpeg, Hosts: cfg.StreamHosts})
	}
	if err := errors.Join(s.openArchive(), CheckFFmpeg(context.Background(), *cfg, env.Log)); err != nil {
		return feature.Feature{}, err
	}
	s.Recorder = s.newRecorder()
	feature.Provide(env, s)
	owners := capture.Owners{Login: env.Login, Registry: s.owners}
	return feature.Feature{
		Name:    "recordings",
		Parts:   []part.Factory{capture.Parts(s.Recorder), owners.Parts},
		Metrics: s.metrics(),
		Checks:  func(ctx context.Context) []doctor.Check { return s.examine(ctx).checks() },
		Public:  s.addOwnerRoutes,
		Admin: func(r feature.Routes) {
			rooms := roomname.Finder{Domain: env.Domain, Registry: env.Registry}
			admin.AddRecordings(r, operator.Recordings{Rooms: rooms, Archive: s.Archive, Audit: env.Trail.Record})
		},
		Peers: func(feature.Routes) { // requests to record come as frames
			if env.Mesh != nil {
				env.Mesh.SetRecorder(capture.Requests{Service: s.Recorder, Rooms: env.Rooms, Links: env.Mesh})
			}
		},
		Web: func(cfg *web.Config, services *web.Services) {
			cfg.Recorder = s.Recorder.Offer()
			services.Recordings = s.Archive
		},
		Settings: s.settings(),
		Run:      s.run,
		Flush:    s.flush,
	}, nil
}

func (s *Service) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { s.owners.ForgetMissing(ctx, archive.LibraryOf(s.Archive), s.env.Expiry) })
	running.Go(func() { s.owners.WriteDepartures(ctx, s.Archive.Revoke) })
	running.Go(func() { s.owners.CompleteUnbound(ctx, s.Archive) })
	s.Archive.Run(ctx)
}

func (s *Service) mustRecord(name string) bool {
	settings := s.env.Config().Modules
	if name == "" {
		return settings.Get(module.SettingRecordRequired) != ""
	}
	return module.Room{JID: name, Settings: settings}.IsListed(module.SettingRecordRequired)
}

// openArchive gives a node without a store an archive too, because DNS may lead a link to any node.
func (s *Service) openArchive() (err error) {
	env := s.env
	cfg := archive.Config{
		Settings: s.archiveSettings(env.Config()), Spool: filepath.Join(env.Config().Data, spoolFolder),
		Domain: env.Domain, Origins: recordings.OpenOrigins(env.Table, env.Registry),
		Self: env.Self, Keyring: env.Keyring, Cluster: env.Cluster, Network: env.Network, Log: env.Log,
		Expiry: env.Expiry, Guard: s.owners, HolderOf: s.owners.HolderOf, SourceOf: s.owners.SourceOf, Title: s.owners.Title,
		Audit: env.Trail.Record, OnStored: s.onStored, OnDeleted: s.onDeleted,
		Origin: func(m member.Member) string { return env.Sites.Site(m).Page() },
	}
	if s.ffmpeg != nil {
		cfg.Export = render.Exporter{Tool: s.ffmpeg, Log: env.Log}
	}
	s.Archive, err = archive.Open(cfg)
	if err != nil {
		return fmt.Errorf("--recordings: %w", err)
	}
	s.Archive.Serve(env.Cluster) // peers ask for copies as soon as the node has joined
	return nil
}

func (s *Service) webhooks() *webhook.Service { return feature.Lookup[*webhook.Service](s.env) }

func (s *Service) onStored(e archive.Entry) {
	link := s.Archive.Link(time.Now(), e.ID)
	target := audit.Party{Kind: audit.Recording, ID: e.ID}
	stored := audit.Entry{Actor: audit.BySystem, Action: audit.StoreRecording, Target: target, Room: e.JID}
	if s.webhooks().Enabled() {
		stored.Detail = link.Label() + ", sent by webhook"
	}
	s.env.Trail.Post(stored)
	s.webhooks().RecordingStored(e, link)
}

func (s *Service) onDeleted(e archive.Entry) {
	s.owners.Forget(e.ID)
	s.webhooks().RecordingDeleted(e)
}

func (s *Service) newRecorder() *record.Service {
	recorder := &record.Service{
		Store:      recordingStore{s.Archive},
		Revoke:     s.Archive.Revoke,
		CanConvert: s.ffmpeg != nil,
		Enabled:    s.enabled,
		Draining:   func() bool { return s.env.Drainer.Started() },
		Cameras:    func() int { return s.env.Config().Recordings.Cameras },
		OnFailure:  func(id, room, reason string) { s.webhooks().RecordingFailed(id, room, reason) },
	}
	if s.ffmpeg != nil {
		recorder.Streamer = render.Streamer{Tool: s.ffmpeg}
	}
	return recorder
}

func (s *Service) enabled(mode recording.Mode) bool {
	if mode == recording.File {
		return s.Archive.Enabled()
	}
	return mode == recording.Stream && s.ffmpeg.CanStream()
}

// addOwnerRoutes extends the API of stored rooms, which authenticates the owners.
func (s *Service) addOwnerRoutes(r feature.Routes) {
	server := feature.Lookup[*api.Server](s.env)
	recordings.Routes{
		Owners: s.owners, Archive: archive.LibraryOf(s.Archive), Trail: s.env.Trail,
		EntersEverywhere: func(p *rights.Person) bool { return s.env.Config().Login.Rules.AdmitEverywhere(p) },
	}.AddTo(server)
	r.Handle("/api/v1/owned-recordings", server)
	r.Handle("/api/v1/owned-recordings/", server)
	r.Handle("/api/v1/recordings/{token}/session", server)
}

// flush stores what it can. The rest waits in the spool for the next start, so it is no failure of the stop.
func (s *Service) flush(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-stopReserve))
		defer cancel()
	}
	if err := s.Recorder.Wait(ctx); err != nil {
		s.env.Log.Warn("recordings are left unfinished until the next start", "error", err)
	}
	_ = s.Archive.Close(ctx) // it logs what is left
	return nil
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
