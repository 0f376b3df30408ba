package conclave

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"time"
)

const (
	helloTimeout    = 2 * time.Second
	helloTimeoutMin = 100 * time.Millisecond
	helloTimeoutMax = 8 * time.Second
	doubtfulConnect = 500 * time.Millisecond // If this is too short, the client is forwarded instead.
	briefAttempts   = 4
	failuresMax     = 7
	reportBytesMax  = 64 << 10
)

func (s *session) keepConnected() {
	locator := s.client.locator
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.life.Err() == nil {
		address, pause := locator.next(len(s.calls.holders) > 0)
		if s.lease > 0 {
			pause = clamp(pause, 0, clamp(s.lease/24, pauseMax/4, pauseMax))
		}
		patience, isBrief := s.patience()
		connectTimeout := helloTimeout
		if locator.mayBeBehindBalancer() && !locator.isAtConfigured() {
			connectTimeout = doubtfulConnect
		}
		s.mu.Unlock()
		within(pause, s.life.Done())
		err := s.converse(address, patience, connectTimeout)
		s.mu.Lock()
		s.link = nil
		s.client.announceState()
		if len(s.failures) < failuresMax || s.failures[address] != nil {
			s.failures[address] = err
		}
		if isTimeout(err) && s.life.Err() == nil {
			locator.timedOut()
			s.extendPatience(patience, isBrief)
		} else if errors.Is(err, errForeign) && locator.mayHaveZooKeeperPorts && s.life.Err() == nil {
			s.mu.Unlock()
			servers := s.askForLockService(address)
			s.mu.Lock()
			if servers != nil {
				*locator = *newLocator(servers)
			}
		}
	}
}

// patience returns the time for the next handshake. Attempts are brief behind a load balancer, which keeps using a dead
// replica until its health checks notice.
func (s *session) patience() (patience time.Duration, isBrief bool) {
	if s.lease == 0 && s.timeouts > 0 { // Checking a password can take seconds, and each repetition counts as a guess.
		return helloTimeoutMax, false
	} else if s.lease == 0 {
		return helloTimeout, false
	}
	// A short lease leaves little time for a silent replica, but a slow cell must get enough.
	patience = clamp(clamp(s.lease/6, helloTimeoutMin, helloTimeout)<<(s.timeouts/4), 0, helloTimeoutMax)
	if s.client.locator.mayBeBehindBalancer() && s.briefPatience < patience {
		return s.briefPatience, true
	}
	return patience, false
}

// timeoutAfterAgain returns the time for a handshake that a proxy has asked for. The proxy may hang, so a holder keeps
// half of its time for another one. Any other client can outwait its lease if a new master has granted a whole one.
func (s *session) timeoutAfterAgain(epoch uint64) time.Duration {
	usual, _ := s.patience()
	if len(s.calls.holders) > 0 {
		return clamp(s.safeFor()/2, usual, grace)
	}
	if epoch > s.epoch {
		usual = clamp(s.lease*2/3, usual, grace)
	}
	return clamp(s.safeFor(), usual, grace)
}

func (s *session) extendPatience(exceeded time.Duration, wasBrief bool) {
	if !wasBrief && exceeded < helloTimeoutMax {
		s.timeouts++
	} else if s.briefTimeouts++; wasBrief && s.briefTimeouts >= briefAttempts {
		s.briefPatience += s.briefPatience / 2
	}
}

func isTimeout(err error) bool {
	var failure net.Error
	return errors.As(err, &failure) && failure.Timeout()
}

// dial returns a connection with a deadline for reading, which is closed when the context ends. It tries the addresses
// of a name in random order, because the name may stand for several replicas.
func (s *session) dial(ctx context.Context, address string, deadline time.Time, each time.Duration) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address)
	attempt, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	found, err := net.DefaultResolver.LookupHost(attempt, host)
	s.mu.Lock()
	s.client.locator.shuffle(found)
	s.mu.Unlock()
	var plain net.Conn
	dialer := net.Dialer{Timeout: each}
	for _, ip := range found {
		if plain, err = dialer.DialContext(attempt, "tcp", net.JoinHostPort(ip, port)); err == nil {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	go func() {
		<-ctx.Done()
		plain.Close()
	}()
	plain.SetReadDeadline(deadline)
	config := s.client.config.TLS.Clone()
	if config == nil {
		return plain, nil
	}
	if config.ServerName == "" {
		config.ServerName = host
	}
	return tls.Client(plain, config), nil
}

// askForLockService asks a replica's ZooKeeper port for the addresses of the lock service, as the commands do.
func (s *session) askForLockService(address string) []string {
	ctx, cancel := context.WithCancel(s.life)
	defer cancel()
	conn, err := s.dial(ctx, address, time.Now().Add(helloTimeout), helloTimeout)
	if err != nil {
		return nil
	}
	io.WriteString(conn, "cell") // After a failure there is nothing to read.
	for lines := bufio.NewScanner(io.LimitReader(conn, reportBytesMax)); lines.Scan(); {
		if key, value, _ := strings.Cut(lines.Text(), "\t"); key == "conclave_lock_service" {
			servers, _ := parseServers(value)
			return servers
		}
	}
	return nil
}
