package admin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
)

// scrapes logs what goes wrong while metrics are read. That a reader hangs up is no fault of the node.
type scrapes struct{ log *slog.Logger }

// Println implements promhttp.Logger.
func (s scrapes) Println(v ...any) {
	level := slog.LevelError
	for _, x := range v {
		var broken net.Error
		if err, ok := x.(error); ok && errors.As(err, &broken) {
			level = slog.LevelDebug
		}
	}
	s.log.Log(context.Background(), level, "metrics", "problem", strings.TrimSpace(fmt.Sprintln(v...)))
}
