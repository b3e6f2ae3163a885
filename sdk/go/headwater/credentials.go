package headwater

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	secretRereadAfter = time.Second
	secretBytesMax    = 15 << 10
)

// Credentials are a password or a token. Printing the value does not reveal the secret.
type Credentials struct {
	user    string
	isToken bool
	// Returns the password or the token. The secret is kept in a closure, because fmt cannot print
	// a closure's variables. If `reread` is set, the function bypasses any cache.
	secret func(ctx context.Context, reread bool) (string, error)
}

// Password logs in with a fixed password.
func Password(user, password string) *Credentials {
	return &Credentials{user: user, secret: fixedSecret(password)}
}

// PasswordFile logs in with the password in a file, which may be replaced while the client runs.
func PasswordFile(user, path string) *Credentials {
	return &Credentials{user: user, secret: fileSecret(path)}
}

// Token logs in with a fixed token.
func Token(token string) *Credentials {
	return &Credentials{isToken: true, secret: fixedSecret(token)}
}

// TokenFile logs in with the token in a file, which may be replaced while the client runs.
func TokenFile(path string) *Credentials {
	return &Credentials{isToken: true, secret: fileSecret(path)}
}

// TokenFunc logs in with the token that a function returns. The function runs for every attempt,
// possibly concurrently, so it should cache the token. Its error fails the call.
func TokenFunc(token func(context.Context) (string, error)) *Credentials {
	secret := func(ctx context.Context, _ bool) (string, error) { return token(ctx) }
	return &Credentials{isToken: true, secret: secret}
}

// header returns the value of the authorization header.
func (c *Credentials) header(ctx context.Context, reread bool) (string, error) {
	secret, err := c.secret(ctx, reread)
	if err != nil {
		return "", fmt.Errorf("headwater: credentials: %w", err)
	}
	if c.isToken {
		if secret = strings.TrimSpace(secret); secret == "" || !isPrintableASCII(secret) {
			return "", errors.New("headwater: a token must be printable ASCII, and not empty")
		}
		return "Bearer " + secret, nil
	}
	if strings.Contains(c.user, ":") {
		return "", errors.New("headwater: the name of a user with a password must not contain a colon")
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(c.user+":"+secret)), nil
}

func fixedSecret(secret string) func(context.Context, bool) (string, error) {
	return func(context.Context, bool) (string, error) { return secret, nil }
}

// fileSecret returns a function that reads and caches the secret in a file. If a read fails, for
// example while the file is being replaced, the function returns the last valid secret.
func fileSecret(path string) func(context.Context, bool) (string, error) {
	var (
		mu     sync.Mutex
		last   string
		readAt time.Time
	)
	return func(_ context.Context, reread bool) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		if reread || time.Since(readAt) >= secretRereadAfter {
			if secret, err := readSecret(path); err == nil {
				last = secret
			} else if last == "" {
				return "", err
			}
			readAt = time.Now()
		}
		return last, nil
	}
}

func readSecret(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	contents, err := io.ReadAll(io.LimitReader(file, secretBytesMax+1))
	secret := strings.TrimRight(strings.TrimLeft(string(contents), "\ufeff"), "\r\n")
	switch {
	case err != nil:
		return "", err
	case len(contents) > secretBytesMax:
		return "", fmt.Errorf("%s is larger than %d KiB", path, secretBytesMax>>10)
	case !utf8.Valid(contents):
		return "", fmt.Errorf("%s is not UTF-8; save it as that", path)
	case secret == "":
		return "", fmt.Errorf("%s is empty", path)
	case strings.ContainsAny(secret, "\n\x00"):
		return "", fmt.Errorf("%s must hold one line of text", path)
	}
	return secret, nil
}

func isPrintableASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}
