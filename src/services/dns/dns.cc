#include "services/dns/dns.h"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <utility>

#include "base/log.h"
#include "os/network/datagrams.h"
#include "os/network/interfaces.h"
#include "os/open_files.h"
#include "process/call_metrics.h"
#include "wire/http/server.h"

namespace conclave::cli {
namespace {

using frontend::dns::Server;
using frontend::dns::ServerFigures;
using frontend::dns::Zone;

constexpr Duration kFiguresEvery = Duration::seconds(60);

// Returns the addresses at which clients reach the server. Loopback addresses count only if there are no others.
std::vector<std::string> own_hosts(const std::vector<env::Address>& listen) {
  std::vector<std::string> hosts;
  for (const env::Address& address : listen) {
    const bool all_ipv4 = address.host == "0.0.0.0";
    if (!all_ipv4 && address.host != "::" && !address.host.empty()) {
      hosts.push_back(address.host);
      continue;
    }
    for (std::string& host : os::interface_addresses()) {
      if (!all_ipv4 || !host.contains(':')) hosts.push_back(std::move(host));
    }
  }
  if (!std::ranges::all_of(hosts, http::is_loopback)) std::erase_if(hosts, http::is_loopback);
  return hosts;
}

Result<std::unique_ptr<env::DatagramSocket>> open_udp(os::Loop& loop, const env::Address& local,
                                                      env::Network::Receive receive) {
  auto fd = os::datagrams_on(local);
  if (!fd) return std::unexpected(fd.error());
  return std::make_unique<os::UdpSocket>(loop, *std::move(fd), std::move(receive), os::UdpSocket::kUdpBytesMax);
}

}  // namespace

DnsCommand::DnsCommand(CellRun& run, frontend::dns::ServerOptions options, process::Process& process)
    : run_(run), options_(std::move(options)) {
  // A cell that does not answer yet is no reason to end: until it does, what is asked is answered SERVFAIL.
  run_.reached();
  os::make_room_for_clients("dns", static_cast<int64_t>(options_.connections_max), "--connections-max");
  auto listen = run_.world().network().local_addresses(options_.listen);
  if (!listen) {
    cannot_start(listen.error());
    return;
  }
  options_.listen = *std::move(listen);
  options_.open_udp = std::bind_front(open_udp, std::ref(run_.world().loop()));
  options_.datagram_bytes_max = os::UdpSocket::kUdpBytesMax;
  options_.responder.seed = run_.world().env().entropy.u64();
  options_.responder.own_hosts = [this] { return own_hosts(options_.listen); };
  auto server = Server::start({.clock = run_.world().env().clock,
                               .executor = run_.executor(),
                               .network = run_.world().network(),
                               .service = run_.service()},
                              options_);
  if (!server) {
    cannot_start(server.error());
    return;
  }
  server_ = *std::move(server);
  process.on_stop([this] { stop(); }, [this] { run_.finish(kCellDone); });
  process.on_metrics([this] { return metrics(); });
  if (options_.responder.zones.empty()) process.on_readiness(nullptr);  // it needs no cell
  for (const env::Address& address : server_->addresses()) {
    log::info("dns", "listening on UDP and TCP", {{"address", env::to_string(address)}});
  }
  check_zones();
  schedule_figures();
}

void DnsCommand::cannot_start(const Error& why) {
  run_.complain(why.message);
  run_.finish(kDnsCannotStart);
}

void DnsCommand::check_zones() {
  for (const Zone& zone : options_.responder.zones) {
    run_.service().open(zone.path, {}, [this, zone](const Outcome& opened) { on_zone(zone, opened); });
  }
}

void DnsCommand::on_zone(const Zone& zone, const Outcome& opened) {
  const std::string name = zone.apex.text();
  if (opened) {
    run_.service().close(opened->handle, nullptr);
    if (opened->stat.directory) return log::info("dns", "serving a zone", {{"zone", name}, {"path", zone.path}});
    return log::warning("dns", "the path given with --zone is not a directory, so the DNS zone has no subdomains",
                        {{"zone", name}, {"path", zone.path}});
  }
  log::warning("dns", "cannot read a DNS zone's directory in the cell",
               {{"zone", name},
                {"path", zone.path},
                {"reason", Run::text_of("open", opened.error())},
                {"connection", run_.client().last_failure()}});
}

std::vector<process::Metric> DnsCommand::metrics() const {
  const ServerFigures& figures = server_->figures();
  std::vector<process::Metric> all = process::call_metrics("dns", server_->calls());
  all.insert(all.end(),
             {process::counter("dns_queries", figures.udp_queries + figures.tcp_queries, "Queries over UDP and TCP"),
              process::counter("dns_failures", figures.failed, "Queries that were answered with SERVFAIL"),
              process::counter("dns_rate_limited", figures.rate_limited,
                               "UDP answers that were truncated to limit amplification"),
              process::gauge("dns_queries_in_progress", server_->under_way(), "Queries in progress")});
  return all;
}

void DnsCommand::stop() {
  server_->stop([this] {
    tell_figures();
    run_.finish(kCellDone);
  });
}

void DnsCommand::schedule_figures() {
  run_.executor().schedule(kFiguresEvery, [this] {
    const ServerFigures& figures = server_->figures();
    const uint64_t queries = figures.udp_queries + figures.tcp_queries;
    if (queries != std::exchange(told_queries_, queries)) tell_figures();
    schedule_figures();
  });
}

void DnsCommand::tell_figures() {
  const ServerFigures& figures = server_->figures();
  const chubby::Figures& client = run_.client().figures();
  log::info("dns", "statistics since startup",
            {{"udp", figures.udp_queries},
             {"tcp", figures.tcp_queries},
             {"answered", figures.answered},
             {"no_such_name", figures.no_such_name},
             {"refused", figures.refused},
             {"failed", figures.failed},
             {"timed_out", figures.timed_out},
             {"overloaded", figures.overloaded},
             {"too_large", figures.too_large},
             {"malformed", figures.malformed},
             {"dropped", figures.dropped},
             {"truncated", figures.truncated},
             {"rate_limited", figures.rate_limited},
             {"connections", figures.connections},
             {"connections_refused", figures.connections_refused},
             {"cache_hits", client.cache_hits + client.open_hits},
             {"cell_calls", client.calls_sent}});
}

}  // namespace conclave::cli
