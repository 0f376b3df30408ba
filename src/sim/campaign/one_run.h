// One plan in this process: what a worker does with a job, what `conclave sim --trace` shows, and `--page` writes. Jobs
// and reports are bytes, so that they can cross a pipe.
#pragma once

#include <set>
#include <string>

#include "base/bytes.h"
#include "sim/campaign/report.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::cli {

struct Job {
  sim::Plan plan;
  bool repeat = false;            // run it twice and compare the trace hashes
  std::set<std::string> without;  // checkers that are not heard
};
Bytes encode(const Job& job);

// The work of a worker: runs an encoded job, gives an encoded report.
Bytes run_job(BytesView job);

// Runs the plan here and prints every event of its trace, and every line that the program would log, with its time.
SeedReport run_traced(const sim::Plan& plan, std::set<std::string> without);

// Runs the plan here and writes the page to `file`, with the recording of the run inside; also if a broken invariant
// ends this process. Error: the file cannot be written.
Result<SeedReport> run_to_page(const sim::Plan& plan, std::set<std::string> without, const std::string& file);

}  // namespace conclave::cli
