package admin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
)

// metricsLogger logs the errors of a scrape. A scraper that disconnects is no fault of the node, so network errors are
// logged at debug level.
type metricsLogger struct{ log *slog.Logger }

// Println implements promhttp.Logger.
func (s metricsLogger) Println(v ...any) {
	level := slog.LevelError
	for _, x := range v {
		var netErr net.Error
		if err, ok := x.(error); ok && errors.As(err, &netErr) {
			level = slog.LevelDebug
		}
	}
	s.log.Log(context.Background(), level, "metrics", "problem", strings.TrimSpace(fmt.Sprintln(v...)))
}
