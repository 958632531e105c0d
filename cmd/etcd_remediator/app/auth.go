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

// minTokenBytes is the minimum length of a token. Shorter tokens could be guessed.
const minTokenBytes = 16

// maxCallerLength caps the length of a caller's description, parts of which the caller controls.
const maxCallerLength = 200

// matchesTokenFile reports whether token equals the token stored in file. It returns false if the file
// name is empty. The file is read on every call so that tokens can be rotated without a reload.
func matchesTokenFile(file, token string) (bool, error) {
	if file == "" {
		return false, nil
	}

	data, err := os.ReadFile(file)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err // omit the file name, in case the token itself was configured by mistake
	}
	if err != nil {
		return false, fmt.Errorf("cannot read the file: %w", err)
	}

	want := strings.TrimRight(string(data), "\r\n")
	if len(want) < minTokenBytes {
		return false, fmt.Errorf("the token has fewer than %d bytes", minTokenBytes)
	}
	return subtle.ConstantTimeCompare([]byte(token), []byte(want)) == 1, nil
}

// withAuthorization returns a handler that passes authorized requests to next and rejects all others.
func (e *engine) withAuthorization(admin bool, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if status, reason := e.authorize(r, admin); status != 0 {
			w.Header()["WWW-Authenticate"] = []string{
				`Bearer realm="etcd_remediator"`,
				`Basic realm="any username, with the token as the password"`,
			}
			e.reject(w, r, status, reason)
			return
		}
		next(w, r)
	}
}

// authorize returns 0 if a request is allowed, and otherwise an HTTP status code and a reason. Admin
// requests need the admin token, if one is configured, and a content type that an HTML form cannot send.
func (e *engine) authorize(r *http.Request, admin bool) (status int, reason string) {
	if status, reason := e.checkToken(r, admin); status != 0 {
		return status, reason
	}

	// Only browsers send these headers. Rejecting POST requests that carry them prevents cross-site
	// request forgery, even in setups that have no authentication and rely on network restrictions.
	fromBrowser := r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != ""
	if r.Method == http.MethodPost && fromBrowser {
		return http.StatusForbidden, "POST requests from web browsers are not allowed"
	}

	if admin && !isJSON(r) {
		return http.StatusUnsupportedMediaType, "Content-Type must be application/json"
	}
	return 0, ""
}

// checkToken returns 0 if a request has the token that it needs, and otherwise an HTTP status code and
// a reason. If no admin token is configured, every authenticated caller is an admin. Client
// certificates and basic_auth_users have already been checked by the exporter toolkit.
func (e *engine) checkToken(r *http.Request, admin bool) (status int, reason string) {
	cfg := e.config.Load().Remediation
	token := requestToken(r)
	matchesBearer, bearerErr := matchesTokenFile(cfg.BearerTokenFile, token)
	matchesAdmin, adminErr := matchesTokenFile(cfg.AdminTokenFile, token)

	// The admin token grants admin rights only if it is known to differ from the regular token.
	isAdmin := matchesAdmin && !matchesBearer && bearerErr == nil
	needsAdmin := admin && cfg.AdminTokenFile != ""
	authenticated := matchesBearer || cfg.BearerTokenFile == ""
	allowedAsUser := authenticated && !needsAdmin
	if isAdmin || allowedAsUser {
		return 0, ""
	}

	// If a token file is unusable, the token may still be correct. Status 503 makes Alertmanager retry.
	if err := errors.Join(bearerErr, adminErr); err != nil {
		e.requestLog.next().Error("cannot check bearer tokens", "err", err)
		return http.StatusServiceUnavailable, "cannot check the bearer token; see the log"
	}

	if matchesBearer {
		return http.StatusForbidden, "this request requires the admin token"
	}
	return http.StatusUnauthorized, "invalid or missing bearer token"
}

// requestToken returns the request's bearer token. Because browsers can prompt only for basic
// authentication, a basic authentication password is also accepted as the token, with any username.
func requestToken(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		_, token, _ = r.BasicAuth()
	}
	return strings.TrimSpace(token)
}

// caller returns a one-line description of who sent a request, for logs and run records.
func (e *engine) caller(r *http.Request) string {
	cfg := e.config.Load().Remediation
	user, _, _ := r.BasicAuth()

	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil { // local requests have no host
		return display.Sanitize(identity(r, user, cfg), maxCallerLength)
	}

	// The username is unverified if authentication is disabled or uses tokens, so leave it out.
	authenticated, _ := requiresAuthentication(*e.Web.WebConfigFile, cfg)
	if !authenticated || usesTokens(cfg) {
		user = ""
	}
	return display.Sanitize(identity(r, user, cfg)+" from "+host, maxCallerLength)
}

// identity describes the most specific credential in the request. user is empty if the username is unknown.
func identity(r *http.Request, user string, cfg *config.Remediation) string {
	switch {
	case r.TLS != nil && len(r.TLS.VerifiedChains) > 0:
		return "certificate " + r.TLS.VerifiedChains[0][0].Subject.String()
	case user != "":
		return "user " + user
	case cfg.AdminTokenFile != "":
		return "admin token"
	default:
		return "unknown user"
	}
}

// checkServe returns an error if serve has no policies or its web settings are invalid or unsafe. Without
// authentication or --web.allow-unauthenticated, serve may listen only on loopback and not in enforce mode.
func checkServe(o Options, cfg *config.Config) error {
	if len(cfg.Remediation.Policies) == 0 {
		return fmt.Errorf("%s: remediation.policies is empty, so no alert could start a run", o.ConfigFile)
	}
	if err := toolkit.Validate(*o.Web.WebConfigFile); err != nil {
		return fmt.Errorf("--web.config.file: %w", err)
	}

	authenticated, err := requiresAuthentication(*o.Web.WebConfigFile, cfg.Remediation)
	if err != nil {
		return err
	}
	if authenticated || o.AllowUnauthenticated {
		return nil
	}

	const advice = "set remediation.bearer_token_file, " +
		"use basic_auth_users or client certificates in --web.config.file, or add --web.allow-unauthenticated"
	if *o.Web.WebSystemdSocket {
		return errors.New("other hosts may be able to reach the systemd socket without authentication: " + advice)
	}
	for _, address := range *o.Web.WebListenAddresses {
		if !isLoopback(address) {
			return fmt.Errorf("other hosts can reach --web.listen-address=%s without authentication: %s", address, advice)
		}
	}
	if o.Mode == config.ModeEnforce {
		return errors.New("with --mode=enforce, any local process can start a run: " + advice)
	}
	return nil
}

// isLoopback reports whether a listen address is reachable only from this host.
func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	if host == "localhost" {
		return true
	}

	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsLoopback()
}

// requiresAuthentication reports whether every caller must present a client certificate, a password, or a
// bearer token. It returns an error if the settings are unsafe or conflict with each other.
func requiresAuthentication(webConfigFile string, cfg *config.Remediation) (bool, error) {
	var web toolkit.Config
	if webConfigFile != "" {
		data, err := os.ReadFile(webConfigFile)
		if err != nil {
			return false, fmt.Errorf("--web.config.file: %w", err)
		}
		if err := yaml.Unmarshal(data, &web); err != nil {
			return false, fmt.Errorf("--web.config.file: %w", err)
		}
	}

	clientCerts := web.TLSConfig.ClientAuth == "RequireAndVerifyClientCert"
	hasClientCA := web.TLSConfig.ClientCAs != "" || web.TLSConfig.ClientCAsText != ""
	if clientCerts && !hasClientCA {
		return false, errors.New("client_auth_type in --web.config.file requires client_ca_file: " +
			"without it, a certificate from any CA that this host trusts would be accepted")
	}

	basicAuth := len(web.Users) > 0
	if basicAuth && usesTokens(cfg) {
		return false, errors.New("use either basic_auth_users in --web.config.file or token files, not both: " +
			"a request has only one Authorization header")
	}
	return basicAuth || clientCerts || cfg.BearerTokenFile != "", nil
}

func usesTokens(cfg *config.Remediation) bool {
	return cfg.BearerTokenFile != "" || cfg.AdminTokenFile != ""
}
