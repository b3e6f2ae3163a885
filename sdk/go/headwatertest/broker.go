// Package headwatertest starts a real Headwater broker for a test, on Linux or macOS.
//
// It runs the program that HEADWATER_PROGRAM names, or else the program headwater in PATH.
package headwatertest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"headwater.dev/sdk/headwater"
)

const (
	startTimeout = time.Minute
	// The broker's ports are chosen before it starts, so another process can take one in between.
	// Start then tries again with other ports.
	startAttempts = 3
)

var errExited = errors.New("the broker has exited")

// Broker is a process with its data in a temporary directory. It is stopped at the end of the test,
// and also if the test's process dies.
type Broker struct {
	// Endpoint is the host:port for [headwater.Config]. It is the same after a restart.
	Endpoint string
	// KafkaAddress is the host:port for Kafka clients.
	KafkaAddress string

	t         testing.TB
	directory string
	settings  []string
	// Nil while the broker is stopped.
	kill func()
}

// Start starts a broker, and returns once it serves requests. Settings have the form key=value, as
// in "topics.partitions=1". The broker forms a cluster of its own, unless the setting "join" is
// given.
func Start(t testing.TB, settings ...string) *Broker {
	t.Helper()
	program, err := findProgram()
	if err != nil {
		t.Fatalf("headwatertest: %v; put the program headwater into PATH, or set HEADWATER_PROGRAM to its path", err)
	}
	b := &Broker{t: t, directory: t.TempDir(), settings: settings}
	t.Cleanup(b.Stop)
	// The program acts as a broker when it is started under the name headwater-broker.
	if err := os.Symlink(program, b.path("headwater-broker")); err != nil {
		t.Fatalf("headwatertest: %v", err)
	}
	for range startAttempts {
		if err = b.choosePorts(); err == nil {
			err = b.start()
		}
		if !errors.Is(err, errExited) {
			break
		}
	}
	if err != nil {
		t.Fatalf("headwatertest: %v", err)
	}
	return b
}

// Client returns a client of the broker. The client is closed at the end of the test, and the test
// fails if Close returns an error.
func (b *Broker) Client() *headwater.Client {
	b.t.Helper()
	client, err := headwater.NewClient(&headwater.Config{Endpoint: b.Endpoint})
	if err != nil {
		b.t.Fatalf("headwatertest: %v", err)
	}
	b.t.Cleanup(func() {
		if err := client.Close(); err != nil {
			b.t.Errorf("headwatertest: closing the client: %v", err)
		}
	})
	return client
}

// Stop kills the broker, as a crash would, and waits for its exit. The data remains.
func (b *Broker) Stop() {
	if b.kill != nil {
		b.kill()
		b.kill = nil
	}
}

// Restart stops the broker if it runs, and returns once it serves its data again.
func (b *Broker) Restart() {
	b.t.Helper()
	b.Stop()
	if err := b.start(); err != nil {
		b.t.Fatalf("headwatertest: %v", err)
	}
}

func findProgram() (string, error) {
	program, err := exec.LookPath(cmp.Or(os.Getenv("HEADWATER_PROGRAM"), "headwater"))
	if err != nil {
		return "", err
	}
	return filepath.Abs(program)
}

func (b *Broker) path(name string) string {
	return filepath.Join(b.directory, name)
}

func (b *Broker) choosePorts() error {
	for _, address := range []*string{&b.Endpoint, &b.KafkaAddress} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		// Each listener stays open until both ports are chosen, so that the two ports differ.
		defer listener.Close()
		*address = listener.Addr().String()
	}
	return nil
}

func (b *Broker) start() error {
	log, err := os.Create(b.path("log"))
	if err != nil {
		return err
	}
	defer log.Close()
	command := b.command()
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		return err
	}
	dismiss, err := startWatchdog(command.Process.Pid)
	running, markExited := context.WithCancelCause(context.Background())
	go func() {
		status := command.Wait()
		dismiss()
		markExited(fmt.Errorf("%w (%v)", errExited, status))
	}()
	b.kill = func() {
		_ = command.Process.Kill() // It may have exited by itself.
		<-running.Done()
	}
	if err == nil {
		err = b.awaitServing(running)
	}
	if err != nil {
		b.Stop()
		output, _ := os.ReadFile(log.Name())
		return fmt.Errorf("%w; its output:\n%s", err, output)
	}
	return nil
}

func (b *Broker) command() *exec.Cmd {
	settings := []string{
		"data_dir=" + b.path("data"),
		"listen.client=" + b.Endpoint,
		"listen.kafka=" + b.KafkaAddress,
		"listen.internal=127.0.0.1:0",
		"listen.http=127.0.0.1:0",
		"listen.web=none",
	}
	command := exec.Command(b.path("headwater-broker"))
	if !slices.ContainsFunc(b.settings, func(setting string) bool { return strings.HasPrefix(setting, "join=") }) {
		command.Args = append(command.Args, "--form")
	}
	for _, setting := range append(settings, b.settings...) {
		command.Args = append(command.Args, "--set", setting)
	}
	// The broker reads HEADWATER_ variables as its settings, so it must not inherit those of the
	// test.
	command.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "HEADWATER_") })
	return command
}

// startWatchdog starts a shell that kills the process `pid` if the test's process dies without
// running its cleanups, for example at the timeout of go test. The shell notices this because its
// input closes. The function `dismiss` writes a line instead, which ends the shell without a kill.
func startWatchdog(pid int) (dismiss func(), err error) {
	watchdog := exec.Command("/bin/sh", "-c", `trap '' INT TERM HUP; read -r line || kill -9 "$0"`, strconv.Itoa(pid))
	input, err := watchdog.StdinPipe()
	if err == nil {
		err = watchdog.Start()
	}
	if err != nil {
		return func() {}, err
	}
	return func() {
		// These two calls fail only if the shell has exited already.
		_, _ = io.WriteString(input, "\n")
		_ = watchdog.Wait()
	}, nil
}

func (b *Broker) awaitServing(running context.Context) error {
	ctx, cancel := context.WithTimeoutCause(running, startTimeout, fmt.Errorf("the broker did not serve within %v", startTimeout))
	defer cancel()
	config := headwater.Config{Endpoint: b.Endpoint, RetryTimeout: time.Nanosecond, Logger: slog.New(slog.DiscardHandler)}
	client, err := headwater.NewClient(&config)
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		_, err := client.ListTopics(ctx)
		if reason := headwater.Reason(err); err == nil || strings.HasPrefix(reason, "LOGIN_") || reason == "DENIED" {
			return nil
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
