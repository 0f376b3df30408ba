// The command dns: a name server over a session with the cell, until SIGINT or SIGTERM.
#pragma once

#include <memory>

#include "admin/session/cell_run.h"
#include "frontend/dns/server.h"
#include "process/process.h"

namespace conclave::cli {

// Could not start: an address is taken, say.
inline constexpr int kDnsCannotStart = 1;

class DnsCommand {
 public:
  DnsCommand(CellRun& run, frontend::dns::ServerOptions options, process::Process& process);

 private:
  using Outcome = chubby::Outcome<chubby::Opened>;

  void cannot_start(const Error& why);
  void check_zones();
  void on_zone(const frontend::dns::Zone& zone, const Outcome& opened);
  void stop();
  std::vector<process::Metric> metrics() const;
  void tell_figures();
  void schedule_figures();

  CellRun& run_;
  frontend::dns::ServerOptions options_;
  std::unique_ptr<frontend::dns::Server> server_;
  uint64_t told_queries_ = 0;
};

}  // namespace conclave::cli
