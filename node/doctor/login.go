package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// LoginProbe is the result of testing one server or file that logins depend on.
type LoginProbe struct {
	Kind         string // such as "directory", "provider" or "key server"
	Server       string
	Passed       string    // the steps that worked
	Expires      time.Time // of its certificate; zero if unknown
	Err          string    // "" if everything worked
	Remedy       string
	Inconclusive bool // logins may work despite Err
}

func checkLogin(now time.Time, f Facts) []Check {
	failover := slices.ContainsFunc(f.Login, func(p LoginProbe) bool { return p.Kind == "directory" && p.Err == "" })
	var all []Check
	for _, p := range f.Login {
		subject := p.Kind + " " + p.Server
		problem := fmt.Sprintf("%s: %.400s", subject, strings.Join(strings.Fields(p.Err), " ")) // an error may hold a whole web page
		switch {
		case p.Err != "" && p.Inconclusive:
			all = append(all, Check{Status: Warn, Text: problem, Remedy: p.Remedy})
		case p.Err != "" && p.Kind == "directory" && failover:
			all = append(all, Check{Status: Warn, Text: problem + "; another server works", Remedy: p.Remedy})
		case p.Err != "":
			all = append(all, Check{Status: Fail, Text: problem, Remedy: p.Remedy})
		case !p.Expires.IsZero() && p.Expires.Sub(now) < loginCertificateWarning:
			all = append(all, Check{
				Status: Warn, Text: subject + ": its certificate expires on " + p.Expires.UTC().Format(time.DateOnly),
				Remedy: "renew it at the server; if it is pinned, put the new one into ca-file",
			})
		default:
			all = append(all, Check{Status: OK, Text: subject + " works: " + p.Passed})
		}
	}
	return all
}

// loginCertificateWarning is how long before a directory's certificate expires the doctor warns: Samba never renews its own.
const loginCertificateWarning = 14 * 24 * time.Hour
