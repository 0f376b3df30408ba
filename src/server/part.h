// A part of a server: something that it offers, or that later parts need for that. Each stands in a folder of its own,
// with its settings. The server knows its parts by this interface alone; parts.cc lists them. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "process/metrics.h"
#include "wire/admin/status.h"

namespace conclave::server {

// Figures by their names; these are literals.
using NamedFigures = std::vector<std::pair<std::string_view, uint64_t>>;

// What monitoring shows of a part. /metrics puts "conclave_" in front of the names.
struct PartFigures {
  enum class Kind : uint8_t { gauge, counter, histogram };  // the names of a histogram end in _bucket, _sum and _count
  Kind kind = Kind::gauge;
  std::string_view help;  // a literal
  NamedFigures figures;
  bool in_mntr = true;      // also in the answer to the four-letter word
  std::string labels = {};  // as Prometheus has them, without braces; figures of one name follow each other
};

class Part {
 public:
  Part() = default;
  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;
  virtual ~Part() = default;

  // In the order of the list; the parts before this one have started. Error: the server cannot start.
  virtual Result<> start() = 0;
  // All parts have started.
  virtual void begin() {}
  // SIGHUP: open files again.
  virtual void reload() {}
  // The server was told to stop. Serves on until `done` is called, which lets it stop.
  virtual void leave(const std::function<void()>& done) { done(); }
  // Every part has left: serve no longer.
  virtual void stop() {}
  // The server ends without leaving: it could not start, or its disk failed.
  virtual void abandon(bool started) { static_cast<void>(started); }

  // Adds what it knows to the typed status. REQUIRES: all parts have started.
  virtual void describe(wire::admin::ReplicaStatus* /*status*/) const {}
  // Returns whether it would refuse a new client because of a limit.
  virtual bool refuses_connections() const { return false; }
  virtual std::vector<PartFigures> figures() const { return {}; }
  // Returns the metrics that mntr and the console do not need, with their full names.
  virtual std::vector<process::Metric> exported_metrics() const { return {}; }
};

}  // namespace conclave::server
