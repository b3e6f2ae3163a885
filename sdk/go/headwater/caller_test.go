package headwater

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

func TestTransientFailuresAreRetried(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		result := f.getTopic()
		for _, code := range []codes.Code{codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Internal, codes.Unknown} {
			respond[v1.GetTopicRequest](f, status.Error(code, "lost"))
		}
		respond[v1.GetTopicRequest](f, withRetryInfo(rejection(codes.Unauthenticated, "SESSION_ENDED"), 7*time.Second))
		rejectedAt := time.Now()
		respond[v1.GetTopicRequest](f, topicResponse(1))
		equal(f, <-result, nil)
		equal(f, time.Since(rejectedAt), 7*time.Second)
	})
}

func TestAPermanentFailureExposesItsDetails(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		result := f.getTopic()
		respond[v1.GetTopicRequest](f, rejection(codes.Unknown, "CHANGE_FAILED"))
		failure, _ := errors.AsType[*Error](<-result)
		equal(f, failure, &Error{Code: codes.Unknown, Reason: "CHANGE_FAILED", Message: "rejected", Metadata: map[string]string{"limit": "3"}})
	})
}

func TestCallsStayWithTheAddressThatWorks(t *testing.T) {
	withCluster(t, Config{Endpoint: downBroker + "," + firstBroker + "," + secondBroker}, func(f *fakeCluster) {
		for range 3 {
			result := f.getTopic()
			respond[v1.GetTopicRequest](f, topicResponse(1))
			equal(f, <-result, nil)
		}
		equal(f, f.addresses(), []string{downBroker, firstBroker})
	})
}

func TestATimeoutReplacesTheConnection(t *testing.T) {
	withCluster(t, Config{Endpoint: firstBroker}, func(f *fakeCluster) {
		result := f.getTopic()
		f.receive(&v1.GetTopicRequest{})
		respond[v1.GetTopicRequest](f, topicResponse(1))
		equal(f, <-result, nil)
		equal(f, f.addresses(), []string{firstBroker, firstBroker})
	})
}

func TestRetriesEndWithTheLastErrorAndWarnEveryFewSeconds(t *testing.T) {
	withCluster(t, Config{Endpoint: downBroker, RetryTimeout: 14 * time.Second}, func(f *fakeCluster) {
		began := time.Now()
		contains(f, <-f.getTopic(), "is down")
		equal(f, (time.Since(began) + backoffMax).Truncate(time.Second), 14*time.Second)
		equal(f, strings.Count(f.log(), "is down"), 3)
	})
}

func TestCancellingOrClosingEndsTheRetries(t *testing.T) {
	withCluster(t, Config{Endpoint: downBroker}, func(f *fakeCluster) {
		ctx, cancel := context.WithTimeout(f.Context(), time.Second)
		defer cancel()
		_, err := f.client.GetTopic(ctx, "orders")
		equal(f, errors.Is(err, context.DeadlineExceeded), true)

		result := f.getTopic()
		synctest.Wait()
		equal(f, f.client.Close(), nil)
		equal(f, <-result, ErrClosed)
	})
}

func TestARejectedLoginIsRetriedOnlyWithAChangedSecret(t *testing.T) {
	path := writeFile(t, filepath.Join(t.TempDir(), "token"), "old")
	withCluster(t, Config{Credentials: TokenFile(path)}, func(f *fakeCluster) {
		result := f.getTopic()
		for _, token := range []string{"old", "new"} {
			call := f.receive(&v1.GetTopicRequest{})
			equal(f, call.headers.Get("authorization"), []string{"Bearer " + token})
			writeFile(f, path, "new")
			call.result <- rejection(codes.Unauthenticated, "LOGIN_FAILED")
		}
		equal(f, Reason(<-result), "LOGIN_FAILED")
	})
}

// selfSigned returns a file with a certificate and its key. The certificate is valid at the time of
// the test's virtual clock.
func selfSigned(t *testing.T) string {
	public, private, err := ed25519.GenerateKey(nil)
	equal(t, err, nil)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now(), IPAddresses: []net.IP{{127, 0, 0, 1}}}
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must(x509.CreateCertificate(nil, template, template, public, private))})
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(private))})
	return writeFile(t, filepath.Join(t.TempDir(), "tls.pem"), string(certificate)+string(key))
}

func TestTLSVerifiesTheBrokerAndPresentsTheClientCertificate(t *testing.T) {
	trusted := selfSigned(t)
	server := must(loadTLS(Config{ClientCertFile: trusted, ClientKeyFile: trusted}))
	server.ClientAuth = tls.RequireAnyClientCert
	security := grpc.Creds(credentials.NewTLS(server))

	withCluster(t, Config{CAFile: trusted, ClientCertFile: selfSigned(t)}, func(f *fakeCluster) {
		result := f.getTopic()
		respond[v1.GetTopicRequest](f, topicResponse(1))
		equal(f, <-result, nil)
	}, security)
	withCluster(t, Config{CAFile: selfSigned(t), RetryTimeout: time.Second}, func(f *fakeCluster) {
		contains(f, <-f.getTopic(), "unknown authority")
		contains(f, f.log(), "unknown authority")
	}, security)
}
