// How an import ends.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <utility>

#include "wire/etcd/status.h"

namespace conclave::cli::etcd_import {

namespace api = wire::etcd;

// The exit codes of the command.
enum class Exit : uint8_t {
  done = 0,
  failed = 1,
  refused = 2,  // the arguments, or what they name; nothing is written
  no_answer = 3,
  source_changed = 4,
  interrupted = 130,
};

struct Failure {
  Exit exit = Exit::failed;
  std::string message;
  api::Status status = {};  // if a server has refused a call
};

template <class T = void>
using Outcome = std::expected<T, Failure>;

inline std::unexpected<Failure> end_with(Exit exit, std::string message) {
  return std::unexpected(Failure{.exit = exit, .message = std::move(message)});
}

}  // namespace conclave::cli::etcd_import
