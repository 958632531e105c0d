// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // needed for time_zone because the container images contain only the binary

	"github.com/alecthomas/units"
)

// Cluster configures how to connect to one etcd cluster and what to monitor.
type Cluster struct {
	// Name of the cluster, used as the `cluster` label and as the `cluster` parameter of `/probe`. It must be unique
	// across all configuration files.
	Name string `yaml:"name"`
	// Labels that `/sd` and `/sd/native` add to the cluster's targets, such as `team: payments`. Label names that
	// metrics or alerts already use are rejected.
	Labels map[string]string `yaml:"labels" type:"mapping of label names to values"`
	// Client URLs of the members, in the formats that etcdctl accepts: `https://HOST:PORT`, `http://HOST:PORT`,
	// `HOST:PORT`, or a socket such as `unix:///run/etcd.sock` or `unixs://NAME:PORT`. `HOST:PORT` and `unix:`
	// endpoints use TLS if `tls` is set. Relative socket paths are resolved against the working directory.
	Endpoints []string `yaml:"endpoints" type:"list of URLs"`
	// Whether to also connect to the other members, at the client URLs in etcd's member list.
	Discover bool `yaml:"discover"`
	// Networks to which the client and peer URLs in etcd's member list must belong. URLs outside these networks are
	// not contacted unless they are listed in `endpoints`. An empty list allows any network.
	AllowCIDRs []netip.Prefix `yaml:"allow_cidrs"`
	// Path to kubeadm's static pod manifest for etcd on this host. The manifest provides defaults for `endpoints`,
	// `tls`, `data_dirs`, and `wal_dirs`. The exporter also monitors the certificates named in the manifest and the
	// API server's client certificate, if those files exist.
	KubeadmManifest string `yaml:"kubeadm_manifest" type:"file"`
	// Whether an exporter runs next to every member, as in a DaemonSet. Every exporter checks all endpoints, but only
	// one exporter runs the `keyspace` and `hash` collectors, and `/sd/native` lists only the local
	// member. The local member is taken from `kubeadm_manifest` if that is set, and is otherwise the first entry in
	// `endpoints`. The remediator ignores this field.
	ExporterPerMember bool `yaml:"exporter_per_member"`
	// TLS settings for connections to etcd.
	TLS TLS `yaml:"tls"`
	// Credentials to use if etcd authentication is enabled.
	Auth Auth `yaml:"auth"`
	// Key that the health checks read. It does not need to exist, and its value is not transferred.
	ProbeKey string `yaml:"probe_key" default:"health"`
	// URL at which each member serves `/metrics`, keyed by client URL. Defaults to the client URL. Set this if a
	// member does not serve `/metrics` there, for example because it uses `--listen-client-http-urls`.
	MetricsURLs map[string]string `yaml:"metrics_urls" type:"mapping of client URLs to URLs"`
	// Data directories of the members on this host, keyed by client URL. Set this to measure free disk space.
	DataDirs map[string]string `yaml:"data_dirs" type:"mapping of client URLs to directories"`
	// Write-ahead log directories on this host, keyed by client URL. Set this for members that keep the log on a
	// separate disk. Defaults to `member/wal` in the data directory, if the exporter can access it.
	WALDirs map[string]string `yaml:"wal_dirs" type:"mapping of client URLs to directories"`
	// Additional PEM files whose certificates are monitored for expiry, such as the certificates of etcd clients. The
	// files are read on every scrape. If a file is missing or invalid, the `tls` collector reports a failure but still
	// exports metrics for the other certificates.
	CertificateFiles []string `yaml:"certificate_files" type:"list of files"`
	// Prefixes under which keys are counted. If the API server uses a prefix other than `/registry/`, the prefixes
	// under `/registry/` are adjusted automatically. If there are no keys under any of the prefixes, only the total
	// number of keys is exported. Set this to `[]` to disable key counts.
	Keyspaces []Keyspace `yaml:"keyspaces" default:"[{prefix: /registry/}, {prefix: /registry/events/, interval: 30s, max_groups: 500}]"`
	// Stores that hold the cluster's snapshots.
	Backups []Backup `yaml:"backups"`

	// KubeadmCertificates lists the certificate files that were found through KubeadmManifest.
	KubeadmCertificates []CertificateFile `yaml:"-"`
	// KubeadmEndpoint is the endpoint of the member in KubeadmManifest, or "" if no endpoint matches it.
	KubeadmEndpoint string `yaml:"-"`
}

// LocalEndpoint returns the endpoint of the member that runs next to this process, or "" if it is unknown.
// If there is only one endpoint, it is assumed to be local.
func (c Cluster) LocalEndpoint() string {
	switch {
	case c.KubeadmEndpoint != "":
		return c.KubeadmEndpoint
	case c.ExporterPerMember || len(c.Endpoints) == 1:
		return c.Endpoints[0]
	default:
		return ""
	}
}

// CertificateFile is a PEM file whose certificates are monitored for expiry.
type CertificateFile struct {
	Path      string
	Host      string // the host on which the file is stored; empty if unknown
	APIServer bool   // whether it is kube-apiserver's client certificate
	Optional  bool   // whether the file may be missing, as it was not configured explicitly
}

// WatchedCertificates returns kubeadm's certificate files, followed by the files in certificate_files.
func (c Cluster) WatchedCertificates() []CertificateFile {
	files := slices.Clone(c.KubeadmCertificates)
	for _, path := range c.CertificateFiles {
		files = append(files, CertificateFile{Path: path})
	}
	return files
}

// Equal reports whether two configurations are the same, in which case a reload can keep the cluster's collectors
// running. It ignores the contents of certificate and password files, which are reloaded separately.
func (c Cluster) Equal(other Cluster) bool { return reflect.DeepEqual(c, other) }

// check validates the cluster, normalizes its URLs, and fills in the settings from kubeadm's manifest.
func (c *Cluster) check(at location) {
	checkName(at.field("name"), c.Name)
	c.Labels = checkLabels(at.field("labels"), c.Labels)

	if c.KubeadmManifest != "" {
		if err := c.applyKubeadm(); err != nil {
			at.field("kubeadm_manifest").fileErrorf("%w", err)
			return
		}
		c.checkKubeadmEndpoint(at)
	}

	if len(c.Endpoints) == 0 {
		at.field("endpoints").errorf("at least one client URL is required, such as https://10.0.0.1:2379")
		return
	}
	c.checkEndpoints(at.field("endpoints"))
	c.checkCredentials(at)

	c.checkMemberSettings(at)
	c.checkKeyspaces(at.field("keyspaces"))
	c.checkBackups(at.field("backups"))
}

// checkMemberSettings validates and normalizes the settings that are keyed by client URL.
func (c *Cluster) checkMemberSettings(at location) {
	c.MetricsURLs = c.normalizeMemberKeys(at.field("metrics_urls"), c.MetricsURLs)
	for _, u := range c.MetricsURLs {
		if _, err := parseURL(u); err != nil {
			at.field("metrics_urls").errorf("%v", err)
		}
	}

	c.DataDirs = c.normalizeMemberKeys(at.field("data_dirs"), c.DataDirs)
	c.WALDirs = c.normalizeMemberKeys(at.field("wal_dirs"), c.WALDirs)
}

// checkKeyspaces reports missing and duplicate prefixes.
func (c *Cluster) checkKeyspaces(at location) {
	prefixes := uniqueValues{}
	for i, k := range c.Keyspaces {
		prefixAt := at.item(i).field("prefix")
		if k.Prefix == "" {
			prefixAt.errorf("a prefix is required, such as /registry/")
		}
		prefixes.add(prefixAt, k.Prefix)
	}
}

// checkBackups validates the backup stores and reports duplicate names.
func (c *Cluster) checkBackups(at location) {
	names := uniqueValues{}
	for i := range c.Backups {
		c.Backups[i].check(at.item(i))
		names.add(at.item(i).field("name"), c.Backups[i].Name)
	}
}

// checkKubeadmEndpoint reports an error or a warning if no endpoint matches the member in kubeadm's manifest
// and another setting depends on that match.
func (c *Cluster) checkKubeadmEndpoint(at location) {
	if c.KubeadmEndpoint != "" {
		return
	}

	switch {
	case c.ExporterPerMember:
		at.field("exporter_per_member").errorf("no endpoint matches the member in kubeadm_manifest: " +
			"add its advertised client URL to endpoints, or set discover: true")
	case len(c.DataDirs) == 0:
		at.field("kubeadm_manifest").warnf("no endpoint matches the member in the manifest, so the free disk space "+
			"is unknown: add its advertised client URL to %s, or enable %s",
			at.field("endpoints").name(), at.field("discover").name())
	}
}

// checkEndpoints validates and normalizes the client URLs.
func (c *Cluster) checkEndpoints(at location) {
	urls := uniqueValues{}
	for i, endpoint := range c.Endpoints {
		u, err := c.clientURL(endpoint)
		if err != nil {
			at.item(i).errorf("%v", err)
		}

		urls.add(at.item(i), u)
		c.Endpoints[i] = u
	}
}

// checkCredentials validates the TLS and authentication settings.
func (c *Cluster) checkCredentials(at location) {
	if !c.mayUseTLS() && c.TLS != (TLS{}) {
		at.field("tls").errorf("every endpoint is http://, so TLS would not be used: use https:// or remove the TLS settings")
	}

	c.TLS.check(at.field("tls"))
	c.Auth.check(at.field("auth"))

	sendsPassword := c.Auth.Username != ""
	isUnverifiedTLS := c.mayUseTLS() && c.TLS.InsecureSkipVerify
	if sendsPassword && isUnverifiedTLS {
		at.field("tls.insecure_skip_verify").errorf("passwords are only sent over verified TLS: set %s instead",
			at.field("tls.ca_file").name())
	}
}

// mayUseTLS reports whether any endpoint is something other than an http:// URL.
func (c *Cluster) mayUseTLS() bool {
	return slices.ContainsFunc(c.Endpoints, func(e string) bool { return !strings.HasPrefix(e, "http://") })
}

// normalizeMemberKeys validates and normalizes the keys of a mapping that is keyed by client URL.
func (c *Cluster) normalizeMemberKeys(at location, in map[string]string) map[string]string {
	out := map[string]string{}
	for key, value := range in {
		u, err := c.clientURL(key)
		if err != nil {
			at.errorf("%v", err)
		} else if !c.Discover && !slices.Contains(c.Endpoints, u) {
			at.errorf("%s is not an endpoint of this cluster: add it to endpoints or set discover: true", u)
		}

		out[u] = value
	}
	return out
}

// TLS configures the TLS connections to etcd. Certificate and key files are reloaded when they change.
type TLS struct {
	// PEM file with the CA certificates used to verify the members' certificates. Defaults to the system's CA
	// certificates.
	CAFile string `yaml:"ca_file" type:"file"`
	// PEM file with the client certificate.
	CertFile string `yaml:"cert_file" type:"file"`
	// PEM file with the client certificate's private key.
	KeyFile string `yaml:"key_file" type:"file"`
	// Server name to verify in the members' certificates. Defaults to the host in the URL.
	ServerName string `yaml:"server_name"`
	// Whether to skip verification of the members' certificates.
	InsecureSkipVerify bool `yaml:"insecure_skip_verify"`
}

// check validates the TLS settings and the files that they refer to.
func (t *TLS) check(at location) {
	if t.CAFile != "" {
		pem, err := readFile(t.CAFile)
		if err != nil {
			at.field("ca_file").fileErrorf("%w", err)
		} else if !x509.NewCertPool().AppendCertsFromPEM(pem) {
			at.field("ca_file").fileErrorf("the file has no certificate in PEM format")
		}
		if errors.Is(err, os.ErrPermission) { // the key would only repeat the problem
			return
		}
	}

	switch {
	case t.CertFile != "" && t.KeyFile == "":
		at.field("cert_file").errorf("a client certificate requires a key: set %s", at.field("key_file").name())
	case t.CertFile == "" && t.KeyFile != "":
		at.field("key_file").errorf("a key requires a client certificate: set %s", at.field("cert_file").name())
	case t.CertFile != "":
		if err := t.checkKeyPair(); err != nil {
			at.field("cert_file").fileErrorf("cannot load the certificate and key: %w", err)
		}
		at.field("key_file").warnIfWorldReadable(t.KeyFile)
	}
}

// checkKeyPair returns an error unless the certificate and key can be read and belong together.
func (t *TLS) checkKeyPair() error {
	certificate, certificateErr := readFile(t.CertFile)
	key, keyErr := readFile(t.KeyFile)
	if err := cmp.Or(certificateErr, keyErr); err != nil {
		return err
	}

	_, err := tls.X509KeyPair(certificate, key)
	return err
}

// Auth holds the credentials of an etcd user.
type Auth struct {
	// Name of the etcd user.
	Username string `yaml:"username"`
	// File that contains the user's password. The file is reloaded when it changes.
	PasswordFile string `yaml:"password_file" type:"file"`

	// Password is used instead of PasswordFile if the password comes from etcdctl's environment variables.
	Password Raw `yaml:"-"`
}

// check validates the credentials and the password file.
func (a *Auth) check(at location) {
	hasPassword := a.PasswordFile != "" || len(a.Password) > 0
	switch {
	case a.Username != "" && !hasPassword:
		at.field("username").errorf("a username requires a password: set %s", at.field("password_file").name())
	case a.Username == "" && a.PasswordFile != "":
		at.field("password_file").errorf("a password requires a username: set %s", at.field("username").name())
	case a.PasswordFile != "":
		if password, err := readFile(a.PasswordFile); err != nil {
			at.field("password_file").fileErrorf("%w", err)
		} else if strings.TrimSpace(string(password)) == "" {
			at.field("password_file").fileErrorf("the file is empty")
		}
		at.field("password_file").warnIfWorldReadable(a.PasswordFile)
	}
}

// warnIfWorldReadable adds a warning if a file that contains a secret is world-readable.
func (l location) warnIfWorldReadable(file string) {
	const readableByOthers = 0o004
	if info, err := os.Stat(file); err == nil && info.Mode()&readableByOthers != 0 {
		l.warnf("the file is world-readable: restrict it with chmod o-r")
	}
}

// Keyspace is a prefix whose keys are counted in the background.
type Keyspace struct {
	// Key prefix to count, such as `/registry/`.
	Prefix string `yaml:"prefix"`
	// Minimum interval between scans of the prefix. If scans are slow, they run less often to limit the load on etcd.
	Interval time.Duration `yaml:"interval" default:"1m"`
	// Maximum number of groups to export as separate series. The largest groups are kept, and the rest
	// are combined into `__other__`. A group is the path segment after the prefix, such as a resource
	// under `/registry/` or a namespace under `/registry/events/`.
	MaxGroups int `yaml:"max_groups" default:"200"`
}

// Backup configures a store of snapshots. Exactly one of Path and ObjStore is set.
type Backup struct {
	// Name of the store, used as the `store` label. It must be unique within the cluster.
	Name string `yaml:"name"`
	// Path to a directory or a single file, or a glob pattern that matches files.
	Path string `yaml:"path" type:"file or directory"`
	// Object store to use instead of `path`.
	ObjStore *ObjStore `yaml:"objstore"`
	// Glob pattern that selects snapshots by file name, including in subdirectories. A pattern that contains a slash,
	// such as `*/etcd.backup.gz` or `./*.db`, is matched against the whole path within the store. With the default
	// pattern, files with other names are also selected if they begin with a snapshot header. The pattern is ignored
	// if `path` is a single file or a glob pattern.
	Pattern string `yaml:"pattern" default:"\"*.db\""`
	// Expected interval between snapshots.
	Interval time.Duration `yaml:"interval" default:"24h"`
	// How often the exporter lists the files in the store. Defaults to 30s for `path` and 5m for `objstore`. The
	// exporter lists them at least twice per `interval`.
	CheckInterval time.Duration `yaml:"check_interval"`
	// Whether the exporter verifies the newest snapshot. The remediator and the restore drill always verify the
	// snapshots that they use.
	Verify bool `yaml:"verify" default:"true"`
	// Layout of the timestamp in file or directory names. Use a Go time layout such as `20060102-150405`, or `unix`
	// for Unix time in seconds. By default, the file's modification time is used.
	TimeFromName string `yaml:"time_from_name"`
	// Time zone of the timestamps in file names, such as `Europe/Berlin`. It applies only if the `time_from_name`
	// layout includes no time zone.
	TimeZone string `yaml:"time_zone" default:"UTC"`
	// Maximum rate at which snapshots are read. 0 means no limit.
	MaxBytesPerSecond units.Base2Bytes `yaml:"max_bytes_per_second"`
	// Directory in which compressed and remote snapshots are packed and unpacked. Defaults to `$TMPDIR`, or to
	// `/var/tmp` if the variable is not set. The restore drill uses its `--directory` flag instead.
	ScratchDirectory string `yaml:"scratch_directory" type:"directory"`
	// File with the private keys for snapshots that are encrypted with age, as written by `age-keygen`. The exporter
	// and the restore drill read it each time they open such a snapshot. Without the right key, the snapshot counts
	// toward the age of the backups but is not verified.
	AgeIdentityFile string `yaml:"age_identity_file" type:"file"`
	// File to which `etcd_restore_drill` writes its result.
	DrillResultFile string `yaml:"drill_result_file" type:"file"`
	// Expected interval between restore drills. Applies only if `drill_result_file` is set.
	DrillInterval time.Duration `yaml:"drill_interval" default:"168h"`

	// Glob is true if Path is a glob pattern.
	Glob bool `yaml:"-"`
}

// UnixTime is the value of time_from_name for Unix time in seconds.
const UnixTime = "unix"

// Scratch returns the directory for temporary copies of snapshots. The fallback is /var/tmp because /tmp is often
// kept in memory.
func (b *Backup) Scratch() string { return cmp.Or(b.ScratchDirectory, os.Getenv("TMPDIR"), "/var/tmp") }

// check validates the store. It also sets Glob and applies the default check interval.
func (b *Backup) check(at location) {
	if b.Name == "" {
		at.field("name").errorf("a name is required for the store label")
	}
	hasPath := b.Path != ""
	hasObjStore := b.ObjStore != nil
	if hasPath == hasObjStore {
		at.errorf("either path or objstore is required, but not both")
	}

	// Only the programs that open the store need this file, so its errors are left to them. If it hangs, however,
	// the cluster must fail here, before it delays the opening of the other clusters.
	if hasObjStore && b.ObjStore.ConfigFile != "" {
		_, _ = readFile(b.ObjStore.ConfigFile)
	}

	if b.CheckInterval == 0 {
		b.CheckInterval = 30 * time.Second
		if hasObjStore {
			b.CheckInterval = 5 * time.Minute
		}
	}

	// A backup must be seen before the previous one is two intervals old, or the store would look stale.
	b.CheckInterval = min(b.CheckInterval, max(b.Interval/2, time.Second))

	b.Glob = isGlob(b.Path)
	for name, pattern := range map[string]string{"path": b.Path, "pattern": b.Pattern} {
		if _, err := filepath.Match(pattern, ""); err != nil {
			at.field(name).errorf("invalid pattern: check the brackets and backslashes")
		}
	}

	b.checkTimeSettings(at)
}

// checkTimeSettings validates time_zone and time_from_name.
func (b *Backup) checkTimeSettings(at location) {
	if _, err := time.LoadLocation(b.TimeZone); err != nil {
		at.field("time_zone").errorf("unknown time zone %q: use a name such as Europe/Berlin, or UTC", b.TimeZone)
	}
	if at.field("time_zone").isSet() && b.TimeFromName == "" {
		at.field("time_zone").errorf("a time zone only applies to timestamps in file names: set time_from_name")
	}

	// Formatting a time with a layout that has no time fields returns the layout unchanged.
	isLayout := b.TimeFromName != "" && b.TimeFromName != UnixTime
	if isLayout && time.Unix(0, 0).Format(b.TimeFromName) == b.TimeFromName {
		at.field("time_from_name").errorf(
			"the layout has no time fields: write Go's reference time, 2006-01-02 15:04:05, as it would appear in a file name",
		)
	}
}

// ObjStore configures an object store in the format that Thanos uses.
type ObjStore struct {
	// Type of the object store: `S3`, `GCS`, or `AZURE`.
	Type string `yaml:"type"`
	// Provider-specific settings, in the format that Thanos uses.
	Config Raw `yaml:"config"`
	// File that contains `type`, `config`, and optionally `prefix`, as an alternative to setting them
	// here. Changes to `config`, such as rotated credentials, take effect without a reload. Changing
	// `prefix` in the file requires a restart.
	ConfigFile string `yaml:"config_file" type:"file"`
	// Prefix under which the snapshots are stored. All other objects are ignored. Takes precedence over a `prefix` in
	// `config_file`.
	Prefix string `yaml:"prefix"`
}

// SocketPath returns the path in a socket URL such as unix:///run/etcd.sock, unix://NAME:PORT, or unixs:etcd.sock.
// It returns false if the URL has another scheme.
func SocketPath(rawURL string) (path string, ok bool) {
	scheme, rest, _ := strings.Cut(rawURL, ":")
	return strings.TrimPrefix(rest, "//"), scheme == "unix" || scheme == "unixs"
}

// clientURL normalizes a member's client URL. As in etcdctl, HOST:PORT and unix: use TLS if any TLS option is set.
func (c *Cluster) clientURL(raw string) (string, error) {
	if strings.HasPrefix(raw, ":") { // a port without a host, such as :2379
		raw = "127.0.0.1" + raw
	}

	hasTLS := c.TLS != TLS{}
	if path, isSocket := SocketPath(raw); isSocket {
		if path == "" || strings.HasSuffix(path, "/") {
			return "", errors.New("invalid socket URL: use unix:///PATH with the path to a file")
		}
		if hasTLS {
			_, rest, _ := strings.Cut(raw, ":")
			return "unixs:" + rest, nil
		}
		return raw, nil
	}

	if !strings.Contains(raw, "://") {
		scheme := "http://"
		if hasTLS {
			scheme = "https://"
		}
		raw = scheme + raw
	}

	u, err := parseURL(raw)
	if err != nil {
		return "", err
	}
	if u.Port() == "" || strings.Trim(u.Path, "/") != "" {
		return "", errors.New("invalid client URL: use HOST:PORT, https://HOST:PORT or unix:///PATH")
	}
	return u.Scheme + "://" + u.Host, nil
}

// parseURL validates an HTTP or HTTPS URL and normalizes its host. Errors omit the URL because it may
// contain a password.
func parseURL(raw string) (*url.URL, error) {
	u, err := url.Parse(raw)
	if err != nil || !isPlainHTTPURL(u) {
		return nil, errors.New("invalid URL: use http://HOST:PORT or https://HOST:PORT")
	}
	if u.User != nil {
		return nil, errors.New("a URL must not have a username or password")
	}

	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		return nil, errors.New("invalid port: use a number from 1 to 65535")
	}

	host := strings.ToLower(u.Hostname())
	if address, err := netip.ParseAddr(host); err == nil {
		host = address.String()
	}
	if u.Port() != "" {
		u.Host = net.JoinHostPort(host, u.Port())
	}
	return u, nil
}

// isPlainHTTPURL reports whether u is an HTTP or HTTPS URL that has a host but no query or fragment.
func isPlainHTTPURL(u *url.URL) bool {
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	return isHTTP && u.Hostname() != "" && u.RawQuery == "" && u.Fragment == ""
}
