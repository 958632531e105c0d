// SPDX-License-Identifier: Apache-2.0

package app

import (
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"

	toolkit "github.com/prometheus/exporter-toolkit/web"
	"go.yaml.in/yaml/v3"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
)

const minToken = 16 // bytes; a shorter one could be guessed

// hasToken says whether a file has this token; false without a file. It is read for each request, so
// the token can be rotated.
func hasToken(file, token string) (bool, error) {
	if file == "" {
		return false, nil
	}
	data, err := os.ReadFile(file)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err // without the name of the file, which may be the token itself
	}
	if err != nil {
		return false, fmt.Errorf("cannot read the file: %w", err)
	}
	want := strings.TrimRight(string(data), "\r\n")
	if len(want) < minToken {
		return false, fmt.Errorf("the token has fewer than %d bytes", minToken)
	}
	return subtle.ConstantTimeCompare([]byte(token), []byte(want)) == 1, nil
}

// authenticate returns the status and the reason for a request that is refused, and 0 otherwise. It
// checks bearer tokens: the server has checked certificates and basic_auth_users. Browsers cannot send a
// bearer token, so the password of basic authentication may be one, with any user name. Without an admin
// token, callers may do everything.
func (a *app) authenticate(r *http.Request, admin bool) (status int, reason string) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		_, token, _ = r.BasicAuth()
	}
	c := a.config.Load().Remediation
	isCaller, callerErr := hasToken(c.BearerTokenFile, strings.TrimSpace(token))
	isAdmin, adminErr := hasToken(c.AdminTokenFile, strings.TrimSpace(token))
	isAdmin = isAdmin && !isCaller && callerErr == nil // the same token may be in both files
	needsAdmin := admin && c.AdminTokenFile != ""
	switch err := errors.Join(callerErr, adminErr); {
	case isAdmin, !needsAdmin && (isCaller || c.BearerTokenFile == ""):
		return 0, ""
	case err != nil:
		a.requestLog.next().Error("cannot check bearer tokens", "err", err)
		return http.StatusServiceUnavailable, "cannot check the bearer token, see the log" // Alertmanager retries
	case isCaller:
		return http.StatusForbidden, "this needs the admin token"
	default:
		return http.StatusUnauthorized, "invalid or missing bearer token"
	}
}

// caller names who sent a request, in one line.
func (a *app) caller(r *http.Request) string {
	name := "unknown user"
	user, _, _ := r.BasicAuth()
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err == nil { // else it came over the unix socket
		c := a.config.Load().Remediation
		if known, _ := authenticates(*a.Web.WebConfigFile, c); !known || c.BearerTokenFile != "" || c.AdminTokenFile != "" {
			user = "" // anybody can claim it
		}
	}
	switch {
	case r.TLS != nil && len(r.TLS.VerifiedChains) > 0:
		name = "certificate " + r.TLS.VerifiedChains[0][0].Subject.String()
	case user != "":
		name = "user " + user
	case a.config.Load().Remediation.AdminTokenFile != "":
		name = "admin token"
	}
	if err == nil {
		name += " from " + host
	}
	return display.Clean(name, 200)
}

// checkServe refuses to serve where anybody could start a run.
func checkServe(o Options, v *config.Config) error {
	if len(v.Remediation.Policies) == 0 {
		return fmt.Errorf("%s: remediation.policies is empty: no alert could start anything", o.ConfigFile)
	}
	if err := toolkit.Validate(*o.Web.WebConfigFile); err != nil {
		return fmt.Errorf("--web.config.file: %w", err)
	}
	authenticated, err := authenticates(*o.Web.WebConfigFile, v.Remediation)
	if err != nil || authenticated || o.AllowUnauthenticated {
		return err
	}
	const how = "set remediation.bearer_token_file, use basic_auth_users or client certificates in --web.config.file, or add --web.allow-unauthenticated"
	if *o.Web.WebSystemdSocket {
		return errors.New("everybody may be able to reach a socket from systemd: " + how)
	}
	for _, address := range *o.Web.WebListenAddresses {
		host, _, _ := net.SplitHostPort(address)
		if ip, err := netip.ParseAddr(host); host != "localhost" && (err != nil || !ip.IsLoopback()) {
			return fmt.Errorf("other hosts can reach --web.listen-address=%s without authentication: %s", address, how)
		}
	}
	if o.Mode == config.ModeEnforce {
		return errors.New("with --mode=enforce, every local process can start a run: " + how)
	}
	return nil
}

// authenticates says whether every caller is authenticated, by a client certificate, basic auth or a
// bearer token.
func authenticates(webConfig string, r *config.Remediation) (bool, error) {
	var c toolkit.Config
	if webConfig != "" {
		data, err := os.ReadFile(webConfig)
		if err == nil {
			err = yaml.Unmarshal(data, &c)
		}
		if err != nil {
			return false, fmt.Errorf("--web.config.file: %w", err)
		}
	}
	basic, certificates := len(c.Users) > 0, c.TLSConfig.ClientAuth == "RequireAndVerifyClientCert"
	if certificates && c.TLSConfig.ClientCAs == "" && c.TLSConfig.ClientCAsText == "" {
		return false, errors.New("client_auth_type in --web.config.file needs client_ca_file: otherwise certificates of all CAs that this host trusts are accepted")
	}
	if basic && (r.BearerTokenFile != "" || r.AdminTokenFile != "") {
		return false, errors.New("use either basic_auth_users in --web.config.file or the token files of remediation: a request has one Authorization header")
	}
	return basic || certificates || r.BearerTokenFile != "", nil
}
