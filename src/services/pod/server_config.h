// The configuration of a pod's server: the user's settings, with what follows from the pod added. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "env/network.h"
#include "services/pod/pod.h"

namespace conclave::cli {

struct PodSettings {
  std::string file, text;  // the user's, in TOML
  std::string cell, incarnation, data_directory, password;
  std::string authorities, certificate, key;  // empty: no TLS
  bool serves_etcd = false;
};

struct PodConfig {
  std::string text;  // without the members
  uint16_t client_port = 0;
  std::optional<uint16_t> tls_port;  // at which pods ask each other; nothing: they use the other one
  env::Address http;
};

// Errors, a line each: the user's text is wrong, or has a setting that belongs to the pod.
Result<PodConfig> configure_pod(const Pod& pod, const PodSettings& given);

// The first `pods` as [[cell.members]]. A cell is founded only by voters that all have the same list (ADR 16). So a pod
// that lists itself as an observer while the others list it as a voter founds none, and neither do they.
std::string members_text(const Pod& pod, int64_t pods, bool may_vote);

}  // namespace conclave::cli
