package recordfeature

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
)

// ffmpegCheckTime is how long a start waits for ffmpeg, which takes a tenth of it on an idle machine.
const ffmpegCheckTime = 2 * time.Second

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
	if err != nil {
		return fmt.Errorf("--ffmpeg: %w", err)
	}
	return nil
}

func (s *Service) settings() []feature.Setting {
	store := func(c *config.Config) any { return []any{c.Recordings, c.PublicURL} }
	hosts := func(c *config.Config) any { return c.StreamHosts }
	return []feature.Setting{
		{Name: "recordings", Values: store, Apply: s.applyStore},
		{Name: "stream-hosts", Values: hosts, Apply: s.applyStreamHosts},
	}
}

func (s *Service) applyStore(next *config.Config) error {
	return s.Archive.Set(s.archiveSettings(next))
}

func (s *Service) applyStreamHosts(next *config.Config) error {
	if s.ffmpeg != nil {
		s.ffmpeg.SetHosts(next.StreamHosts)
	}
	return nil
}

func (s *Service) archiveSettings(cfg *config.Config) archive.Settings {
	r := cfg.Recordings
	return archive.Settings{
		Store: storeLocation(r), MaxAge: time.Duration(r.MaxAge), MaxBytes: int64(r.MaxSize), Adopt: r.Adopt,
		LinkLifetime: time.Duration(r.LinkLifetime), MaxLinkLifetime: time.Duration(r.MaxLinkLifetime),
		Site: s.env.LinkOrigin(cfg),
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
