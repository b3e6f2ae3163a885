package headwater

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"
)

// mountedContextsFile is the path of the contexts file in a Kubernetes pod that mounts the Secret
// of a User resource at the usual place.
const mountedContextsFile = "/etc/headwater/user/context.yaml"

// Config holds the settings of a [Client]. An unset field comes from the environment, or else from
// the contexts file: HEADWATER_CONTEXTS, or /etc/headwater/user/context.yaml if that exists.
type Config struct {
	// Endpoint is a comma-separated list of host:port, http://host:port or https://host:port. If
	// this field or HEADWATER_ENDPOINT is set, nothing from the contexts file applies, not even its
	// CA and credentials. Default: localhost:7650.
	Endpoint string
	// Namespace applies to topic and group names without a slash. Default: HEADWATER_NAMESPACE.
	Namespace string
	// Rack is the client's rack or zone. The client switches its connection to a broker in this
	// rack. Default: HEADWATER_CLIENT_RACK.
	Rack string
	// CAFile is a PEM file that replaces the system's roots. It turns TLS on.
	// Default: HEADWATER_CA_FILE.
	CAFile string
	// ClientCertFile is a PEM file with a certificate to log in with. It turns TLS on.
	ClientCertFile string
	// ClientKeyFile is a PEM file with the key of the client certificate. Default: ClientCertFile.
	ClientKeyFile string
	// Credentials are sent only over TLS or to a loopback address.
	// Default: HEADWATER_USER with HEADWATER_PASSWORD_FILE, or HEADWATER_TOKEN_FILE.
	Credentials *Credentials
	// TLSTerminatedElsewhere allows credentials in plain text, for a mesh that encrypts the traffic.
	TLSTerminatedElsewhere bool
	// ClientID appears in the broker's logs and in descriptions of groups. Default: headwater-go.
	ClientID string
	// RequestTimeout limits one attempt of a call. If the call waits for records to arrive, its
	// waiting time is added to the limit. Default: 10 s.
	RequestTimeout time.Duration
	// RetryTimeout is the time after which a failing call starts no further attempt. Default: 2 min.
	RetryTimeout time.Duration
	// Logger receives failed records, and warnings about retries and groups. Default: [slog.Default].
	Logger *slog.Logger
	// Propagator carries a trace context in the headers of records; see [OpenTelemetry]. Default: none.
	Propagator Propagator
}

type contextsFile struct {
	Current  string
	Contexts []clusterContext
}

type clusterContext struct {
	Name        string
	Endpoint    string
	Namespace   string
	CAFile      string `yaml:"ca_file"`
	Login       login
	Unsupported map[string]any `yaml:",inline"`
}

type login struct {
	User         string
	PasswordFile string         `yaml:"password_file"`
	TokenFile    string         `yaml:"token_file"`
	ClientCert   string         `yaml:"client_cert"`
	ClientKey    string         `yaml:"client_key"`
	Unsupported  map[string]any `yaml:",inline"`
}

func resolveConfig(config Config) (_ Config, err error) {
	if config.RequestTimeout < 0 || config.RetryTimeout < 0 {
		return Config{}, errors.New("headwater: RequestTimeout and RetryTimeout must be positive, or 0 for the default")
	}
	var stored clusterContext
	config.Endpoint = cmp.Or(config.Endpoint, os.Getenv("HEADWATER_ENDPOINT"))
	if config.Endpoint == "" {
		if stored, err = loadContext(); err != nil {
			return Config{}, fmt.Errorf("headwater: contexts file: %w", err)
		}
	}
	if config.Credentials == nil && config.ClientCertFile == "" && config.ClientKeyFile == "" {
		login := stored.Login.overriddenByEnvironment()
		config.ClientCertFile, config.ClientKeyFile = login.ClientCert, login.ClientKey
		if config.Credentials, err = login.credentials(); err != nil {
			return Config{}, err
		}
	}
	config.Endpoint = cmp.Or(config.Endpoint, stored.Endpoint, "localhost")
	config.Namespace = cmp.Or(config.Namespace, os.Getenv("HEADWATER_NAMESPACE"), stored.Namespace)
	config.Rack = cmp.Or(config.Rack, os.Getenv("HEADWATER_CLIENT_RACK"))
	config.CAFile = cmp.Or(config.CAFile, os.Getenv("HEADWATER_CA_FILE"), stored.CAFile)
	config.ClientKeyFile = cmp.Or(config.ClientKeyFile, config.ClientCertFile)
	config.ClientID = cmp.Or(config.ClientID, "headwater-go")
	config.RequestTimeout = cmp.Or(config.RequestTimeout, 10*time.Second)
	config.RetryTimeout = cmp.Or(config.RetryTimeout, 2*time.Minute)
	config.Logger = cmp.Or(config.Logger, slog.Default())
	if !isPrintableASCII(config.ClientID) {
		return Config{}, errors.New("headwater: ClientID must be printable ASCII")
	}
	if !isPrintableASCII(config.Rack) || len(config.Rack) > 255 {
		return Config{}, errors.New("headwater: Rack must be at most 255 printable ASCII characters")
	}
	return config, nil
}

// loadContext reads the selected entry of the contexts file. It returns the zero value if no entry
// is selected.
func loadContext() (clusterContext, error) {
	named, name := os.Getenv("HEADWATER_CONTEXTS"), os.Getenv("HEADWATER_CONTEXT")
	// Do not resolve symbolic links. Kubernetes updates a mounted Secret by pointing a link at a
	// new directory, so a resolved path would become stale.
	path, err := filepath.Abs(cmp.Or(named, mountedContextsFile))
	if err != nil {
		return clusterContext{}, err
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && named == "" && name == "" {
		return clusterContext{}, nil
	} else if err != nil {
		return clusterContext{}, fmt.Errorf("%w; set HEADWATER_CONTEXTS to a readable file", err)
	}
	var file contextsFile
	if err := yaml.Unmarshal(text, &file); err != nil {
		return clusterContext{}, fmt.Errorf("%s: %w", path, err)
	}
	if name = cmp.Or(name, file.Current); name == "" {
		return clusterContext{}, nil
	}
	var names []string
	for _, stored := range file.Contexts {
		if stored.Name == name {
			return stored.relativeTo(filepath.Dir(path)), stored.validate(path)
		}
		names = append(names, stored.Name)
	}
	return clusterContext{}, fmt.Errorf("%s has no context %q; set HEADWATER_CONTEXT to one of %q", path, name, names)
}

func (c clusterContext) validate(path string) error {
	keys := slices.AppendSeq(slices.Sorted(maps.Keys(c.Unsupported)), maps.Keys(c.Login.Unsupported))
	if len(keys) > 0 {
		return fmt.Errorf("%s: context %q uses %q, which the SDK does not support; "+
			"select another with HEADWATER_CONTEXT, or set HEADWATER_ENDPOINT", path, c.Name, keys)
	}
	if c.Endpoint == "" {
		return fmt.Errorf("%s: context %q needs an endpoint", path, c.Name)
	}
	return nil
}

func (c clusterContext) relativeTo(directory string) clusterContext {
	paths := []*string{&c.CAFile, &c.Login.PasswordFile, &c.Login.TokenFile, &c.Login.ClientCert, &c.Login.ClientKey}
	for _, path := range paths {
		if *path != "" && !filepath.IsAbs(*path) {
			*path = filepath.Join(directory, *path)
		}
	}
	return c
}

// overriddenByEnvironment applies HEADWATER_USER, HEADWATER_PASSWORD_FILE and HEADWATER_TOKEN_FILE.
// The user may come from the environment and the password file from `l`, or the reverse. But if the
// environment names a different user than `l`, the password file of `l` is not used.
func (l login) overriddenByEnvironment() login {
	env := login{
		User:         os.Getenv("HEADWATER_USER"),
		PasswordFile: os.Getenv("HEADWATER_PASSWORD_FILE"),
		TokenFile:    os.Getenv("HEADWATER_TOKEN_FILE"),
	}
	switch {
	case env.User == "" && env.PasswordFile == "":
		if env.TokenFile == "" {
			return l
		}
	case env.User == "" || l.User == "" || env.User == l.User:
		env.User, env.PasswordFile = cmp.Or(env.User, l.User), cmp.Or(env.PasswordFile, l.PasswordFile)
	}
	return env
}

func (l login) credentials() (*Credentials, error) {
	switch {
	case l.User != "" && l.PasswordFile != "" && l.TokenFile == "":
		return PasswordFile(l.User, l.PasswordFile), nil
	case l.User != "" || l.PasswordFile != "":
		return nil, errors.New("headwater: the login is incomplete or ambiguous; " +
			"set HEADWATER_USER with HEADWATER_PASSWORD_FILE, or only HEADWATER_TOKEN_FILE")
	case l.TokenFile != "":
		return TokenFile(l.TokenFile), nil
	}
	return nil, nil
}
