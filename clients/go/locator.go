package conclave

import (
	"math/rand"
	"net"
	"regexp"
	"sort"
	"strconv"
	"strings"
	"time"

	"example.com/conclave/internal/wire"
)

const (
	defaultPort          = 2190
	learnedMax           = 64
	pauseMin, pauseMax   = 40 * time.Millisecond, time.Second
	configuredOnlyRounds = 30 // Their pauses outlast an election.
	balancerRounds       = 3  // A load balancer that has timed out may choose another replica next time.
)

var addressPattern = regexp.MustCompile(`^(?:\[([\w:.%]+)\]|([\w.-]+))(?::(\d{1,5}))?$`)

func parseServers(servers string) ([]string, error) {
	if strings.Contains(servers, "=") {
		return nil, invalid("%q is a list of cells: set Config.Servers to the addresses of one cell", servers)
	}
	var addresses []string
	for _, text := range strings.Split(servers, ",") {
		if text = strings.TrimSpace(text); text == "" {
			continue
		} else if strings.Trim(text, "0123456789") == "" {
			return nil, invalid("%s is a port without a host: write HOST:%[1]s", text)
		}
		parts, port := addressPattern.FindStringSubmatch(text), defaultPort
		if parts != nil && parts[3] != "" {
			port, _ = strconv.Atoi(parts[3])
		}
		if parts == nil || port < 1 || port > 65535 {
			return nil, invalid("server address %q: expected HOST, HOST:PORT or [IPV6]:PORT of one cell", text)
		}
		addresses = union(addresses, addressOf(parts[1]+parts[2], uint32(port)))
	}
	if len(addresses) == 0 {
		return nil, invalid("no server address was given")
	}
	return addresses, nil
}

// A locator chooses the replica to ask next. It outlives sessions, so that a new one knows all members.
type locator struct {
	random              *rand.Rand
	cellUID             uint64
	configured, learned []string
	isRelayed           bool
	round               []string
	rounds              int // since the last lease
	unansweredRounds    int // since a member of the cell last answered
	last, hint, silent  string
	followsHint         bool
	isVouchedFor        bool // The last address is configured, or a member has named it.
	// Behind NAT or a load balancer, learned addresses only time out. They are then avoided for some rounds.
	reachesMembers bool
	configuredOnly int
	retriesLeft    int  // So many rounds of those may stay unanswered.
	hasTriedDirect bool // The client has tried another address, or has had a lease, which leaves no time for that.
	// A replica that names an unreached master is asked again, this time for forwarding.
	unreached               map[string]bool // Their last attempts got no answer.
	isAnswered              bool            // the last attempt
	willAskAgain, asksAgain bool
	// The commands of both protocols share $CONCLAVE_SERVERS. Its ports are in doubt until the lock service answers.
	mayHaveZooKeeperPorts bool
}

func newLocator(configured []string) *locator {
	l := &locator{random: rand.New(rand.NewSource(time.Now().UnixNano())), configured: configured,
		unreached: map[string]bool{}, isAnswered: true}
	l.shuffle(configured)
	return l
}

func (l *locator) shuffle(list []string) {
	l.random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
}

// next returns an address and the pause before trying it. Only the holder of a lock may bypass a proxy.
func (l *locator) next(holdsLock bool) (address string, pause time.Duration) {
	l.hasTriedDirect = l.hasTriedDirect || l.last != "" && !l.isAtConfigured()
	if !l.isAnswered && len(l.unreached) < learnedMax {
		l.unreached[l.last] = true
	}
	if l.isAnswered, l.asksAgain, l.willAskAgain = false, l.willAskAgain, false; l.asksAgain {
		return l.last, 0
	}
	if l.followsHint = l.hint != ""; l.followsHint {
		l.last, l.hint = l.hint, ""
		return l.last, 0
	}
	if len(l.round) == 0 {
		pause = l.beginRound(holdsLock)
	}
	l.last, l.round = l.round[0], l.round[1:]
	l.isVouchedFor = l.isAtConfigured()
	return l.last, pause
}

func (l *locator) beginRound(holdsLock bool) time.Duration {
	l.round = union(nil, l.configured...)
	pause := clamp(pauseMin*time.Duration(l.rounds), 0, pauseMax)
	if l.configuredOnly > 0 && l.retriesLeft > 0 {
		l.configuredOnly--
		l.retriesLeft--
		pause = clamp(pause, 0, pauseMin)
	} else if holdsLock || !l.isRelayed {
		l.round = union(l.round, l.learned...)
	}
	sort.SliceStable(l.round, func(i, j int) bool { return l.round[i] != l.silent && l.round[j] == l.silent })
	l.rounds++
	l.unansweredRounds++
	return pause - time.Duration(l.random.Int63n(int64(pause/2+1)))
}

func (l *locator) isAtConfigured() bool { return contains(l.configured, l.last) }

// mayBeBehindBalancer reports whether the members have other addresses, none of which has ever answered.
func (l *locator) mayBeBehindBalancer() bool {
	all := union(union(nil, l.configured...), l.learned...)
	return !l.reachesMembers && !l.isRelayed && len(all) > len(l.configured)
}

// wantsForwarding reports whether the last address should pass the connection on to the master.
func (l *locator) wantsForwarding() bool {
	return l.asksAgain || l.mayBeBehindBalancer() && l.isAtConfigured() && l.hasTriedDirect
}

func (l *locator) isOfCell(cellUID uint64) bool {
	if cellUID == 0 || l.cellUID == 0 { // Releases up to 0.2.0 report no identity.
		return l.isVouchedFor
	}
	return cellUID == l.cellUID
}

func (l *locator) redirected(elsewhere *wire.Elsewhere) {
	if cellUID := elsewhere.Members.GetCellUid(); l.isOfCell(cellUID) {
		l.isVouchedFor = true
		l.noteAnswer()
		l.add(elsewhere.Members) // This replica may be behind, so its list removes nobody.
	} else if cellUID != 0 {
		if l.isAtConfigured() && l.unansweredRounds > 4 { // The cell was restored or replaced.
			l.cellUID, l.learned, l.hint = 0, nil, l.last
		}
		return
	}
	master := addressOf(elsewhere.MasterHost, elsewhere.MasterPort)
	if l.unreached[master] && l.isAnswered && !elsewhere.Members.GetRelayed() && !l.wantsForwarding() {
		l.willAskAgain = true
	} else if elsewhere.MasterHost != "" && !l.followsHint && (l.configuredOnly == 0 || contains(l.configured, master)) {
		l.hint = master
	}
}

// learn replaces the learned addresses with the master's list.
func (l *locator) learn(members *wire.Members) {
	if members.GetCellUid() != 0 {
		l.cellUID, l.learned = 0, nil
		l.add(members)
	}
}

func (l *locator) succeeded() {
	l.round, l.rounds, l.hasTriedDirect = nil, 0, true
	if !l.asksAgain && len(l.unreached) > 0 {
		l.unreached = map[string]bool{}
	}
	l.noteAnswer()
	if l.configuredOnly > 0 {
		l.configuredOnly = configuredOnlyRounds
	}
}

func (l *locator) timedOut() {
	l.silent = l.last
	if l.isAtConfigured() || l.reachesMembers || l.isRelayed && l.unansweredRounds > 1 {
		return
	}
	l.round, l.configuredOnly, l.retriesLeft = nil, configuredOnlyRounds, balancerRounds
	sort.SliceStable(l.learned, func(i, j int) bool { return l.learned[i] != l.last && l.learned[j] == l.last })
}

func (l *locator) noteAnswer() {
	l.unansweredRounds, l.retriesLeft, l.mayHaveZooKeeperPorts = 0, balancerRounds, false
	l.isAnswered = true
	delete(l.unreached, l.last)
	if l.silent == l.last {
		l.silent = ""
	}
	if !l.isAtConfigured() {
		l.reachesMembers, l.configuredOnly = true, 0
	}
}

func (l *locator) add(members *wire.Members) {
	if members.GetCellUid() == 0 {
		return
	}
	if l.cellUID == 0 {
		l.cellUID, l.isRelayed = members.CellUid, members.Relayed
	}
	for _, member := range members.Addresses {
		if member.Host != "" {
			l.learned = union(l.learned, addressOf(member.Host, member.Port))
		}
		if len(l.learned) > learnedMax {
			l.learned = l.learned[1:]
		}
	}
}

func addressOf(host string, port uint32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

func contains(list []string, wanted string) bool {
	for _, each := range list {
		if each == wanted {
			return true
		}
	}
	return false
}

func union(list []string, more ...string) []string {
	for _, each := range more {
		if !contains(list, each) {
			list = append(list, each)
		}
	}
	return list
}

func clamp(value, low, high time.Duration) time.Duration {
	if value < low {
		return low
	}
	if value > high {
		return high
	}
	return value
}
