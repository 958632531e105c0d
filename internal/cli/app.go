// SPDX-License-Identifier: Apache-2.0

// Package cli contains command-line helpers that the etcdops commands share.
package cli

import (
	"fmt"
	"io"
	stdlog "log"
	"log/slog"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
	"github.com/go-kit/log"
	"github.com/prometheus/common/version"
	sloggokit "github.com/tjhop/slog-gokit"
)

// App is a kingpin application with the flags that every program has. It never exits the process.
type App struct {
	*kingpin.Application

	PrintedInfo bool   // whether kingpin has printed the help or the version
	Given       []Flag // the flags on the command line, in order
	LogLevel    string
	logFormat   string
}

// Flag is a flag that the user has set.
type Flag struct {
	Name string
	Word string // such as --cluster=prod or --no-etcd.discover
}

// NewApp returns an application with the --help, --version, and --log.* flags.
func NewApp(name, help string, stdout, stderr io.Writer) *App {
	a := &App{Application: kingpin.New(name, help)}
	a.UsageWriter(stdout).ErrorWriter(stderr)
	a.Version(version.Print(name))
	a.HelpFlag.Short('h')
	a.Action(a.recordFlags)

	// kingpin calls this function instead of os.Exit after printing the help or the version. Parsing then continues,
	// so discard any further output to avoid printing the help twice.
	a.Terminate(func(int) {
		a.PrintedInfo = true
		a.UsageWriter(io.Discard)
	})

	a.Flag("log.level", "Only log messages with the given severity or above: debug, info, warn, or error.").
		Default("info").SetValue(Enum("--log.level", &a.LogLevel, "debug", "info", "warn", "error"))
	a.Flag("log.format", "Output format of log messages: logfmt or json.").
		Default("logfmt").SetValue(Enum("--log.format", &a.logFormat, "logfmt", "json"))
	return a
}

// recordFlags fills in a.Given.
func (a *App) recordFlags(parsed *kingpin.ParseContext) error {
	for _, element := range parsed.Elements {
		clause, isFlag := element.Clause.(*kingpin.FlagClause)
		if !isFlag {
			continue
		}

		flag, value := clause.Model(), *element.Value
		if value == "" && (flag.Name == "config.file" || flag.Name == "cluster") { // probably an unset shell variable
			return fmt.Errorf("--%s requires a value", flag.Name)
		}

		word := "--" + flag.Name + "=" + value
		if flag.IsBoolFlag() {
			word = map[string]string{"true": "--", "false": "--no-"}[value] + flag.Name
		}
		a.Given = append(a.Given, Flag{Name: flag.Name, Word: word})
	}
	return nil
}

// IsSet reports whether the user has set a flag.
func (a *App) IsSet(name string) bool {
	return slices.ContainsFunc(a.Given, func(flag Flag) bool { return flag.Name == name })
}

// Words returns the flags that the user has set and whose names begin with prefix, as words of a command.
func (a *App) Words(prefix string) []string {
	var words []string
	for _, flag := range a.Given {
		if strings.HasPrefix(flag.Name, prefix) {
			words = append(words, flag.Word)
		}
	}
	return words
}

// CheckReplacedByFile returns an error if the user has set both --config.file and a flag whose name begins with prefix.
func (a *App) CheckReplacedByFile(prefix string) error {
	for _, flag := range a.Given {
		if strings.HasPrefix(flag.Name, prefix) && a.IsSet("config.file") {
			return fmt.Errorf("--config.file cannot be used with --%s: move that setting to the configuration file", flag.Name)
		}
	}
	return nil
}

// NewLogger returns the logger that the --log.* flags describe. It also redirects the standard logger's output to the
// debug level, because net/http logs harmless events there, such as unsolicited responses from a server.
func (a *App) NewLogger(w io.Writer) *slog.Logger {
	sink := log.NewLogfmtLogger(log.NewSyncWriter(w))
	if a.logFormat == "json" {
		sink = log.NewJSONLogger(log.NewSyncWriter(w))
	}

	var minLevel slog.LevelVar
	_ = minLevel.UnmarshalText([]byte(a.LogLevel)) // the flag accepts only valid levels
	logger := slog.New(sloggokit.NewGoKitHandler(sink, &minLevel))

	stdlog.SetFlags(0)
	stdlog.SetOutput(slog.NewLogLogger(logger.Handler(), slog.LevelDebug).Writer())

	return logger
}
