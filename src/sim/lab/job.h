// What the laboratory is asked to run, and what comes of it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "consensus/factory/engine_kind.h"

namespace conclave::cli::lab {

struct Job {
  static constexpr size_t kScriptMax = 64 << 10;

  std::string script;
  int64_t more_seed = 0;                                     // added to the seed of every cell of the script
  consensus::EngineKind engine = consensus::kDefaultEngine;  // of cells that name none
};

// {"script": TEXT, "seed": NUMBER, "engine": NAME}; only the script must be there. Errors are for the reader of the
// page.
Result<Job> parse_job(std::string_view text);

struct Outcome {
  std::string recording;  // docs/internals/formats/recording.md; empty: there is none, because
  std::string error = {};
  std::optional<size_t> line = {};  // of the script
};

// Of an error that may begin with "line 7: ".
Outcome wrong_script(std::string_view message);

// Of a simulation that broke off and gave its recording up to there: the reason is the last event.
Outcome broken_off(std::string recording, std::string_view why);

}  // namespace conclave::cli::lab
