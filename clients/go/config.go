package conclave

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"example.com/conclave/internal/wire"
)

const passwordBytesMax = 1024

// Config configures a Client. The zero value connects to a cell of `conclave dev`.
type Config struct {
	// Servers is "HOST:PORT,..." of one or more replicas. The default is $CONCLAVE_SERVERS, or 127.0.0.1:2190.
	Servers string
	// TTL is the lease: how long the locks outlive this process if it fails. By default, the cell chooses.
	TTL time.Duration
	// TLS encrypts the connections, and may carry a client certificate. The default comes from the PEM files in
	// $CONCLAVE_TLS_CA, $CONCLAVE_TLS_CERT and $CONCLAVE_TLS_KEY.
	TLS *tls.Config
	// User and Password log in as a user of the cell. The default password is the first line of
	// $CONCLAVE_PASSWORD_FILE, which is read for each connection.
	User, Password string
	// Digests are "name:password" pairs for the scheme digest.
	Digests []string
	// Logger gets a line for each failure that the client handles by itself. The default is the standard logger.
	Logger *log.Logger
	// PasswordFunc replaces Password, and is called for each connection. It must return when its context ends.
	// If it fails after Dial, the client uses the previous password.
	PasswordFunc func(ctx context.Context) (string, error)
	// NoTLS connects without encryption even if $CONCLAVE_TLS_CA is set.
	NoTLS bool
}

// complete checks the settings, and fills in the defaults.
func (c *Config) complete(ctx context.Context) (err error) {
	hasPassword := c.Password != "" || c.PasswordFunc != nil
	switch {
	case c.TTL != 0 && (c.TTL < time.Millisecond || c.TTL > 24*time.Hour):
		return invalid("the TTL is %v, and a cell normally allows 1s to 1m", c.TTL)
	case strings.Contains(c.User, ":") || c.User == "" && hasPassword:
		return invalid("a password needs a user, whose name must not contain a colon")
	case c.Password != "" && c.PasswordFunc != nil:
		return invalid("Password and PasswordFunc cannot both be set")
	case c.TLS != nil && c.NoTLS:
		return invalid("TLS and NoTLS cannot both be set")
	}
	if c.Servers == "" {
		c.Servers = os.Getenv("CONCLAVE_SERVERS")
	}
	if c.Servers == "" {
		c.Servers = "127.0.0.1"
	}
	if c.Logger == nil {
		c.Logger = log.Default()
	}
	if c.TLS == nil && !c.NoTLS {
		if c.TLS, err = tlsFromEnvironment(); err != nil {
			return err
		}
	}
	if path := os.Getenv("CONCLAVE_PASSWORD_FILE"); path != "" && c.User != "" && !hasPassword {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() { // A pipe can be read only once.
			c.PasswordFunc = func(context.Context) (string, error) { return readPassword(path) }
		}
		c.Password, err = readPassword(path)
	} else if c.PasswordFunc != nil {
		c.Password, err = c.PasswordFunc(ctx)
	}
	return err
}

func tlsFromEnvironment() (*tls.Config, error) {
	ca, cert, key := os.Getenv("CONCLAVE_TLS_CA"), os.Getenv("CONCLAVE_TLS_CERT"), os.Getenv("CONCLAVE_TLS_KEY")
	if ca == "" && cert != "" || cert == "" && key != "" {
		return nil, invalid("CONCLAVE_TLS_KEY requires CONCLAVE_TLS_CERT, which requires CONCLAVE_TLS_CA")
	} else if ca == "" {
		return nil, nil
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	if pem, err := os.ReadFile(ca); err != nil {
		return nil, invalid("CONCLAVE_TLS_CA: %v", err)
	} else if !config.RootCAs.AppendCertsFromPEM(pem) {
		return nil, invalid("CONCLAVE_TLS_CA: %s has no certificate in PEM format", ca)
	}
	if key == "" {
		key = cert
	}
	if cert != "" {
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			return nil, invalid("CONCLAVE_TLS_CERT and CONCLAVE_TLS_KEY: %v", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

func readPassword(path string) (string, error) {
	var contents []byte
	file, err := os.Open(path)
	if err == nil {
		defer file.Close()
		contents, err = io.ReadAll(io.LimitReader(file, 2*passwordBytesMax))
	}
	if err != nil {
		return "", invalid("CONCLAVE_PASSWORD_FILE: %v", err)
	}
	line, _, _ := strings.Cut(strings.TrimPrefix(string(contents), "\ufeff"), "\n")
	if line = strings.TrimSuffix(line, "\r"); line == "" || len(line) > passwordBytesMax {
		return "", invalid("CONCLAVE_PASSWORD_FILE: line 1 of %s must have 1 to %d bytes", path, passwordBytesMax)
	}
	return line, nil
}

// credentials must be called without the mutex, because it runs the program's PasswordFunc.
func (c *Client) credentials(ctx context.Context) (credentials []*wire.Credential) {
	for _, digest := range c.config.Digests {
		credentials = append(credentials, &wire.Credential{Scheme: "digest", Secret: []byte(digest)})
	}
	if c.config.User == "" {
		return credentials
	}
	if c.config.PasswordFunc != nil {
		if password, err := c.config.PasswordFunc(ctx); err == nil {
			c.password.Store(password)
		} else {
			c.config.Logger.Printf("conclave: could not get the password, so the previous one is used: %v", err)
		}
	}
	login := fmt.Sprintf("%s:%s", c.config.User, c.password.Load())
	return append(credentials, &wire.Credential{Scheme: "sasl", Secret: []byte(login)})
}
