// Command atoll runs a node of an Atoll cluster and provides the operator's tools.
//
//	atoll run [flags]                      run a node until SIGINT or SIGTERM
//	atoll check [flags]                    validate the configuration that run would use
//	atoll secret                           generate a cluster secret
//	atoll secret add|use|remove|list       rotate it
//	atoll status [--admin A] [--json]      show a running node, its cluster and its rooms
//	atoll drain [--deadline D]             move all participants to other nodes and stop
//	atoll doctor                           diagnose why calls fail
//	atoll calls [--room R] [--at T]        search the kept calls of the cluster
//	atoll settings COMMAND                 show, compare, change and roll back the settings of the cluster
//	atoll rooms COMMAND                    list, create, show, change, revoke and delete stored rooms
//	atoll recordings list|get|link|delete  manage the recordings of the cluster
//	atoll audit [--actor A] [--room R]     search the audit trail of the cluster
//	atoll backup FILE                      save the cluster's secret, settings, accounts and certificate
//	atoll backup --verify FILE             check a backup without a node
//	atoll restore [--replace] FILE         fill a data folder from a backup
//	atoll accept data-loss|clock           let a node go on with a damaged table, or after its clock has jumped
//	atoll user add|remove|list [NAME]      manage the accounts file
//	atoll login test NAME|--token          show the rights of a user or token, or why it is refused
//	atoll import [FILE] [-o FILE]          convert the .env file of docker-jitsi-meet into settings
//	atoll version [--json|--notices]       show the version, or the notices of embedded data
//
// Results go to standard output; errors and logs go to standard error, one line each. The exit code is 0 on success, 1
// on failure, and 2 for an invalid command line.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	"github.com/alecthomas/kong"
	_ "golang.org/x/crypto/x509roots/fallback" // root CAs for a container that has none

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/config"
)

// Exit codes.
const (
	exitFailure = 1
	exitUsage   = 2
)

// The user and the files of the packaged service, which commands fall back to. Tests replace them.
var (
	serviceUser      = "atoll"
	unitSettingsFile = "/etc/atoll/atoll.yaml"
	unitSecretFile   = "/etc/atoll/secret"
	defaultAccounts  = "/var/lib/atoll/accounts"
)

// commands lists the commands with their flags. The flags of run and check are parsed by node/config, which reports all
// problems at once; kong parses the others.
type commands struct {
	Run        runCommand        `cmd:"" passthrough:"" help:"Run a node. See atoll run --help for the settings."`
	Check      checkCommand      `cmd:"" passthrough:"" help:"Validate the settings and the files that they name."`
	Secret     secretCommand     `cmd:"" help:"Generate a cluster secret, or rotate it."`
	Status     statusCommand     `cmd:"" help:"Show a running node, its cluster and its rooms."`
	Drain      drainCommand      `cmd:"" help:"Move all participants to other nodes and stop the node."`
	Doctor     doctorCommand     `cmd:"" help:"Diagnose ports, certificates, DNS, links and login of a running node."`
	Calls      callsCommand      `cmd:"" help:"Search the past calls of the cluster, and say why one was bad."`
	Settings   settingsCommand   `cmd:"" help:"Manage the settings of the cluster."`
	Rooms      roomsCommand      `cmd:"" help:"Manage the stored rooms of the cluster."`
	Recordings recordingsCommand `cmd:"" help:"Manage the recordings of the cluster."`
	Audit      auditCommand      `cmd:"" help:"Search the audit trail of the cluster."`
	Backup     backupCommand     `cmd:"" help:"Save the cluster's secret and rules, or verify such a backup."`
	Restore    restoreCommand    `cmd:"" help:"Fill a data folder from a backup."`
	Accept     acceptCommand     `cmd:"" help:"Decide what a running node leaves to its operator."`
	User       userCommand       `cmd:"" help:"Manage accounts, and end the access of any user."`
	Login      loginCommand      `cmd:"" help:"Test the login settings."`
	Import     importCommand     `cmd:"" help:"Convert the .env file of docker-jitsi-meet into settings."`
	Version    versionCommand    `cmd:"" help:"Show the version."`
}

// streams are a command's standard output and standard error.
type streams struct {
	out, err io.Writer
}

func main() {
	if tunesGC() {
		debug.SetGCPercent(gcPercent)
	}
	info, _ := debug.ReadBuildInfo()
	node.Version = versionOf(node.Version, info)
	os.Exit(execute(os.Args[1:], streams{os.Stdout, os.Stderr}))
}

// expandAliases translates the conventional --version, -v and help into commands and flags.
func expandAliases(args []string) []string {
	switch {
	case len(args) == 1 && (args[0] == "--version" || args[0] == "-v"):
		return []string{"version"}
	case len(args) > 0 && args[0] == "help":
		return append(slices.Clone(args[1:]), "--help")
	}
	return args
}

// readDuration parses a duration flag, and suggests a unit when it is missing.
func readDuration(c *kong.DecodeContext, target reflect.Value) error {
	var text string
	if err := c.Scan.PopValueInto("duration", &text); err != nil {
		return err
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		if _, err := strconv.ParseFloat(text, 64); err == nil {
			return fmt.Errorf("%s: want a unit, such as %ss", text, text)
		}
		return fmt.Errorf("%.64q is not a duration; want one such as 90s or 2m", text)
	}
	target.SetInt(int64(d))
	return nil
}

func execute(args []string, s streams) int {
	parser, err := kong.New(&commands{}, kong.Name("atoll"), kong.Description("Video conferencing server for Jitsi's clients. Nodes form a cluster."),
		kong.Writers(s.out, s.err), kong.Bind(s), kong.Vars{"admin": config.DefaultAdmin},
		kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(readDuration)))
	if err != nil {
		panic("atoll: " + err.Error()) // the struct above is wrong
	}
	command, err := parser.Parse(expandAliases(args))
	if err != nil {
		report(s.err, err)
		_, _ = fmt.Fprintln(s.err, "atoll: see atoll --help")
		return exitUsage
	}
	if err := command.Run(); err != nil {
		report(s.err, err)
		var problems config.Problems
		if errors.As(err, &problems) && problems.OnCommandLine() {
			return exitUsage
		}
		return exitFailure
	}
	return 0
}

// report writes one line per problem.
func report(w io.Writer, err error) {
	for _, line := range errorLines(err) {
		_, _ = fmt.Fprintln(w, "atoll: "+line)
	}
}

// errorLines splits a joined error into its parts.
func errorLines(err error) []string {
	var problems config.Problems
	if errors.As(err, &problems) && err.Error() == problems.Error() {
		var all []string
		for _, p := range problems {
			all = append(all, p.Error())
		}
		return all
	}
	joined, ok := err.(interface{ Unwrap() []error }) // only the outermost error, because an inner one has context around it
	if !ok {
		return []string{err.Error()}
	}
	var all []string
	for _, e := range joined.Unwrap() {
		all = append(all, errorLines(e)...)
	}
	return all
}
