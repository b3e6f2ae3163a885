package headwater

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const contexts = `
current: demo
contexts:
- {name: demo, endpoint: demo.svc, namespace: shop, ca_file: ca.crt, login: {user: a, password_file: password}}
- {name: certified, endpoint: other.svc, login: {client_cert: /pki/client.pem}}
- {name: tunnel, kubernetes: {cluster: demo, namespace: headwater}}
- {name: internal, endpoint: demo.svc, login: {secret_file: secret}}
`

func clearEnvironment(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "HEADWATER_") {
			t.Setenv(name, "")
		}
	}
}

func writeFile(t testing.TB, path, contents string) string {
	equal(t, os.MkdirAll(filepath.Dir(path), 0o700), nil)
	equal(t, os.WriteFile(path, []byte(contents), 0o600), nil)
	return path
}

// mountSecret creates the files and symbolic links that Kubernetes creates for a mounted Secret.
func mountSecret(t *testing.T) string {
	clearEnvironment(t)
	directory := t.TempDir()
	for name, contents := range map[string]string{"context.yaml": contexts, "password": "b"} {
		writeFile(t, filepath.Join(directory, "..data", name), contents)
		equal(t, os.Symlink(filepath.Join("..data", name), filepath.Join(directory, name)), nil)
	}
	t.Setenv("HEADWATER_CONTEXTS", filepath.Join(directory, "context.yaml"))
	return directory
}

func TestAMountedSecretConfiguresTheClient(t *testing.T) {
	directory := mountSecret(t)
	config := must(resolveConfig(Config{}))
	equal(t, []string{config.Endpoint, config.Namespace, config.CAFile}, []string{"demo.svc", "shop", filepath.Join(directory, "ca.crt")})
	equal(t, must(config.Credentials.header(t.Context(), false)), "Basic YTpi")

	t.Setenv("HEADWATER_CONTEXT", "certified")
	equal(t, must(resolveConfig(Config{})).ClientKeyFile, "/pki/client.pem")
}

func TestAnEndpointReplacesTheWholeContext(t *testing.T) {
	mountSecret(t)
	explicit := must(resolveConfig(Config{Endpoint: "other"}))
	t.Setenv("HEADWATER_ENDPOINT", "other")
	for _, config := range []Config{explicit, must(resolveConfig(Config{}))} {
		equal(t, []string{config.Endpoint, config.Namespace, config.CAFile}, []string{"other", "", ""})
		equal(t, config.Credentials, nil)
	}
}

func TestArgumentsOverrideTheEnvironmentWhichOverridesTheContext(t *testing.T) {
	directory := mountSecret(t)
	t.Setenv("HEADWATER_NAMESPACE", "lab")
	t.Setenv("HEADWATER_TOKEN_FILE", filepath.Join(directory, "password"))
	config := must(resolveConfig(Config{}))
	equal(t, config.Namespace, "lab")
	equal(t, must(config.Credentials.header(t.Context(), false)), "Bearer b")

	config = must(resolveConfig(Config{Namespace: "bank", Credentials: Token("c")}))
	equal(t, config.Namespace, "bank")
	equal(t, must(config.Credentials.header(t.Context(), false)), "Bearer c")
}

func TestAnUnusableEnvironmentNamesItsProblem(t *testing.T) {
	for _, test := range [][3]string{
		{"HEADWATER_CONTEXT", "tunnel", `uses ["kubernetes"]`},
		{"HEADWATER_CONTEXT", "internal", `uses ["secret_file"]`},
		{"HEADWATER_CONTEXT", "moon", `one of ["demo"`},
		{"HEADWATER_CONTEXTS", filepath.Join(t.TempDir(), "missing"), "readable file"},
		{"HEADWATER_USER", "other", "incomplete"},
		{"HEADWATER_CA_FILE", writeFile(t, filepath.Join(t.TempDir(), "ca"), "text"), "no PEM certificate"},
	} {
		mountSecret(t)
		t.Setenv(test[0], test[1])
		_, err := NewClient(nil)
		contains(t, err, test[2])
	}
}

func TestEndpointsAreNormalizedOrRejected(t *testing.T) {
	addresses, useTLS, err := parseEndpoint(Config{Endpoint: "a, HTTPS://b:9000/,::1,[::1], 10.0.0.7:80 "})
	equal(t, err, nil)
	equal(t, addresses, []string{"a:7650", "b:9000", "[::1]:7650", "[::1]:7650", "10.0.0.7:80"})
	equal(t, useTLS, true)

	for endpoint, problem := range map[string]string{
		"http://": "host:port", "a:": "65535", "a:0": "65535", "a:99999": "65535", ":7650": "host:port",
		"a:1/path": "host:port", "a,": "host:port", "me:secret@a": "contains @", "grpc://a": "http or https",
		"https://a,http://b": "write https",
	} {
		_, _, err := parseEndpoint(Config{Endpoint: endpoint})
		contains(t, err, problem)
	}
}

func TestCredentialsNeedTLSOrLoopback(t *testing.T) {
	check := func(config Config) error {
		config.Credentials = Token("t")
		_, _, err := parseEndpoint(config)
		return err
	}
	equal(t, check(Config{Endpoint: "localhost,127.0.0.2,::1"}), nil)
	equal(t, check(Config{Endpoint: "https://broker.invalid"}), nil)
	equal(t, check(Config{Endpoint: "broker.invalid", TLSTerminatedElsewhere: true}), nil)
	contains(t, check(Config{Endpoint: "localhost,broker.invalid"}), "only over TLS")
}

func TestASecretFileIsCleanedOrRejected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "password")
	for _, saved := range []string{" pä ", " pä \n", "\ufeff pä \r\n\r\n"} {
		equal(t, must(readSecret(writeFile(t, path, saved))), " pä ")
	}
	for saved, problem := range map[string]string{
		"\n": "is empty", "a\nb": "one line", "\xff\xfea\x00": "UTF-8", strings.Repeat("a", 16<<10): "15 KiB",
	} {
		_, err := readSecret(writeFile(t, path, saved))
		contains(t, err, problem)
	}
}

func TestASecretFileIsRereadAfterASecondAndSurvivesItsRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := writeFile(t, filepath.Join(t.TempDir(), "token"), "old")
		credentials := TokenFile(path)
		equal(t, must(credentials.header(t.Context(), false)), "Bearer old")
		writeFile(t, path, "new")
		equal(t, must(credentials.header(t.Context(), false)), "Bearer old")
		time.Sleep(secretRereadAfter)
		equal(t, must(credentials.header(t.Context(), false)), "Bearer new")
		equal(t, os.Remove(path), nil)
		equal(t, must(credentials.header(t.Context(), true)), "Bearer new")
	})
}

func TestPrintingRevealsNoSecret(t *testing.T) {
	_, err := Token("hunter2\x01").header(t.Context(), false)
	printed := fmt.Sprintf("%+v %#v %v", Password("a", "hunter2"), Token("hunter2"), err)
	contains(t, printed, "printable ASCII")
	equal(t, strings.Contains(printed, "hunter2"), false)
}
