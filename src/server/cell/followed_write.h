// One write on its way through the cell, as a recording (docs/internals/formats/recording.md). Each replica noted times
// by its own clock; those of the others are laid between the master's sending to them and hearing from them, half of
// what is left over on either way. Pure.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "server/replica/write_watch.h"

namespace conclave::server {

// Of a replica that is not the master.
struct FollowerMarks {
  std::optional<Instant> submitted;  // the request came from its client there
  WriteMarks marks;
};

struct FollowedWrite {
  ReplicaId master;
  PickedWrite write;
  std::optional<Instant> submitted;  // at the master
  std::vector<ReplicaId> replicas;   // all
  size_t voters = 0;
  std::map<ReplicaId, FollowerMarks> followers;  // that have told
};

std::string recording_of(const FollowedWrite& followed);

nlohmann::ordered_json to_json(const PickedWrite& write);
nlohmann::ordered_json to_json(const FollowerMarks& marks);
// What another build leaves out has not happened.
PickedWrite read_picked(const nlohmann::ordered_json& json);
FollowerMarks read_marks(const nlohmann::ordered_json& json);

}  // namespace conclave::server
