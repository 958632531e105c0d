// SPDX-License-Identifier: Apache-2.0

package server

import (
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	toolkit "github.com/prometheus/exporter-toolkit/web"
	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
)

const (
	// minTokenBytes is the minimum length of a token. Shorter tokens could be guessed.
	minTokenBytes = 16

	authenticationAdvice = "set remediation.bearer_token_file, " +
		"use basic_auth_users or client certificates in --web.config.file, or add --web.allow-unauthenticated"
)

func (s *server) newHTTPServer() *http.Server {
	// Even in a setup that relies on network restrictions, a web page must not make a browser send alerts.
	webhook := http.NewCrossOriginProtection().Handler(s.withToken(s.receiveAlerts))

	mux := http.NewServeMux()
	mux.Handle("/api/v1/alerts", promhttp.InstrumentHandlerCounter(s.metrics.webhookRequests, webhook))
	mux.Handle("GET /{$}", s.withToken(s.servePage))
	mux.Handle("GET /metrics", promhttp.HandlerFor(s.metrics.registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}))
	mux.HandleFunc("GET /-/healthy", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "etcd_remediator is healthy") })
	mux.HandleFunc("GET /-/ready", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "etcd_remediator is ready") })

	return &http.Server{
		Handler: mux,
		// Most server errors are failed TLS handshakes, such as from port scanners.
		ErrorLog:          slog.NewLogLogger(s.Logger.Handler(), slog.LevelDebug),
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		WriteTimeout:      time.Minute,
		IdleTimeout:       5 * time.Minute,
		MaxHeaderBytes:    8 << 10, // parsed before authentication, and tiny headers take 20 times their size
	}
}

// withToken rejects requests without the bearer token, if one is configured. The exporter toolkit has already checked
// client certificates and basic_auth_users.
func (s *server) withToken(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		// The file is read for every request so that the token can be rotated without a reload.
		want, err := readToken(s.currentConfig().Remediation.BearerTokenFile)
		if err != nil { // the caller's token may be correct, and status 503 makes Alertmanager retry
			s.reject(w, r, http.StatusServiceUnavailable, err.Error())
			return
		}

		// Browsers can only prompt for basic authentication, so its password is accepted as the token too.
		scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		if !strings.EqualFold(scheme, "Bearer") {
			_, token, _ = r.BasicAuth()
		}

		if want != "" && subtle.ConstantTimeCompare([]byte(strings.TrimSpace(token)), []byte(want)) != 1 {
			w.Header()["WWW-Authenticate"] = []string{
				`Bearer realm="etcd_remediator"`,
				`Basic realm="any username, with the token as the password"`,
			}
			s.reject(w, r, http.StatusUnauthorized, "invalid or missing bearer token")
			return
		}
		next(w, r)
	}
}

// readToken returns the token in a file, or "" if the file name is empty.
func readToken(file string) (string, error) {
	if file == "" {
		return "", nil
	}

	data, err := os.ReadFile(file)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err // omit the file name, in case the token itself was configured by mistake
	}
	if err != nil {
		return "", fmt.Errorf("remediation.bearer_token_file: cannot read the file: %w", err)
	}

	token := strings.TrimRight(string(data), "\r\n")
	if len(token) < minTokenBytes {
		return "", fmt.Errorf("remediation.bearer_token_file: the token has fewer than %d bytes", minTokenBytes)
	}
	return token, nil
}

// reject responds with an error. It also logs the reason because an operator who is investigating a missing run may
// not have access to the caller's log.
func (s *server) reject(w http.ResponseWriter, r *http.Request, status int, reason string) {
	if s.requestLogLimit.Allow() {
		s.Logger.Warn("request rejected", "path", r.URL.Path, "remote", r.RemoteAddr, "status", status, "reason", display.Printable(reason))
	}
	http.Error(w, reason, status)
}

// checkWeb reports whether every caller must present a client certificate, a password, or a bearer token. It returns
// an error if the web settings are invalid, or let other hosts in without authentication.
func checkWeb(o Options, cfg *config.Remediation) (authenticates bool, err error) {
	web, err := readWebConfig(*o.Web.WebConfigFile)
	if err != nil {
		return false, fmt.Errorf("--web.config.file: %w", err)
	}

	clientCerts := web.TLSConfig.ClientAuth == "RequireAndVerifyClientCert"
	hasClientCA := web.TLSConfig.ClientCAs != "" || web.TLSConfig.ClientCAsText != ""
	basicAuth := len(web.Users) > 0
	bearerToken := cfg.BearerTokenFile != ""

	switch {
	case clientCerts && !hasClientCA:
		return false, errors.New("client_auth_type in --web.config.file requires client_ca_file: " +
			"without it, a certificate from any CA that this host trusts would be accepted")
	case basicAuth && bearerToken:
		return false, errors.New("use either basic_auth_users in --web.config.file or bearer_token_file, not both: " +
			"a request has only one Authorization header")
	case clientCerts || basicAuth || bearerToken:
		return true, nil
	case o.AllowUnauthenticated:
		return false, nil
	case *o.Web.WebSystemdSocket:
		return false, errors.New("other hosts may be able to reach the systemd socket without authentication: " + authenticationAdvice)
	}

	for _, address := range *o.Web.WebListenAddresses {
		if !isLoopback(address) {
			return false, fmt.Errorf("other hosts can reach --web.listen-address=%s without authentication: %s", address, authenticationAdvice)
		}
	}
	return false, nil
}

func readWebConfig(file string) (web toolkit.Config, err error) {
	if file == "" {
		return web, nil
	}
	if err := toolkit.Validate(file); err != nil {
		return web, err
	}

	data, err := os.ReadFile(file)
	if err != nil {
		return web, err
	}
	err = yaml.Unmarshal(data, &web)
	return web, err
}

// isLoopback reports whether a listen address is reachable only from this host.
func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && ip.IsLoopback())
}
